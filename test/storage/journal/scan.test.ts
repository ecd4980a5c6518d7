/** A scan of the journal distinguishes a torn tail from corruption, and reads each part of a file only once. */
import assert from 'node:assert/strict'
import t from 'tap'
import { changedFile, MemoryFolder } from '../../../storage/disk/folder.ts'
import { entryKind, writeHeader } from '../../../storage/journal/entry.ts'
import type { JournalFile } from '../../../storage/journal/journal-file.ts'
import { scan, type ScanRange } from '../../../storage/journal/scan.ts'
import { assertRejects } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { ioError } from '../call-trace.ts'
import { at, entryOf, Machine } from './journals.ts'

/** Encodes consecutive entries of the given sizes. Each entry records that the journal was synced up to `synced`. */
function encode(first: number, sizes: readonly number[], synced = 0, kind: number = entryKind.roll): Buffer {
  let position = first
  const parts = sizes.flatMap((size) => {
    const [header, entry] = [Buffer.alloc(48), { ...entryOf(size), kind }]
    writeHeader(header, 0, entry, position, Math.min(position, synced))
    position += size
    return [header, entry.value]
  })
  return Buffer.concat(parts)
}

/** Creates a journal file that records the size of each read. */
function fileOf(first: number, bytes: Buffer, isOfThisBoot = true): JournalFile & { reads: number[] } {
  const [inner, reads] = [new MemoryFolder().create('file'), [] as number[]]
  void inner.write([Buffer.alloc(64), bytes], 0, true)
  const read: typeof inner.read = (parts, offset) => (reads.push(parts[0].length), inner.read(parts, offset))
  const file = changedFile(inner, { read })
  return { name: 'file', file, first, end: first + bytes.length, bootId: '', isOfThisBoot, isSynced: true, reads }
}

async function scanned(files: readonly JournalFile[], options: Partial<ScanRange> = {}): Promise<string[]> {
  const range = { from: 1000, syncedTo: 0, hasFailedWrites: () => false, hasBatch: async () => true, ...options }
  const results: string[] = []
  for await (const result of scan(files, range))
    results.push(
      result.kind === 'gap' ? `gap ${result.position}-${result.to}` : `${result.kind} ${result.entry.position}`,
    )
  return results
}

t.test('a scan returns the entries that a journal has written', async (t) => {
  const { files } = await new Machine().start(3)
  t.strictSame(
    await scanned(files, { from: at(100) }),
    [100, 200].map((position) => `entry ${at(position)}`),
  )
})

t.test('a fault is a torn tail only if a kill or a power loss can explain it', async (t) => {
  const choices = {
    fault: ['header', 'value', 'short header', 'short value', 'missing file'],
    next: ['none', 'unsynced', 'synced'],
    isOfThisBoot: booleans,
    hasFailedWrites: booleans,
    syncedTo: [1100, 1101],
  } as const
  await checkCombinations(t, choices, async ({ fault, next, isOfThisBoot, hasFailedWrites, syncedTo }) => {
    const length = { 'short header': 47, 'short value': 99, 'missing file': 0 }[fault] ?? 100
    const bytes = encode(1100, [100]).subarray(0, length)
    if (length === 100) bytes[fault === 'header' ? 0 : 99] ^= 1
    // The boot of the file with the fault matters. If that file is missing, the boot of the previous file does.
    const files = [fileOf(1000, encode(1000, [100]), length === 0 ? isOfThisBoot : !isOfThisBoot)]
    if (length > 0) files.push(fileOf(1100, bytes, isOfThisBoot))
    if (next !== 'none') files.push(fileOf(1200, encode(1200, [48], next === 'synced' ? 1101 : 1100), !isOfThisBoot))
    const wasKilled = isOfThisBoot && !hasFailedWrites
    const isExplained = wasKilled ? length < 100 && next === 'none' : next !== 'synced'
    const gapEnd = next === 'none' ? Math.max(syncedTo, 1100 + length) : 1200
    const report = [
      fault === 'value' ? 'damaged 1100' : `gap 1100-${gapEnd}`,
      ...(next === 'none' ? [] : ['entry 1200']),
    ]
    assert.deepEqual(await scanned(files, { syncedTo, hasFailedWrites: () => hasFailedWrites }), [
      'entry 1000',
      ...(isExplained && syncedTo === 1100 ? [] : report),
    ])
  })
})

t.test('a gap ends at the next entry that is complete and intact', async (t) => {
  const bytes = encode(1000, [60, 60, 60, 48, 60])
  bytes[0] ^= 1
  bytes[119] ^= 1
  bytes[120] ^= 1
  t.strictSame(await scanned([fileOf(1000, bytes)]), ['gap 1000-1180', 'entry 1180', 'entry 1228'])
  const withTornEntry = encode(1000, [60, 60]).fill(0, 0, 4).subarray(0, 119)
  t.strictSame(await scanned([fileOf(1000, withTornEntry)]), ['gap 1000-1119'])
  t.strictSame(await scanned([{ ...fileOf(1000, Buffer.alloc(60)), end: 1200 }]), ['gap 1000-1200'], 'a short file')
})

t.test('a reference without its batch counts as corrupt', async (t) => {
  const files = [fileOf(1000, encode(1000, [60, 60], 0, entryKind.reference)), fileOf(1120, encode(1120, [60]))]
  const hasBatch: ScanRange['hasBatch'] = async ({ position }) => position === 1000
  t.strictSame(await scanned(files, { hasBatch }), ['entry 1000', 'damaged 1060', 'entry 1120'])
})

t.test('a file is read in chunks of 1 MiB, or of one larger entry', async (t) => {
  const mebibyte = 1 << 20
  const file = fileOf(1000, encode(1000, [100, mebibyte - 100, mebibyte + 5, 100, 100, 100]).subarray(0, -1))
  t.equal((await scanned([file])).length, 5)
  t.strictSame(file.reads, [mebibyte, mebibyte, mebibyte + 5, 299, 98], 'the last read searches the torn entry')
})

t.test('the search after a hole finds an entry whose header spans two chunks', async (t) => {
  const holeBytes = (1 << 20) - 10
  const bytes = Buffer.concat([Buffer.alloc(holeBytes), encode(1000 + holeBytes, [100])])
  t.strictSame(await scanned([fileOf(1000, bytes)]), [`gap 1000-${1000 + holeBytes}`, `entry ${1000 + holeBytes}`])
})

t.test('a failed read is reported as an I/O error', async (t) => {
  const info = fileOf(1000, encode(1000, [100]))
  const file = changedFile(info.file, { read: () => Promise.reject(ioError) })
  await assertRejects(t, scanned([{ ...info, file }]), { kind: 'io', message: /^reading file: / })
})
