/** Makes the reads of chosen records fail on a node's disk, until a test ends the fault. */
import { changedFile, type FileFolder, wrapFolder } from '../../../storage/disk/folder.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import { StorageError } from '../../../storage/types.ts'

/** A read returns a changed byte, which a checksum reveals, or fails as a whole. */
export type DiskFault = 'flippedBit' | 'badSector'

/** Returns a view of a disk. `faults` has the values of the affected records, and may change at any time. */
export function failingDisk(disk: MemoryDisk, faults: ReadonlyMap<string, DiskFault>) {
  const failing = (folder: FileFolder) =>
    wrapFolder(folder, (file) =>
      changedFile(file, {
        async read(parts, offset) {
          const count = await file.read(parts, offset)
          for (const part of parts)
            for (const [value, fault] of faults)
              for (let at = part.indexOf(value); at !== -1; at = part.indexOf(value, at + 1)) {
                if (fault === 'badSector') throw new StorageError('corrupt', 'the disk cannot read the file (EIO).')
                part[at] ^= 1
              }
          return count
        },
      }),
    )
  return Object.assign(new MemoryDisk(), {
    openIndex: disk.openIndex,
    openJournal: () => failing(disk.openJournal()),
    openSegments: () => failing(disk.openSegments()),
  })
}
