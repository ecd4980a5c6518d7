/** A view of a folder that keeps all changes in memory, so that a store can be recovered without changing its files. */
import { assert } from '../../lib/common/assert.ts'
import { type FileFolder, type FolderEntry, type GrowingFile, MemoryFolder } from './folder.ts'

/** A FileFolder that only reads `base`. Its files can be shortened, replaced and deleted, but not extended. */
export class OverlayFolder implements FileFolder {
  readonly #base: FileFolder
  readonly #created = new MemoryFolder()
  readonly #createdNames = new Set<string>()
  /** The lengths of the files of `base` that were shortened. */
  readonly #lengths = new Map<string, number>()
  /** The files and subfolders of `base` that were deleted or replaced. */
  readonly #hidden = new Set<string>()

  constructor(base: FileFolder) {
    this.#base = base
  }

  async list(): Promise<readonly FolderEntry[]> {
    const visible = (await this.#base.list()).filter(({ name }) => !this.#isHidden(name))
    const kept = visible.map(({ name, bytes }) => ({ name, bytes: Math.min(bytes, this.#lengths.get(name) ?? bytes) }))
    return [...kept, ...(await this.#created.list())]
  }

  open(name: string): GrowingFile {
    if (this.#isHidden(name)) return this.#created.open(name)
    const limit = (count: number, offset: number): number =>
      Math.max(0, Math.min(count, (this.#lengths.get(name) ?? Infinity) - offset))
    const truncate = (size: number): void => void this.#lengths.set(name, limit(size, 0))
    return {
      read: async (parts, offset) => limit(await this.#base.open(name).read(parts, offset), offset),
      readSync: (target, offset) => limit(this.#base.open(name).readSync(target, offset), offset),
      write: () => void assert(false, 'a store must not append to the files of an earlier process'),
      sync: () => Promise.resolve(),
      truncate,
      shorten: (size) => Promise.resolve(truncate(size)),
    }
  }

  create(name: string): GrowingFile {
    this.#hidden.add(name)
    this.#createdNames.add(name)
    return this.#created.create(name)
  }

  createNested(name: string): Promise<void> {
    this.create(name)
    return Promise.resolve()
  }

  remove(name: string): Promise<void> {
    this.#hidden.add(name)
    return this.#created.remove(name)
  }

  rename(name: string, newName: string): Promise<GrowingFile> {
    assert(this.#createdNames.delete(name), 'a store must rename only its own files')
    this.#hidden.add(newName)
    return this.#created.rename(name, newName)
  }

  sync(): Promise<void> {
    return Promise.resolve()
  }

  close(): void {
    this.#base.close()
  }

  #isHidden(name: string): boolean {
    return this.#hidden.has(name) || this.#hidden.has(name.split('/', 1)[0] as string)
  }
}
