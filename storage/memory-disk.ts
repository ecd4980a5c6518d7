/** An in-memory disk for a node. It outlives the node, so the node can be restarted with its data. */
import { type Database, MemoryDatabase } from './leveldb/database.ts'
import { type FileFolder, MemoryFolder } from './disk/folder.ts'

/** An in-memory data directory. Pass its three `open` functions to `openStore` to keep a store's data here. */
export class MemoryDisk {
  readonly #index: MemoryDatabase
  readonly #journal: MemoryFolder
  readonly #segments: MemoryFolder
  readonly openSegments: () => FileFolder
  readonly openIndex: () => Promise<Database>
  readonly openJournal: () => FileFolder

  constructor(index = new MemoryDatabase(), journal = new MemoryFolder(), segments = new MemoryFolder()) {
    this.#segments = segments
    this.openSegments = () => segments
    this.#index = index
    this.#journal = journal
    this.openIndex = index.open
    this.openJournal = () => journal
  }

  /** Returns a copy of the current data, as a crash of the node would leave it. */
  async copy(): Promise<MemoryDisk> {
    const [journal, segments] = [this.#journal.copy(), this.#segments.copy()]
    return new MemoryDisk(await this.#index.copy(), journal, segments)
  }
}
