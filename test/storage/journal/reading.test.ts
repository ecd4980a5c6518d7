/** Journal reads for several logs are coalesced, and return the same batches as separate reads. */
import assert from 'node:assert/strict'
import t from 'tap'
import { release, retain } from '../../../lib/common/buffer-pool.ts'
import { headerBytes } from '../../../storage/journal/entry.ts'
import { changedFile, type GrowingFile, MemoryFolder } from '../../../storage/disk/folder.ts'
import { fileHeaderBytes, type JournalFile } from '../../../storage/journal/journal-file.ts'
import { type BatchLocation, BatchReads } from '../../../storage/journal/reading.ts'
import { assertRejects, assertThrows } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, type Seeded, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { openTestStore, partition } from '../stores.ts'

const fileBytes = 400_000
const bytes = seeded(1).bytes(2 * fileBytes)

/** Creates two journal files with random bytes. The third file is missing. */
function journal() {
  const folder = new MemoryFolder()
  let reads = 0
  const files = [0, 1].map((i): JournalFile => {
    const file = folder.create(String(i))
    const [first, end] = [i * fileBytes, (i + 1) * fileBytes]
    void file.write([Buffer.alloc(fileHeaderBytes), bytes.subarray(first, end)], 0, true)
    const counted = changedFile(file, {
      read(parts, offset) {
        reads++
        return file.read(parts, offset)
      },
    })
    return { name: String(i), file: counted, first, end, bootId: undefined, isOfThisBoot: true, isSynced: true }
  })
  const batches = new BatchReads((position) => files[Math.floor(position / fileBytes)])
  const expected = ({ position, size }: BatchLocation): Buffer | undefined => {
    const start = position + headerBytes
    const end = files[Math.floor(position / fileBytes)]?.end ?? 0
    return start + size <= end ? bytes.subarray(start, start + size) : undefined
  }
  return { batches, expected, reads: () => reads }
}

const nothing = Buffer.alloc(0)
const place = (position: number, size: number): BatchLocation => ({ position, size, log: 1, base: 0, epoch: 1 })

function somePlaces(random: Seeded): BatchLocation[] {
  const places: BatchLocation[] = []
  for (let at = random.below(fileBytes); at < 2 * fileBytes + 10_000 && places.length < 60;) {
    const size = 1 + random.below(random.pick([300, 300, 300, 20_000]))
    places.push(place(at, size))
    at += headerBytes + size + random.below(random.pick([1, 3000, 3000, 200_000]))
  }
  return places
}

t.test('concurrent reads return the right batches', async (t) => {
  for (let i = 0, seed = chooseSeed(); i < 20; i++, seed++) {
    const random = seeded(seed)
    const { batches, expected } = journal()
    const readers = Array.from({ length: 1 + random.below(4) }, () => somePlaces(random))
    // Some readers request the same batches as another reader.
    if (random.below(2) === 0) readers.push([...random.pick(readers)])
    const found = await Promise.all(readers.map((places) => batches.read(places)))
    const isRight = readers.every((places, r) =>
      places.every((one, i) => Buffer.compare(found[r]?.[i] ?? nothing, expected(one) ?? nothing) === 0),
    )
    if (!isRight) t.fail(`wrong batches; SEED=${seed} repeats it`)
  }
})

t.test('reads of interleaved logs are coalesced into one disk read', async (t) => {
  const { batches, reads } = journal()
  const places = Array.from({ length: 40 }, (_, i) => place(i * 9000, 8900))
  const [even, odd] = [0, 1].map((rest) => places.filter((_, i) => i % 2 === rest)) as [
    BatchLocation[],
    BatchLocation[],
  ]
  const scheduled = t.capture(globalThis, 'setImmediate', setImmediate)
  const [first = []] = await Promise.all([batches.read(even), batches.read(odd)])
  t.strictSame([reads(), scheduled().length], [1, 1])
  t.equal(first[1]?.byteOffset, 8900, 'next to each other in memory')
})

/** Returns a reader for one file that covers the positions below `end`. */
function readerOf(end: number, read: GrowingFile['read']): BatchReads {
  return new BatchReads(() => ({ name: 'file', first: 0, end, file: { read } }) as JournalFile)
}

t.test('one read covers at most 500 batches and 16 MiB, and skips gaps of at most 128 KiB', async (t) => {
  const gap = 128 << 10
  const spaced = (count: number, distance: number, size = 10) =>
    Array.from({ length: count }, (_, i) => place(5000 + i * distance, size))
  // The batches are 128 KiB apart, and their gaps are smaller.
  const long = (lastSize: number) => [...spaced(127, gap), place(5000 + 127 * gap, lastSize)]
  const cases = [
    { places: spaced(500, 100), parts: [999] },
    { places: spaced(501, 100), parts: [999, 1] },
    { places: spaced(2, 10), parts: [2] },
    { places: spaced(2, gap + 10), parts: [3] },
    { places: spaced(2, gap + 11), parts: [1, 1] },
    { places: long(gap), parts: [255] },
    { places: long(gap + 1), parts: [253, 1] },
  ]
  await checkCombinations(t, { index: [...cases.keys()] }, async ({ index }) => {
    const { places, parts } = cases[index]
    const { position, size } = places.at(-1)
    const counts: number[] = []
    const reader = readerOf(position + headerBytes + size, async ({ length }) => (counts.push(length), Infinity))
    assert.ok((await reader.read(places.toReversed())).every((batch) => batch !== undefined))
    assert.deepEqual(counts, parts)
  })
})

t.test('a batch is missing if the file is shorter than expected, and a failed read rejects', async (t) => {
  const places = [place(0, 10), place(100, 10)]
  const batches = await readerOf(1000, async () => 109).read(places)
  t.strictSame([batches[0]?.length, batches[1]], [10, undefined])
  await assertRejects(t, readerOf(1000, () => Promise.reject(new Error('EIO'))).read(places), { kind: 'io' })
})

t.test('the memory of a read returns to the pool when the caller has released all batches', async (t) => {
  const batches = await readerOf(1e6, async () => Infinity).read([place(0, 10_000), place(500_000, 10_000)])
  for (const batch of batches) release(batch)
  assertThrows(t, () => retain(batches[0]), /released buffer/)
})

t.test('a read from disk stops at the log end if its end offset is higher', async (t) => {
  const store = await openTestStore(undefined, { tailCacheBytes: 0 })
  t.teardown(() => store.close())
  const log = await store.logs.open(partition(1))
  const batches = [0, 1, 2].map((base) => tinyBatch({ base }))
  await log.append(batches)
  const limits = { maxBytes: 1000, endOffset: 10, atLeastOne: true }
  t.equal(log.readCached(0, limits), undefined, 'the batches are not cached')
  t.strictSame((await log.read(0, limits)).batches, batches)
})
