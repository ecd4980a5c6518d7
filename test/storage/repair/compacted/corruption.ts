/** Zeroes blocks of a replica's files, and deletes its segment files. */
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { readIntact } from '../../../../lib/node/broker/corruption/batch-copies.ts'
import type { GrowingFile } from '../../../../storage/disk/folder.ts'
import { entryAt, entryBytes, entryKind, valueBytesAt } from '../../../../storage/journal/entry.ts'
import type { Seeded } from '../../../support/seed.ts'
import type { Replica } from './replica.ts'

export interface Corruption {
  readonly kind: 'segment block' | 'journal block' | 'segment file'
  /** The base offsets of the log's batches that the corruption destroys. */
  readonly bases: readonly number[]
  apply(): unknown
}

async function filesOf({ disk }: Replica) {
  const files = []
  for (const folder of [disk.openSegments(), disk.openJournal()])
    for (const { name, bytes: size } of await folder.list()) {
      if (!/\.(log|journal)$/.test(name) || size === 0) continue
      const bytes = Buffer.alloc(size)
      folder.open(name).readSync(bytes, 0)
      files.push({ folder, name, bytes })
    }
  return files
}

/** A write to a file in memory replaces the rest of the file, so that rest is written again. */
function zero(file: GrowingFile, size: number, from: number, to: number): void {
  const rest = Buffer.alloc(size - from)
  file.readSync(rest, from)
  void file.write([rest.fill(0, 0, to - from)], from, true)
}

/** Chooses a block or a file. `batches` are the batches of the replica's log. */
export async function drawCorruption(
  replica: Replica,
  batches: readonly Buffer[],
  random: Seeded,
): Promise<Corruption> {
  const { folder, name, bytes } = random.pick(await filesOf(replica))
  const isSegment = name.endsWith('.log')
  const isDeleted = isSegment && random.below(4) === 0
  const blockBytes = isDeleted ? bytes.length : random.pick([512, 512, 4096])
  const from = blockBytes * random.below(Math.ceil(bytes.length / blockBytes))
  const to = Math.min(from + blockBytes, bytes.length)
  // A zeroed end of the journal can look like a torn write, which also drops the entries after the block.
  const lostTo = isSegment ? to : Infinity
  const isHit = (batch: Buffer): boolean => {
    const start = bytes.indexOf(batch, Math.max(0, from - batch.length + 1))
    return start >= 0 && start < lostTo
  }
  return {
    kind: isDeleted ? 'segment file' : isSegment ? 'segment block' : 'journal block',
    bases: batches.filter(isHit).map((batch) => recordBatch.baseOffset(batch)),
    apply: () => (isDeleted ? folder.remove(name) : zero(folder.open(name), bytes.length, from, to)),
  }
}

/** Zeroes every stored version of the batch at an offset, and lets the replica find the corruption. */
export async function zeroBatch(replica: Replica, offset: number): Promise<void> {
  const [batch] = await readIntact(replica.log, offset, replica.log.logEndOffset)
  for (const { folder, name, bytes } of await filesOf(replica))
    for (let start = bytes.indexOf(batch); start >= 0; start = bytes.indexOf(batch, start + 1))
      zero(folder.open(name), bytes.length, start, start + batch.length)
  await replica.verify()
}

/** Zeroes the journal entry that stores the first replacement of a compaction. */
export async function zeroFirstReplacement(replica: Replica): Promise<void> {
  for (const { folder, name, bytes } of await filesOf(replica))
    for (let start = 0; name.endsWith('.journal') && start + entryBytes(0) <= bytes.length; start++) {
      const { kind, position } = entryAt(bytes, start)
      const length = kind === entryKind.replace ? valueBytesAt(bytes, start, position) : undefined
      if (length !== undefined) return zero(folder.open(name), bytes.length, start, start + entryBytes(length))
    }
  throw new Error('the journal has no replacement')
}

export async function deleteSegmentFiles({ disk }: Replica): Promise<void> {
  const segments = disk.openSegments()
  for (const { name } of await segments.list()) await segments.remove(name)
}
