/** A store whose writes to the journal and the index are recorded, on a disk in memory that outlives it. */
import { changedFile, MemoryFolder, wrapFolder } from '../../storage/disk/folder.ts'
import { entryKind, headerBytes } from '../../storage/journal/entry.ts'
import { table, tableKey } from '../../storage/leveldb/keys.ts'
import { encodeJson } from '../../storage/leveldb/value-codec.ts'
import type { StoreOptions } from '../../storage/open.ts'
import { SimulatedClock } from '../support/clock.ts'
import { CallTrace } from './call-trace.ts'
import { MapDatabase } from './map-database.ts'
import { immortal, keepingLogger, openTestStore } from './stores.ts'

const kindOf = (header: Buffer) => Object.keys(entryKind).find((name) => entryKind[name] === header[28])

/** The disk of a store. Opening it again without closing the store simulates a kill. */
export class TracedDisk {
  readonly trace = new CallTrace()
  readonly index = new MapDatabase()
  journal = new MemoryFolder()
  segments = new MemoryFolder()
  readonly logger = keepingLogger()
  /** The clock of the latest store. */
  clock = new SimulatedClock()
  /** The error with which the next write to the journal fails. */
  journalError: Error | undefined

  open(options: Partial<StoreOptions> = {}) {
    const { trace, index, segments } = this
    return openTestStore(options.directory, {
      clock: (this.clock = new SimulatedClock()),
      logger: this.logger,
      bootId: async () => 'boot',
      onFailure: ({ kind }) => trace.note(`fatal ${kind}`),
      openIndex: async () => ({
        ...immortal(index),
        write: (operations, sync) => trace.call(sync ? 'commit' : 'write index', () => index.write(operations)),
        close: () => trace.call('close index'),
      }),
      openJournal: () => ({ ...this.#tracedJournal(), close: () => trace.note('close journal') }),
      openSegments: () => ({
        ...wrapFolder(segments, (file) => file),
        remove: (name) => trace.call('remove segment', () => segments.remove(name)),
        close: () => trace.note('close segments'),
      }),
      ...options,
    })
  }

  #tracedJournal() {
    const folder = wrapFolder(this.journal, (file, name) =>
      changedFile(file, {
        write: (parts, offset, now) => {
          const error = this.journalError
          this.journalError = undefined
          if (error !== undefined) throw error
          const kinds = parts.filter(({ length }) => length === headerBytes).map(kindOf)
          // Commit markers are left out, because one follows every commit.
          if (name.endsWith('.journal') && kinds.some((kind) => kind !== 'commit'))
            this.trace.note(`write ${kinds.filter((kind) => kind !== 'commit').join()}`)
          return file.write(parts, offset, now)
        },
        sync: () => this.trace.call('sync'),
      }),
    )
    return { ...folder, remove: (name) => this.trace.call('remove', () => folder.remove(name)) }
  }

  /** Returns the disk as a kill would leave it, and lets the store continue on the original. */
  copy(): TracedDisk {
    const copy = Object.assign(new TracedDisk(), { journal: this.journal.copy(), segments: this.segments.copy() })
    for (const [key, value] of this.index.records) copy.index.records.set(key, value)
    return copy
  }

  /** The saved manifest. */
  get manifest() {
    return JSON.parse(this.index.records.get(table.manifest).subarray(0, -4).toString())
  }

  /** Overwrites fields of the saved manifest. */
  changeManifest(fields: object): void {
    this.index.records.set(table.manifest, encodeJson(tableKey(table.manifest), { ...this.manifest, ...fields }))
  }

  /** Returns the names of the files in a folder. */
  async namesIn(folder: 'journal' | 'segments'): Promise<string[]> {
    return (await this[folder].list()).map(({ name }) => name)
  }
}
