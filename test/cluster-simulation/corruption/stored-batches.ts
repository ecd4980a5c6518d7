/** Finds and damages record batches in the files of a simulated disk. It uses none of the node's own state. */
import type { Seeded } from '../../support/seed.ts'
import type { Disk } from '../world/disk.ts'

/** Returns the contents of the journal and segment files, by name. */
export function recordFiles({ files }: Disk): ReadonlyMap<string, Buffer> {
  return new Map(
    files.names
      .filter((name) => /\.(journal|log)$/.test(name))
      .map((name) => {
        const bytes = Buffer.alloc(files.sizeOf(name) ?? 0)
        files.open(name).readSync(bytes, 0)
        return [name, bytes]
      }),
  )
}

/** Returns the batches of which a disk has no intact copy. */
export function missingFrom(disk: Disk, batches: readonly Buffer[]): readonly Buffer[] {
  const contents = [...recordFiles(disk).values()]
  return batches.filter((batch) => !contents.some((bytes) => bytes.includes(batch)))
}

/** Damages every copy of a batch on a disk: one of its bits, or a bit in each of its bytes. */
export function damageBatch(disk: Disk, batch: Buffer, extent: 'bit' | 'all bytes', choice: Seeded): void {
  disk.isDamaged = true
  const places = extent === 'bit' ? [choice.below(batch.length)] : [...batch.keys()]
  for (const [name, bytes] of recordFiles(disk))
    for (let start = bytes.indexOf(batch); start >= 0; start = bytes.indexOf(batch, start + 1))
      for (const place of places) disk.files.open(name).flipBit(start + place, choice.below(8))
}
