/**
 * The events that a node has. They are derived from the committed log only when a client asks for them, when much of
 * the log is waiting, or before a snapshot, so that neither a start nor a failover pays for them.
 *
 * They are saved before each snapshot, because the log of the older events is then deleted. After a restart, the events
 * after the snapshot are derived again. A node that receives a snapshot instead of entries has a gap in its history.
 */
import { type EventPage, type EventPages, isCorruption, StorageError } from '../../../storage/types.ts'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import type { Millis, Offset, Timestamp } from '../../common/ids.ts'
import type { MetadataEvent } from '../../common/metadata-events.ts'
import { mapSteps } from '../../common/steps.ts'
import type { Turns } from '../../io/turns.ts'
import { emptyImage, type MetadataImage } from '../metadata/image.ts'
import { replayInSteps } from '../metadata/replay.ts'
import { eventsOf, type LogEntry } from './derive.ts'
import { timestampOfAge, type TimeSpan } from '../../common/data-age.ts'

/** Events are deleted when they exceed either limit. */
export interface EventRetention {
  readonly ms: Millis
  readonly bytes: number
  /** The periods in which stored state has not aged. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
}

/** Dependencies of `EventHistory`. */
export interface EventHistoryDeps {
  readonly pages: EventPages
  readonly clock: Clock
  readonly turns: Turns
  readonly logger: Logger
  /** The committed metadata, and the entries that have led to it. */
  readonly log: { readonly image: MetadataImage; history(from: Offset): AsyncIterable<LogEntry> }
}

/** The events of the entries from an offset to `endOffset`. A gap is the only event of its range. */
export interface EventRange {
  readonly events: readonly MetadataEvent[]
  readonly endOffset: Offset
}

/** The events of consecutive entries, as lines of JSON. A full page leaves the memory once it is saved. */
interface Page {
  readonly from: Offset
  to: Offset
  readonly startsAt: Timestamp
  bytes: number
  lines: string[] | undefined
  stored: EventPage | undefined
}

const pageBytes = 64 << 10
/** Each page counts with this much more than its size, which bounds the number of pages. */
const overheadBytes = 4 << 10
/** A backlog of this size is worked off after a delay, so that a request never finds a much larger one. */
const [backlogBytes, backlogDelayMs]: readonly [number, Millis] = [256 << 10, 2000]
const work = 'deriving events'

/** The history of one replica of the metadata log. */
export class EventHistory {
  readonly #retention: EventRetention
  readonly #deps: EventHistoryDeps
  /** The metadata after the last entry whose events are in `#pages`. */
  #image: MetadataImage
  /** The end of the snapshot with which this process has started, until the older pages are listed. */
  #unlistedBelow: Offset | undefined
  #pages: Page[] = []
  /** The stored pages that the next write removes. */
  #obsolete: EventPage[] = []
  #backlogBytes = 0
  #timer: Timer | undefined
  #deriving: Promise<void> = Promise.resolve()
  #saving: Promise<void> = Promise.resolve()
  #isClosed = false

  /** `image` is the image of the stored snapshot. */
  constructor(retention: EventRetention, deps: EventHistoryDeps, image: MetadataImage) {
    this.#retention = retention
    this.#deps = deps
    this.#image = image
    this.#unlistedBelow = image.endOffset
  }

