/**
 * The disk space that the drain may use. The reserve exists so that a full disk can be emptied, so the drain leaves it
 * alone even while it is released. The only exception is a copy that frees the space of deleted batches on a full disk.
 */
import type { Offset } from '../../lib/common/ids.ts'
import type { FreeSpace, Space } from '../disk/disk-reserve.ts'
import { entryBytes } from '../journal/entry.ts'
import type { IndexPage } from '../index/index-page.ts'
import type { PageStore } from '../index/page-store.ts'
import type { LogState } from '../log/log-state.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { StorageError } from '../types.ts'
import type { CopyPlan } from './copy-plan.ts'

/** The space that the drain always leaves for the journal and the index, because only a checkpoint frees space. */
const margin: Space = { bytes: 4 << 20, inodes: 8 }
/** The space that a file and its folder may take in addition to the batches. */
const fileOverheadBytes = 8 << 10

/** The copies that may use the reserve: none, the rewrites of stale files, or also the copies from the journal. */
export type ReserveUse = 'none' | 'rewrites' | 'all'

/** The free space for one step of the drain. */
export class SpaceBudget {
  readonly #free: FreeSpace
  readonly #reserveUse: ReserveUse
  readonly #taken = { bytes: 0, inodes: 0 }

  constructor(free: FreeSpace, reserveUse: ReserveUse) {
    this.#free = free
    this.#reserveUse = reserveUse
  }

  /** The space that is left for copies from the journal. */
  get forJournal(): Space {
    return this.#left(this.#reserveUse === 'all')
  }

  /** Takes the space for a copy, or returns the reason why the copy does not fit. */
  take({ bytes, target, replaced, state }: CopyPlan): StorageError | undefined {
    const isRewrite = this.#reserveUse !== 'none' && replaced.some(({ isStale }) => isStale)
    const left = isRewrite ? this.#left(true) : this.forJournal
    const inodes = target === undefined ? inodesOfNewFile(state) : 0
    if (bytes + fileOverheadBytes > left.bytes)
      return new StorageError('full', `copying ${bytes} bytes: no space left on the device`)
    if (inodes > Math.max(0, left.inodes))
      return new StorageError('full', 'creating a segment file: no inodes left on the device')
    this.#taken.bytes += bytes + fileOverheadBytes
    this.#taken.inodes += inodes
    return undefined
  }

  #left(usesReserve: boolean): Space {
    const { bytes, inodes } = usesReserve ? this.#free.total : this.#free.aboveReserve
    return { bytes: bytes - margin.bytes - this.#taken.bytes, inodes: inodes - margin.inodes - this.#taken.inodes }
  }
}

/**
 * Decides which copies free space on a full disk. Draining does if a notable part of the journal is unused, and if
 * every log can get a file, because a single log without one keeps the journal from being deleted.
 */
export async function reserveUseOnFullDisk(
  logs: Iterable<StoredLog>,
  pages: PageStore,
  { journalBytes, freeInodes }: { readonly journalBytes: number; readonly freeInodes: number },
): Promise<ReserveUse> {
  let [liveBytes, inodes] = [0, 0]
  for (const { state } of [...logs].filter((log) => !log.isDeleted)) {
    const bytes = await bytesInJournal(state, pages)
    liveBytes += bytes
    if (bytes > 0 && state.files.list.at(-1)?.writer !== 'drain') inodes += inodesOfNewFile(state)
  }
  return liveBytes <= (15 / 16) * journalBytes && inodes <= Math.max(0, freeInodes - margin.inodes) ? 'all' : 'rewrites'
}

async function bytesInJournal(state: LogState, pages: PageStore): Promise<number> {
  let bytes = 0
  const count = (page: IndexPage, from: Offset): boolean => {
    for (let i = page.find(from); i < page.count; i++)
      if ((page.positions[i] as number) >= 0) bytes += entryBytes(page.sizes[i] as number)
    return true
  }
  await pages.walk(state, state.startOffset, count, ({ oldestPosition }) => oldestPosition < Infinity)
  return bytes
}

/** The first file of a log also needs a folder. */
function inodesOfNewFile({ files }: LogState): number {
  return files.list.length > 0 ? 1 : 2
}
