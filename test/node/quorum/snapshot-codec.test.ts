/** Tests how metadata is divided into snapshot slices and log entries, and how it is read back. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { imageOf } from '../../../lib/node/metadata/replay.ts'
import { decodeEntry, decodeInSteps, decodeRecords, encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../lib/node/quorum/snapshot-codec.ts'
import { SnapshotDownload } from '../../../lib/node/quorum/snapshot-download.ts'
import { storedImage } from '../../../lib/node/quorum/stored-image.ts'
import { UncommittedState } from '../../../lib/node/quorum/uncommitted-state.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { leaderlessPartition } from '../metadata/records.ts'
import { setting, settings } from './replica-world.ts'
import { complete } from '../../../lib/common/steps.ts'
import { assertThrows } from '../../support/assertions.ts'

const config = (name, value) => ({ type: 'config', resourceType: 'topic', resourceName: 'world', name, value })
const partition = (replicas, isr) => leaderlessPartition({ topicId: 'id', partition: 0, replicas, isr })

t.test(
  'a snapshot or a large entry reads the same in steps, and in one piece as earlier releases read it',
  async (t) => {
    await checkCombinations(t, { count: [0, 1, 249, 250, 251, 500, 501] }, async ({ count }) => {
      // The lengths of the records take one to three bytes. The values consist of the byte that starts a slice.
      const records = Array.from({ length: count }, (_, i) =>
        config(`k${i}`, '\b'.repeat(i % 250 === 0 ? 20_000 : i % 250)),
      )
      const bytes = complete(encodeSnapshot(complete(imageOf(records, 9, 2))))
      deepStrictEqual(
        [...settings(complete(decodeSnapshot(bytes, 9, 2)))],
        records.map(({ name, value }) => [name, value]),
      )
      const entry = encodeRecords(records, 77)
      deepStrictEqual(decodeEntry(entry), { timestamp: 77, records })
      deepStrictEqual(complete(decodeInSteps(entry)), { timestamp: 77, records })
    })
  },
)

t.test('each record of a snapshot is applied once', async (t) => {
  const slices = [[{ type: 'topic', topicId: 'id', name: 'a' }], [partition([1], [1])], [{ type: 'noOp' }]]
  const image = complete(decodeSnapshot(Buffer.concat(slices.map((slice) => encodeRecords(slice))), 9, 2))
  t.strictSame(image, complete(imageOf(slices.flat(), 9, 2)))
})

t.test('a snapshot that is truncated or inconsistent is rejected', async (t) => {
  const cases = [
    [Buffer.of(8, 127), /has format 127/],
    [Buffer.of(8, 2, 18, 0x80), /invalid protobuf/],
    [encodeRecords([partition([1], [1])]), /its records contradict each other/],
    [encodeRecords([{ type: 'topic', topicId: 'id', name: 'a' }]), /snapshot: topic a has no partition$/],
  ]
  for (const [bytes, message] of cases)
    assertThrows(t, () => complete(decodeSnapshot(bytes, 9, 2)), { name: 'UnknownFormatError', message })
})

t.test('a decoded partition shares its ISR with its replica list exactly if they are equal', async (t) => {
  const lists = [[], [1], [1, 2], [2, 1], [1, 3], [1, 2, 3]]
  await checkCombinations(t, { replicas: lists, isr: lists }, ({ replicas, isr }) => {
    const [record] = decodeRecords(encodeRecords([partition(replicas, isr)]))
    deepStrictEqual([record.replicas, record.isr, record.isr === record.replicas], [replicas, isr, isr === replicas])
  })
})

t.test('a decision is split into entries of at most 1000 records, but only where it allows that', async (t) => {
  const cases = [
    [0, 'anywhere', []],
    [1000, 'anywhere', [1000]],
    [2001, 'anywhere', [1000, 1000, 1]],
    [1001, [], [1001]],
    [1000, [400], [1000]],
    [1001, [400], [400, 601]],
    [2200, [1100, 1200], [1100, 100, 1000]],
  ]
  await checkCombinations(t, { row: cases }, ({ row: [count, splits, sizes] }) => {
    const { entries } = complete(
      new UncommittedState(emptyImage, 1, () => 0).entries(Array(count).fill({ type: 'noOp' }), splits),
    )
    deepStrictEqual(
      entries.map(({ bytes }) => decodeRecords(bytes).length),
      sizes,
    )
  })
})

t.test('the stored image is the snapshot plus each readable entry after it', async (t) => {
  const bytes = complete(encodeSnapshot(complete(imageOf([config('old', 'v')], 2, 1))))
  const log = [0, 1, 2, 3, 4].map((offset) => ({ epoch: 1, bytes: setting(`k${offset}`, 'v') }))
  await checkCombinations(t, { hasSnapshot: booleans, endOffset: [5, 6] }, async ({ hasSnapshot, endOffset }) => {
    const reads = []
    const image = await storedImage({
      startOffset: 0,
      endOffset,
      latestSnapshot: async () => (hasSnapshot ? { bytes, endOffset: 2, epoch: 1 } : undefined),
      read: async (from) => {
        deepStrictEqual(reads.includes(from), false)
        reads.push(from)
        return log.slice(from, from + 2)
      },
    })
    deepStrictEqual([...settings(image).keys()], [...(hasSnapshot ? ['old'] : ['k0', 'k1']), 'k2', 'k3', 'k4'])
    deepStrictEqual(reads, [...(hasSnapshot ? [] : [0]), 2, 4, ...(endOffset === 6 ? [5] : [])])
  })
})

t.test('the chunks of a download are joined only once', async (t) => {
  const download = new SnapshotDownload({ endOffset: 9, epoch: 2 }, 2)
  for (const position of [0, 1]) download.add(position, Buffer.of(position), 2)
  const whole = download.whole()
  t.strictSame([[...whole], download.whole() === whole], [[0, 1], true])
})
