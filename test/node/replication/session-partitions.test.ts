/** Tests that a partition's state frees what it owns, however the partition leaves that state. */
import t from 'tap'
import { type SendState, SessionPartitions } from '../../../lib/node/replication/session-partitions.ts'
import { assertThrows } from '../../support/assertions.ts'
import { at } from '../broker/replication/fake-replica.ts'

function session() {
  const freed: string[] = []
  const timers: unknown[] = []
  const responses: number[] = []
  const partitions = new SessionPartitions<string, string, string>({
    releaseRecords: (records) => freed.push(records),
    closeStream: (stream) => freed.push(stream),
    scheduleResponse: () => responses.push(partitions.ready.size),
    scheduleResume: (...timer) => timers.push(timer),
  })
  partitions.readBudget = { bytesPerRead: 10, totalBytes: 20 }
  const add = (key: string, state: SendState<string, string>): void => {
    partitions.list(key, at(0), -1)
    partitions.enter(partitions.get(key), state)
  }
  return {
    partitions,
    freed,
    timers,
    responses,
    add,
    kinds: () => [...partitions.all()].map(({ state }) => state.kind),
  }
}

t.test('a new position, a removal and a new session each free everything that a state owns', async (t) => {
  for (const [state, owned] of [
    [{ kind: 'admitted', reservedBytes: 10 }, []],
    [{ kind: 'reading', reservedBytes: 10 }, []],
    [{ kind: 'loaded', reservedBytes: 7, records: 'records' }, ['records']],
    [{ kind: 'streaming', stream: 'stream' }, ['stream']],
    [{ kind: 'backoff', until: 5 }, []],
  ] as const)
    for (const event of ['list', 'remove', 'clear'] as const) {
      const { partitions, freed, add } = session()
      add('a', state)
      partitions[event]('a', at(1), -1)
      partitions.resume('backoff', 5)
      t.strictSame(
        [partitions.reservedBytes, freed, partitions.ready.size],
        [0, owned, event === 'list' ? 1 : 0],
        `${event} in ${state.kind}`,
      )
    }
})

t.test('a read continues if the follower lists the same log end', async (t) => {
  const { partitions, add, kinds } = session()
  add('a', { kind: 'reading', reservedBytes: 10 })
  partitions.list('a', { ...at(0), partitionEpoch: 2 }, -1)
  t.strictSame([kinds(), partitions.reservedBytes], [['reading'], 10])
})

t.test('free read budget admits only the partitions that fit, in order', async (t) => {
  const { partitions, add, kinds } = session()
  for (const key of 'abcd') add(key, { kind: 'queued', lagBytes: Infinity })
  t.strictSame(kinds(), ['admitted', 'admitted', 'queued', 'queued'])
  partitions.list('a', at(1), -1)
  t.strictSame(kinds(), ['ready', 'admitted', 'admitted', 'queued'])
})

t.test('a timer that fires before the end of a pause is scheduled again', async (t) => {
  const { partitions, timers, add, kinds } = session()
  add('a', { kind: 'delayed', until: 8 })
  partitions.resume('delayed', 7)
  t.strictSame([kinds(), timers.slice(1)], [['delayed'], [['delayed', 8]]])
  partitions.resume('delayed', 8)
  t.strictSame(kinds(), ['ready'])
})

t.test(
  'a single read is admitted even if it exceeds the budget, and only ready partitions schedule a response',
  async (t) => {
    const { partitions, responses, add, kinds } = session()
    partitions.readBudget = { bytesPerRead: 10, totalBytes: 5 }
    for (const key of 'ab') add(key, { kind: 'queued', lagBytes: Infinity })
    t.strictSame(
      [kinds(), responses],
      [
        ['admitted', 'queued'],
        [1, 1, 2],
      ],
    )
  },
)

t.test('a listing ends a throttle, and a removal is final', async (t) => {
  const { partitions, add, kinds } = session()
  add('a', { kind: 'throttled', until: 8 })
  partitions.list('a', at(0), -1)
  t.strictSame(kinds(), ['ready'])
  const partition = partitions.get('a')
  partitions.remove('a')
  assertThrows(t, () => partitions.enter(partition, { kind: 'idle' }), /a removed partition/)
})
