/** The `segments` folder of a store, which has a subfolder for each log that has files. */
import type { Offset, TopicId, TopicPartition } from '../../lib/common/ids.ts'
import { forEachLimited, Semaphore } from '../../lib/io/concurrency.ts'
import type { FileFolder, GrowingFile, LentFile, Writing } from '../disk/folder.ts'
import { storageError } from '../leveldb/database.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import { emptyFile, type FileIdentity, type SegmentFile } from './segment-file.ts'
import { fileName, folderName } from './names.ts'

/** The maximum number of concurrent fsyncs per writer. The limit leaves I/O threads for reads and for Raft's writes. */
export const concurrentSyncs = 2
/** Each read in flight needs a file descriptor, so their number is limited. */
const concurrentReads = 8
const copyStepBytes = 1 << 20

/** The log that a file is created for. */
export interface FileOwner {
  readonly number: LogNumber
  readonly topicPartition: TopicPartition
}

/** Creates, reads and deletes the segment files of all logs. */
export class SegmentFolder {
  readonly disk: FileFolder
  /** The subfolder of each log. */
  readonly folders = new Map<LogNumber, string>()
  /** The id of the next file. It is above the ids of all files that exist. */
  nextId = 1
  /** Returns the name of a topic. The folder of an unknown topic is named after the topic id. */
  topicName: (topicId: TopicId) => string | undefined = () => undefined
  /** Held by each step of the drain and by deletions, so that no file disappears while it is copied or written. */
  readonly lock = new Semaphore(1)
  readonly #reads = new Semaphore(concurrentReads)
  readonly #usesZeroCopy: boolean

  constructor(disk: FileFolder, { usesZeroCopy = false }: { readonly usesZeroCopy?: boolean } = {}) {
    this.disk = disk
    this.#usesZeroCopy = usesZeroCopy
  }

  pathOf(file: FileIdentity): string {
    return `${this.folders.get(file.log) ?? `missing-folder.${file.log}`}/${fileName(file)}`
  }

  /** Chooses the name of a new file, without creating the file. */
  newFile({ number: log, topicPartition }: FileOwner, from: Offset, writer: SegmentFile['writer']): SegmentFile {
    const { topicId, partition } = topicPartition
    if (!this.folders.has(log)) this.folders.set(log, folderName(this.topicName(topicId) ?? topicId, partition, log))
    return emptyFile({ log, id: this.nextId++, from }, writer)
  }

  /** Opens a file. The result must be used immediately, because it is valid only while the file is open. */
  open(file: FileIdentity): GrowingFile {
    return this.disk.open(this.pathOf(file))
  }

  /** Writes to a file, which is created if `offset` is 0. See `GrowingFile.write`. */
  write(file: FileIdentity, parts: readonly Buffer[], offset: number, now: boolean): Writing | undefined {
    if (offset > 0) return this.open(file).write(parts, offset, now)
    return this.disk.createNested(this.pathOf(file)).then(() => this.open(file).write(parts, 0, false))
  }

  /** Makes the names of new files and of their folders survive a power loss. */
  async syncNames(files: readonly FileIdentity[]): Promise<void> {
    if (files.length === 0) return
    const folders = new Set(files.map(({ log }) => this.folders.get(log)))
    await forEachLimited([...folders, undefined], concurrentSyncs, (folder) => this.disk.sync(folder))
  }

  /** Reads into `target` until it is full or the file ends. A missing file counts as empty. */
  read(file: FileIdentity, target: Buffer, offset: number): Promise<number> {
    return this.#reads
      .run(() => this.open(file).read([target], offset))
      .catch((error: unknown) => this.#readFailed(file, error))
  }

  /** See `GrowingFile.lend`. */
  lend(file: FileIdentity, offset: number, bytes: number): LentFile | undefined {
    return this.#usesZeroCopy ? this.open(file).lend?.(offset, bytes) : undefined
  }

  /** Like `read`, but blocks the event loop. */
  readSync(file: FileIdentity, target: Buffer, offset: number): number {
    try {
      return this.open(file).readSync(target, offset)
    } catch (error) {
      return this.#readFailed(file, error)
    }
  }

  #readFailed(file: FileIdentity, error: unknown): number {
    if (isMissing(error)) return 0
    throw storageError(error, `reading ${this.pathOf(file)}`)
  }

  /**
   * Cuts a file to its length in the catalogue, and deletes it if that is 0. An excess that never entered the catalogue
   * cannot have been sent, so it is always removed in place, which also works on a full disk.
   */
  async removeExcess(file: SegmentFile, excess: 'maybeSent' | 'neverSent' = 'maybeSent'): Promise<void> {
    if (file.bytes === 0) return this.disk.remove(this.pathOf(file))
    // Truncating a file that is already too short would fill it with zeros, and hide the loss from the next startup.
    if ((await this.read(file, Buffer.alloc(1), file.bytes)) === 0) return
    if (this.#usesZeroCopy && excess === 'maybeSent') await this.#replaceWithPrefix({ ...file })
    else await this.open(file).shorten(file.bytes)
  }

  /**
   * Shortens a file without changing its pages. A socket refers to those pages until its client has read them, even
   * after this process has exited, and a truncation in place would fill a part of them with zeros.
   */
  async #replaceWithPrefix(file: SegmentFile): Promise<void> {
    // No catalogue refers to the copy, so recovery deletes it after a crash.
    const copy = { ...file, id: this.nextId++ }
    try {
      for (let offset = 0; offset < file.bytes; offset += copyStepBytes) {
        const step = Buffer.allocUnsafeSlow(Math.min(copyStepBytes, file.bytes - offset))
        if ((await this.read(file, step, offset)) < step.length) throw new Error(`${this.pathOf(file)} is too short`)
        await this.write(copy, [step], offset, false)
      }
      await this.open(copy).sync()
      await this.disk.rename(this.pathOf(copy), this.pathOf(file))
    } catch (error) {
      await this.disk.remove(this.pathOf(copy))
      throw error
    }
  }

  /** Deletes all files of a log. */
  async removeLog(log: LogNumber): Promise<void> {
    const folder = this.folders.get(log)
    if (folder !== undefined) await this.disk.remove(folder)
    this.folders.delete(log)
  }
}

/** Whether a file operation has failed because the file does not exist. */
export function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
}
