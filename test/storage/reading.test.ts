/** Journal reads for several logs are coalesced, and return the same batches as separate reads. */
import t from 'tap'
import { headerBytes } from '../../storage/journal/entry.ts'
import { changedFile, MemoryFolder } from '../../storage/disk/folder.ts'
import { fileHeaderBytes, type JournalFile } from '../../storage/journal/journal-file.ts'
import { type BatchLocation, BatchReads } from '../../storage/journal/reading.ts'
import { chooseSeed, type Seeded, seeded } from '../support/seed.ts'
import { tinyBatch } from '../support/tiny-batch.ts'
import { openTestStore, partition } from './stores.ts'

const fileBytes = 400_000

/** Creates two journal files with random bytes. The third file is missing. */
function journal(random: Seeded) {
  const folder = new MemoryFolder()
  let reads = 0
  const bytes = random.bytes(2 * fileBytes)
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
    const { batches, expected } = journal(random)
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
  const { batches, reads } = journal(seeded(1))
  const places = Array.from({ length: 40 }, (_, i) => place(i * 9000, 8900))
  const [even, odd] = [0, 1].map((rest) => places.filter((_, i) => i % 2 === rest)) as [
    BatchLocation[],
    BatchLocation[],
  ]
  const [first = []] = await Promise.all([batches.read(even), batches.read(odd)])
  t.equal(reads(), 1)
  t.equal(first[1]?.byteOffset, 8900, 'next to each other in memory')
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
