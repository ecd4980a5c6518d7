/** Tests what delays a replica fetcher: bytes that were fetched but are not stored yet, and failed requests. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { decodeRequest, encodeResponse } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { ReplicaFetcher } from '../../../../lib/node/broker/replication/replica-fetcher.ts'
import { UnstoredBytes } from '../../../../lib/node/broker/replication/unstored-bytes.ts'
import { PeerError } from '../../../../lib/node/rpc/types.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { checkCombinations } from '../../../support/combinations.ts'

t.test('fetched bytes are counted until they are stored or truncated, or the replica stops fetching', async (t) => {
  const unstored = new UnstoredBytes<string>()
  const at = (fetchOffset: number, heldEndOffset: number) => ({
    leaderEpoch: 1,
    partitionEpoch: 1,
    fetchOffset,
    lastFetchedEpoch: 1,
    heldEndOffset,
    highWatermark: 0,
    logStartOffset: 0,
  })
  unstored.update('a', at(0, 0))
  unstored.add('a', 10, 100)
  unstored.add('a', 20, 200)
  unstored.add('b', 5, 1000)
  t.equal(unstored.total, 1300)
  unstored.update('a', at(20, 9))
  t.equal(unstored.total, 1300, 'a partly stored response counts in full')
  unstored.update('a', at(20, 10))
  t.equal(unstored.total, 1200)
  unstored.add('a', 30, 400)
  unstored.update('a', at(20, 15))
  t.equal(unstored.total, 1200, 'records that were not appended do not count')
  unstored.update('a', at(12, 12))
  t.equal(unstored.total, 1000, 'nor truncated ones')
  unstored.update('b', undefined)
  t.equal(unstored.total, 0)
})

const position = {
  leaderEpoch: 1,
  partitionEpoch: 1,
  fetchOffset: 4,
  lastFetchedEpoch: 1,
  heldEndOffset: 4,
  highWatermark: 0,
  logStartOffset: 0,
}

/** Starts a fetcher whose requests end with `outcomes` in turn. A number stands for that many bytes of records. */
function fetching(outcomes, { maxBackoffMs = 100, maxTimeoutMs = 4000, delayMs = 0 } = {}) {
  const [clock, times, timeouts, logged] = [new SimulatedClock(), [], [], []]
  const key = { topicPartition: { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition: 0 }, applyResponse() {} }
  const request = async (_to, _service, payload, timeoutMs) => {
    const outcome = outcomes[times.push(clock.monotonic()) - 1]
    timeouts.push(timeoutMs)
    await new Promise((resolve) => outcome !== undefined && clock.after(times.length === 1 ? delayMs : 0, resolve))
    if (outcome === 'lost') throw new PeerError('timeout', 'lost')
    if (outcome === 'malformed') return { header: Buffer.of(255), attachments: [] }
    const response = { ...position, result: { ...position, kind: 'records', endOffset: outcome > 0 ? 5 : 4 } }
    const session = { ...decodeRequest(payload).request, unknown: outcome === 'unknown' }
    return encodeResponse({ ...session, partitions: [{ key, response }] }, () => [Buffer.alloc(outcome)])
  }
  const fetcher = new ReplicaFetcher(2, 7, {
    peers: { request },
    clock,
    logger: { warn: () => logged.push('failing'), info: () => logged.push('recovered') },
    limits: { maxUnstoredBytes: 500 },
    settings: () => ({ maxWaitMs: 500, maxBytes: 400, maxPartitionBytes: 400, maxBackoffMs, maxTimeoutMs }),
    addressOf() {},
    received() {},
    findFollower: () => key,
    acceptsPushes: () => false,
    scheduleSend: () => fetcher.send(),
  })
  const move = (change, replica = key) => {
    fetcher.setPosition(replica, { ...position, ...change })
    fetcher.send()
  }
  move({})
  return { fetcher, key, clock, times, timeouts, logged, move }
}

t.test(
  'the backoff and the timeout grow with each failure up to their limits, and a success resets them',
  async (t) => {
    const choices = { failure: ['lost', 'malformed', 'unknown'], count: [1, 5, 6, 7], maxBackoffMs: [0, 100] }
    await checkCombinations(t, choices, async ({ failure, count, maxBackoffMs }) => {
      const { clock, times, timeouts, logged } = fetching([...Array(count).fill(failure), 0], { maxBackoffMs })
      await clock.pass(1000)
      const pauses = maxBackoffMs === 0 ? Array(7).fill(20) : [20, 40, 80, 100, 100, 100, 100]
      // One unknown session is normal after a reconnect.
      if (failure === 'unknown') pauses[0] = 0
      else deepStrictEqual(logged, count >= 6 ? ['failing', 'recovered'] : [])
      deepStrictEqual(
        times.slice(1).map((at, i) => at - times[i]),
        [...pauses.slice(0, count), 0],
      )
      deepStrictEqual(timeouts, [...[1100, 1100, 1700, 1700, 2900, 2900, 4000, 4000].slice(0, count + 1), 1100])
    })
    await checkCombinations(t, { maxTimeoutMs: [1, 4000] }, async ({ maxTimeoutMs }) => {
      const { clock, timeouts } = fetching([0, 0], { delayMs: 900, maxTimeoutMs })
      await clock.pass(1000)
      deepStrictEqual(timeouts, maxTimeoutMs === 1 ? [1100, 1100, 1100] : [1100, 1700, 1640], 'after a slow response')
    })
  },
)

t.test('a backoff ends early only for a new connection or a new partition', async (t) => {
  const events = [
    [({ fetcher }) => fetcher.connected(), [0, 5]],
    [({ move, key }) => move({}, { ...key }), [0, 5]],
    [({ move }) => move({ partitionEpoch: 2 }), [0, 20]],
    [({ fetcher }) => [fetcher.close(), fetcher.connected()], [0]],
  ]
  await checkCombinations(t, { event: events }, async ({ event: [happen, expected] }) => {
    const follower = fetching(['lost'])
    follower.clock.after(5, () => happen(follower))
    await follower.clock.pass(100)
    deepStrictEqual(follower.times, expected)
  })
})

t.test('the next fetch waits up to 2 ms for few records to be stored, and without a limit for too many', async (t) => {
  const changes = [undefined, { heldEndOffset: 5 }, { fetchOffset: 3 }, { leaderEpoch: 2 }, { partitionEpoch: 2 }]
  await checkCombinations(t, { bytes: [0, 99, 100, 499, 500], change: changes }, async ({ bytes, change }) => {
    const { clock, times, move } = fetching([bytes])
    clock.after(1, () => move({ fetchOffset: 5, ...change }))
    await clock.pass(100)
    if (bytes < 500) deepStrictEqual(times[1], bytes !== 99 ? 0 : change === undefined ? 2 : 1)
    else deepStrictEqual(times[1], change === changes[1] || change === changes[2] ? 1 : undefined)
  })
})

t.test('each small response starts its own wait for the store', async (t) => {
  const { clock, times } = fetching([50, 50])
  await clock.pass(100)
  t.strictSame(times, [0, 2, 4])
})
