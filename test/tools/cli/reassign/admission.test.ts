/** Tests which moves may start, and which plans are rejected. */
import t from 'tap'
import { nextMoves, rackLosses, shortages, shortageText } from '../../../../lib/client/reassign/admission.ts'
import type { Move } from '../../../../lib/client/reassign/planner.ts'
import { CatchUpWatch } from '../../../../lib/tools/cli/reassign/progress.ts'

const gb = 1e9
const move = (partition: number, before: number[], replicas: number[], sizeBytes = gb): Move => ({
  ...{ topic: 'a', partition, before, replicas, sizeBytes },
})
/** Creates a disk from its free space and the sizes of its partitions, in GB. */
const disk = (free: number, sizes: Record<number, number> = {}) => ({
  freeBytes: free * gb,
  replicaBytes: new Map(Object.entries(sizes).map(([partition, size]) => [`a-${partition}`, size * gb])),
})
const numbers = (moves: readonly Move[]): number[] => moves.map(({ partition }) => partition)

t.test('no broker sends or receives more partitions at a time than the limit', async (t) => {
  const pending = [move(0, [1], [4]), move(1, [2], [4]), move(2, [1], [5]), move(3, [1], [6]), move(4, [1, 2], [2, 1])]
  t.strictSame(numbers(nextMoves({ pending, running: [] }, new Map(), 2)), [0, 1, 2, 4])
  t.strictSame(numbers(nextMoves({ pending, running: [move(9, [3], [4])] }, new Map(), 1)), [2, 4])
  t.strictSame(
    numbers(nextMoves({ pending, running: [move(0, [1], [4])] }, new Map(), 1)),
    [0, 4],
    'a repeated move counts once',
  )
  const resumed = { pending: [move(0, [1, 4], [4, 1]), move(1, [2], [4])], running: [move(0, [1, 2], [1, 4])] }
  t.strictSame(numbers(nextMoves(resumed, new Map(), 1)), [0], 'a copy still counts while its replicas are reordered')
  const empty = Array.from({ length: 50 }, (_, partition) => move(partition, [1], [4], 0))
  t.equal(nextMoves({ pending: empty, running: [] }, new Map(), 1).length, 20, 'small partitions count less')
})

t.test('a move waits until its disk has room in addition to the copies in progress', async (t) => {
  const queue = {
    pending: [move(1, [1], [4], 4 * gb), move(2, [1], [4], 2 * gb)],
    running: [move(0, [1], [4], 6 * gb)],
  }
  t.strictSame(numbers(nextMoves(queue, new Map([[4, disk(9, { 0: 1 })]]), 5)), [2])
})

t.test('a plan that does not fit is rejected with its numbers', async (t) => {
  const queue = { pending: [0, 1, 2].map((partition) => move(partition, [1], [4], 4 * gb)), running: [] }
  for (const pace of ['allAtOnce', 'inBatches'] as const) {
    t.equal(
      shortageText(shortages(queue, new Map([[4, disk(10)]]), pace)),
      'Node 4 would receive 12.0 GB, but has room for 9.0 GB (10.0 GB of its disk is free, and a tenth of its capacity must stay free).',
    )
    t.strictSame(shortages(queue, new Map([[4, disk(14)]]), pace), [])
  }
})

t.test('a replica that leaves makes room only for the moves that start after it', async (t) => {
  const swap = { pending: [move(0, [1], [2], 5 * gb), move(1, [2], [1], 5 * gb)], running: [] }
  const shortOf = (freeOfSecond: number, pace: 'allAtOnce' | 'inBatches') =>
    shortages(
      swap,
      new Map([
        [1, disk(3, { 0: 5 })],
        [2, disk(freeOfSecond, { 1: 5 })],
      ]),
      pace,
    ).map(({ broker }) => broker)
  t.strictSame(shortOf(7, 'allAtOnce'), [1])
  t.strictSame(shortOf(7, 'inBatches'), [])
  t.strictSame(shortOf(3, 'inBatches'), [1, 2], 'neither disk can hold both copies')
})

t.test('only a move into fewer racks than its replicas could use counts as a loss', async (t) => {
  const racks = new Map([...'abca'].map((rack, index) => [index + 1, rack]))
  const moves = [
    move(0, [1, 2, 3], [1, 2, 4]),
    move(1, [1, 2, 3], [4, 2, 3]),
    move(2, [1, 2, 3], [1, 2]),
    move(3, [1, 2, 3], [1, 4]),
    move(4, [1, 4, 2], [1, 4, 3]),
  ]
  t.strictSame(numbers(rackLosses(moves, racks)), [0, 3])
  t.strictSame(rackLosses(moves, new Map()), [], 'a cluster without racks loses none')
})

t.test('copies are stalled once they have not gained on their leader for a long time', async (t) => {
  const watch = new CatchUpWatch()
  const isStalled = (minutes: number, bytes: number, leaderBytes: number) =>
    watch.isStalled(
      [{ topic: 'a', partition: 0, leaderBytes, newReplicas: [{ inSync: false, bytes }] }],
      minutes * 60_000,
    )
  t.strictSame(
    [isStalled(0, 0, 100), isStalled(1, 50, 110), isStalled(2, 60, 130), isStalled(3, 120, 140)],
    [false, false, true, false],
  )
})
