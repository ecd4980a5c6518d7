/** The fetch positions that a node tracks for each connection. */
import t from 'tap'
import type { RequestContext } from '../../../../lib/node/server/handler.ts'
import { FetchPositions } from '../../../../lib/node/server/monitoring/fetch-positions.ts'
import { assertMatch } from '../../../support/assertions.ts'

/** Opens a connection that fetches from one topic. `offsets` maps partitions to fetch offsets. */
function connect(positions: FetchPositions) {
  const connection = new AbortController()
  const context = { signal: connection.signal, clientId: 'worker', host: '10.0.0.7' } as RequestContext
  const fetch = (
    now: number,
    sessionEpoch: number,
    offsets: Record<number, number>,
    forgotten: number[] = [],
  ): void => {
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
      partition: Number(partition),
      fetchOffset,
    }))
    const request = {
      sessionEpoch,
      topics: [{ topic: 'orders', partitions }],
      forgottenTopicsData: [{ topic: 'orders', partitions: forgotten }],
    }
    positions.record(request as never, context, now)
  }
  return { fetch, close: () => connection.abort() }
}

const tracked = (positions: FetchPositions) =>
  positions.fetchers(undefined).map(({ topics }) => [...(topics.get('orders')?.values() ?? [])])

t.test(
  'the position of a partition is dropped when it is removed from the fetch session or omitted from a full request',
  (t) => {
    const positions = new FetchPositions()
    const { fetch } = connect(positions)
    fetch(1, 0, { 0: 5, 1: 5, 2: 5 })
    fetch(2, 1, { 0: 9 })
    fetch(3, 2, {}, [1])
    assertMatch(t, tracked(positions), [
      [{ firstOffset: 5, offset: 9, droppedMs: undefined }, { droppedMs: 2 }, { droppedMs: undefined }],
    ])
    fetch(4, -1, { 1: 5 })
    t.strictSame(
      tracked(positions)[0]?.map(({ droppedMs }) => droppedMs),
      [3, undefined, 3],
    )
    t.end()
  },
)

t.test('rewinds count as one series only if they return to the same offset', (t) => {
  const positions = new FetchPositions()
  const { fetch } = connect(positions)
  for (const [now, offset] of [10, 20, 12, 20, 15, 20, 15, 20, 15].entries()) fetch(now, -1, { 0: offset })
  assertMatch(t, tracked(positions), [[{ rewinds: 3, rewoundTo: 15, rewoundMs: 8 }]])
  t.end()
})

t.test('the number of tracked positions is limited, and the positions of a closed connection no longer count', (t) => {
  const positions = new FetchPositions(3)
  const [first, second] = [connect(positions), connect(positions)]
  for (const { fetch } of [first, second]) fetch(1, -1, { 0: 0, 1: 0, 2: 0 })
  t.strictSame(
    tracked(positions).map(({ length }) => length),
    [2, 0],
  )
  first.close()
  second.fetch(2, -1, { 0: 0, 1: 0, 2: 0 })
  t.strictSame(
    tracked(positions).map(({ length }) => length),
    [2],
  )
  t.end()
})