  /** Counts entries that the replica has replayed. */
  replayed(bytes: number): void {
    this.#backlogBytes += bytes
    if (this.#backlogBytes >= backlogBytes && !this.#isClosed)
      this.#timer ??= this.#deps.clock.after(backlogDelayMs, () => void this.#catchUp())
  }

  /** Continues after a snapshot that has replaced the log. */
  installed(image: MetadataImage): void {
    if (image.endOffset <= this.#image.endOffset) return
    this.#image = image
    // The events in memory cannot be derived again after a restart, because their entries are gone.
    if (this.#pages.length > 0) void this.save()
  }

  /** Saves the events of all committed entries. It never rejects, because a snapshot must not depend on it. */
  save(): Promise<void> {
    this.#saving = this.#saving.then(() => this.#catchUp()).then(() => this.#write())
    return this.#saving
  }

  /**
   * Yields consecutive ranges from `from` to the end of the committed log. It starts later if that omits only events
   * before `since`. Throws StorageError.
   */
  async *read(from: Offset, since: Timestamp = -1): AsyncGenerator<EventRange> {
    await this.#catchUp()
    const { endOffset } = this.#image
    // Pages grow while they are read, and may be deleted.
    const pages = this.#pages.filter((page) => page.to > from).map((page) => ({ ...page, lines: page.lines?.slice() }))
    const later = pages.findIndex(({ startsAt }) => startsAt < 0 || startsAt >= since)
    const first = Math.max(0, (later < 0 ? pages.length : later) - 1)
    let next = later === 0 ? from : Math.max(from, pages[first]?.from ?? 0)
    for (const page of pages.slice(first)) {
      const lines = page.lines ?? (await this.#storedLines(page))
      if (lines === undefined) continue
      if (next < page.from) yield gap(next, page.from)
      const events = await this.#deps.turns.complete(work, mapSteps(lines, parseEvent))
      yield { events: events.filter(({ offset }) => offset >= next && offset < page.to), endOffset: page.to }
      next = page.to
    }
    if (next < endOffset) yield gap(next, endOffset)
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #catchUp(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#backlogBytes = 0
    this.#deriving = this.#deriving.then(async () => {
      const { image } = this.#deps.log
      await this.#derive().catch((error: unknown) => this.#report(error, 'could not derive events from the metadata'))
      // This skips the entries that could not be read, and otherwise releases an image that is only a second copy.
      if (image.endOffset >= this.#image.endOffset) this.#image = image
    })
    return this.#deriving
  }

  async #derive(): Promise<void> {
    const { log, turns } = this.#deps
    await this.#list().catch((error: unknown) => this.#report(error, 'could not list the stored events'))
    for await (const entry of log.history(this.#image.endOffset)) {
      const [before, { offset, timestamp }] = [this.#image, entry]
      if (this.#isClosed || offset > before.endOffset) return
      if (offset < before.endOffset) continue
      const { image } = await turns.complete(work, replayInSteps(before, [entry]))
      const events = await turns.complete(work, eventsOf(entry, before, image))
      const toLine = (event: object): string => JSON.stringify({ offset, timestamp, ...event })
      const lines = await turns.complete(work, mapSteps(events, toLine))
      // A snapshot may have been installed in the meantime.
      if (this.#image !== before) continue
      this.#image = image
      this.#append(entry, lines)
    }
  }

  async #list(): Promise<void> {
    const end = this.#unlistedBelow
    if (end === undefined) return
    this.#unlistedBelow = undefined
    const stored = await this.#deps.pages.list()
    this.#obsolete = stored.filter(({ from }) => from >= end)
    this.#pages = stored.slice(0, stored.length - this.#obsolete.length).map((page, index) => {
      return { ...page, to: Math.min(page.to, stored[index + 1]?.from ?? end, end), lines: undefined, stored: page }
    })
    if (this.#pages.length > 0) return
    // Earlier releases saved no events. Entries before the snapshot can be replayed only if none of them is missing.
    for await (const { offset } of this.#deps.log.history(0)) {
      if (offset === 0 && end > 0 && this.#image.endOffset === end) this.#image = emptyImage
      break
    }
  }

  #append({ offset, timestamp }: LogEntry, lines: readonly string[]): void {
    let page = this.#pages.at(-1)
    if (page?.lines === undefined || page.to !== offset || page.bytes >= pageBytes) {
      page = { from: offset, to: offset, startsAt: timestamp, bytes: 0, lines: [], stored: undefined }
      this.#pages.push(page)
    }
    page.to = offset + 1
    for (const line of lines) {
      page.lines?.push(line)
      page.bytes += Buffer.byteLength(line) + 1
    }
    if (page.from === offset || page.bytes >= pageBytes) this.#expire(timestamp)
  }

  /** Deletes the oldest pages, but never the last one. It uses the time of the log, on which all nodes agree. */
  #expire(now: Timestamp): void {
    const keptFrom = timestampOfAge(now, this.#retention.ms, this.#retention.savedPeriods)
    let bytes = this.#pages.reduce((sum, page) => sum + page.bytes + overheadBytes, 0)
    for (let [oldest, next] = this.#pages; oldest !== undefined && next !== undefined; [oldest, next] = this.#pages) {
      if (bytes <= this.#retention.bytes && next.startsAt >= keptFrom) return
      this.#pages.shift()
      bytes -= oldest.bytes + overheadBytes
      if (oldest.stored !== undefined) this.#obsolete.push(oldest.stored)
    }
  }

  async #write(): Promise<void> {
    const changed = this.#pages.filter(({ lines, to, stored }) => lines !== undefined && to !== stored?.to)
    const removed = [...this.#obsolete.splice(0), ...changed.flatMap(({ stored }) => stored ?? [])]
    if (this.#isClosed || changed.length + removed.length === 0) return
    const added = changed.map((page) => {
      const { from, to, startsAt, bytes, lines = [] } = page
      page.stored = { from, to, startsAt, bytes }
      return { page: page.stored, content: lines.join('\n') }
    })
    try {
      await this.#deps.pages.replace(removed, added)
      for (const page of this.#pages.slice(0, -1)) if (page.to === page.stored?.to) page.lines = undefined
    } catch (error) {
      this.#report(error, 'could not save the events')
    }
  }

  /** Returns undefined if the page is corrupt, or has just been deleted. */
  async #storedLines({ stored }: Page): Promise<readonly string[] | undefined> {
    try {
      const content = stored && (await this.#deps.pages.read(stored))
      return content === '' ? [] : content?.split('\n')
    } catch (error) {
      if (!isCorruption(error)) throw error
      this.#report(error, 'skipping corrupt events, which clients read from another node')
      return undefined
    }
  }

  #report(error: unknown, message: string): void {
    if (!this.#isClosed) this.#deps.logger[error instanceof StorageError ? 'warn' : 'error']({ err: error }, message)
  }
}

function parseEvent(line: string): MetadataEvent {
  return JSON.parse(line) as MetadataEvent
}

/** Returns a range whose events are missing. */
export function gap(offset: Offset, endOffset: Offset): EventRange {
  return { events: [{ offset, timestamp: -1, kind: 'gap', endOffset }], endOffset }
}
