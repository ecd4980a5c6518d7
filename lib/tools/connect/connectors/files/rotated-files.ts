/**
 * Tracks the file at a path together with its rotated predecessors. An application may keep writing to the old file for
 * a while after a rotation, and several rotations may happen while no task is running.
 */
import { readdir, realpath, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { Clock, Logger } from '../../../../common/deps.ts'
import type { SourceCoordinates } from '../../types.ts'
import { type FileMark, FollowedFile, minFingerprintBytes } from './followed-file.ts'

/** A rotated file is closed after it has been idle for this long, provided that the new file has data. */
const followMs = 10 * 60_000

interface Entry {
  readonly path: string
  readonly inode: number
  readonly changedMs: number
}

interface Match {
  readonly entry: Entry
  readonly file: FollowedFile
}

/** The open files of one path. The last file is the one that is, or was most recently, at that path. */
export class RotatedFiles {
  /** The path with symbolic links resolved. Rotated files are in the same directory. */
  #path: string
  readonly #link: string
  readonly #clock: Clock
  readonly #logger: Logger
  /** The marks of the files that were open in the previous run, oldest first. */
  #marks: readonly FileMark[]
  #files: FollowedFile[] = []

  /** `offset` is a result of `offset()`, or undefined to start at the first line. */
  constructor(path: string, offset: SourceCoordinates | undefined, clock: Clock, logger: Logger) {
    this.#path = this.#link = path
    this.#clock = clock
    this.#logger = logger
    const { older = '[]', ...mark } = offset ?? {}
    this.#marks = [...(JSON.parse(String(older)) as FileMark[]), { position: 0, ...mark }]
  }

  /** The open files, oldest first. */
  get files(): readonly FollowedFile[] {
    return this.#files
  }

  /** Returns the source offset to resume from. */
  offset(): SourceCoordinates {
    const [mark, ...older] = this.#files.map((file) => file.mark).reverse()
    return { ...mark, ...(older.length > 0 && { older: JSON.stringify(older.reverse()) }) }
  }

  /** Checks whether the path now refers to a new file. */
  async refresh(): Promise<void> {
    this.#path = await realpath(this.#link).catch(() => this.#path)
    const now = await stat(this.#path).catch(ignoreMissing)
    const last = this.#files.at(-1)
    if (last === undefined) return this.#resume(now?.ino)
    if (now === undefined || now.ino === last.inode) return
    const next = await this.#open(this.#path)
    if (next === undefined) return
    const { inode } = last
    if ((await last.isDeleted()) && (await resumeCopy(next, await last.copyMark()))) {
      this.#files.push(next)
      await this.leave(last)
    } else
      await this.#add(
        next,
        (await this.#entries()).find((entry) => entry.inode === inode),
      )
  }

  /** Adds the new file, and any files that were created and rotated between the old file and the new one. */
  async #add(next: FollowedFile, old: Entry | undefined): Promise<void> {
    // Add the new file first, because it may be rotated during the search for the other files.
    this.#files.push(next)
    if (old !== undefined) this.#files.splice(this.#files.indexOf(next), 0, ...(await this.#openSuccessors(old)))
  }

  /** Handles a truncated file. With logrotate's `copytruncate`, the unread data may be in a copy. */
  async restart(file: FollowedFile): Promise<void> {
    const { mark } = file
    file.restart()
    const match = mark.position > 0 ? await this.#findCopy(mark) : undefined
    if (match !== undefined)
      this.#files.splice(this.#files.indexOf(file), 0, match.file, ...(await this.#openSuccessors(match.entry)))
  }

  /** Returns whether a rotated file is finished: it is idle, and its successor has data. */
  isDone(file: FollowedFile): boolean {
    const last = this.#files.at(-1)
    return file !== last && last?.position !== 0 && this.#clock.monotonic() - file.activeAt > followMs
  }

  async leave(file: FollowedFile): Promise<void> {
    this.#files = this.#files.filter((other) => other !== file)
    await file.close()
  }

  async close(): Promise<void> {
    for (const file of this.#files.splice(0)) await file.close()
  }

  /**
   * Reopens the previous run's files under their current names. `inode` identifies the file that is now at the path.
   */
  async #resume(inode: number | undefined): Promise<void> {
    const mark = this.#marks.at(-1) ?? { position: 0 }
    let match: Match | undefined
    let newest: Entry | undefined
    for (const previous of this.#marks) {
      match = await this.#find(previous)
      if (match !== undefined) this.#files.push(match.file)
      if (previous.position > 0) newest = match?.entry ?? newest
    }
    const last = this.#files.at(-1)
    if (inode === undefined || (last?.inode === inode && mark.position > 0)) return
    // A file that was not read at all may have been truncated since, in which case its lines are in a copy.
    const file = last?.inode === inode ? this.#files.pop() : await this.#open(this.#path)
    if (file === undefined) return
    // If the old file is gone, assume that its successors have logrotate's default names.
    const { changedMs } = mark
    if (newest === undefined && changedMs !== undefined) newest = { path: `${this.#path}.1`, inode: 0, changedMs }
    await this.#add(file, newest)
    if (match !== undefined || mark.position === 0) return
    const isSame = mark.inode === undefined ? await file.resume(mark) : await resumeCopy(file, mark)
    const { position } = mark
    if (!isSame)
      this.#logger.warn(
        { file: this.#path, position },
        'the file no longer exists; any data after this position is lost',
      )
  }

  /** Finds the file that matches a mark, or a copy of that file. */
  async #find(mark: FileMark): Promise<Match | undefined> {
    const same = (await this.#entries()).find(({ inode }) => inode === mark.inode)
    const match = same && (await this.#resumeAt(same, mark))
    if (match !== undefined || mark.position === 0) return match
    // If the inode still exists, the file was truncated and there should be a copy. A deleted file may have none.
    return same !== undefined || isDistinctive(mark) ? this.#findCopy(mark) : undefined
  }

  /** Finds the newest copy of a file in the same directory. */
  async #findCopy(mark: FileMark): Promise<Match | undefined> {
    const [stem = ''] = basename(this.#path).split('.', 1)
    for (const entry of (await this.#entries()).toReversed()) {
      if (entry.path === this.#path || !basename(entry.path).startsWith(stem)) continue
      // Compression preserves the modification time, so older archives can be skipped without decompressing them.
      if (entry.path.endsWith('.gz') && entry.changedMs < Math.floor((mark.changedMs ?? 0) / 1000) * 1000) continue
      const match = await this.#resumeAt(entry, mark)
      if (match !== undefined) return match
    }
    return undefined
  }

  async #resumeAt(entry: Entry, mark: FileMark): Promise<Match | undefined> {
    const file = await this.#openNew(entry)
    if (file === undefined) return undefined
    if (await file.resume(mark)) return { entry, file }
    await file.close()
    return undefined
  }

  /** Opens the newer rotated files whose names differ from `old` only in numbers, such as app.log.1 after app.log.2. */
  async #openSuccessors(old: Entry): Promise<readonly FollowedFile[]> {
    const [now, then] = [basename(this.#path), basename(old.path)]
    const common = [...now].findIndex((letter, index) => letter !== then[index])
    const prefix = common < 0 ? now : now.slice(0, common)
    const kind = (name: string): string =>
      name
        .slice(prefix.length)
        .replace(/\d+/g, '0')
        .replace(/[.]gz$/, '')
    const files: FollowedFile[] = []
    for (const entry of await this.#entries()) {
      const name = basename(entry.path)
      const isLater = name !== now && entry.changedMs > old.changedMs
      if (!isLater || !name.startsWith(prefix) || kind(name) !== kind(then)) continue
      const file = await this.#openNew(entry)
      if (file !== undefined) files.push(file)
    }
    return files
  }

  /** Opens a file, or returns undefined if it is already open or no longer exists. */
  async #openNew({ path, inode }: Entry): Promise<FollowedFile | undefined> {
    if (this.#files.some((other) => other.inode === inode)) return undefined
    const file = await this.#open(path)
    if (file?.inode === inode) return file
    await file?.close()
    const renamed = (await this.#entries()).find((entry) => entry.inode === inode)
    return renamed && this.#openNew(renamed)
  }

  /**
   * Lists the directory's files, oldest first. It repeats until two listings agree, because a rename may be under way.
   */
  async #entries(): Promise<readonly Entry[]> {
    let before = ''
    for (;;) {
      const entries = await listFiles(dirname(this.#path))
      const now = entries.map(({ path, inode }) => `${path} ${inode}`).join()
      if (now === before) return entries.toSorted((a, b) => a.changedMs - b.changedMs)
      before = now
    }
  }

  #open(path: string): Promise<FollowedFile | undefined> {
    return FollowedFile.open(path, this.#clock.monotonic())
  }
}

async function listFiles(folder: string): Promise<readonly Entry[]> {
  const entries: Entry[] = []
  for (const name of await readdir(folder)) {
    const path = join(folder, name)
    const stats = await stat(path).catch(() => undefined)
    if (stats?.isFile() === true) entries.push({ path, inode: stats.ino, changedMs: stats.mtimeMs })
  }
  return entries
}

/**
 * Resumes at `mark` if `file` is a copy of the marked file, and returns whether it did. Editors and rsync replace a
 * file with a new one that starts with the same content.
 */
async function resumeCopy(file: FollowedFile, mark: FileMark): Promise<boolean> {
  return isDistinctive(mark) && (await file.resume(mark))
}

function isDistinctive({ head = '0' }: FileMark): boolean {
  return Number.parseInt(head) >= minFingerprintBytes
}

function ignoreMissing(error: unknown): undefined {
  if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
  throw error
}
