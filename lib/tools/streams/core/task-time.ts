/**
 * Tracks a task's stream time, which expires state. It is always the time of a record, and never decreases.
 *
 * A task has several sources of time: its source topics, and each upstream task that writes to one of its repartition
 * topics and sends its time as a marker. Stream time is their minimum, because one source may still be replaying last
 * year's data while another is caught up.
 *
 * A quiet source would hold that minimum back forever. It therefore takes over a time that another source has reached,
 * but only after it has stayed quiet for the idle timeout since then. When a backlog arrives in all partitions, the
 * partition that happens to be read first cannot make the others late.
 */
import { totalDelay } from './delays.ts'
import { timeOf, timeText } from './time.ts'
import type { Input, Plan } from './types.ts'

/** The default idle timeout. Without an idle timeout, it still applies to partitions that have never had a record. */
export const defaultIdleMs = 5000

/** One source of time. */
interface TimeSource {
  /** How far upstream steps delay this source's time. Sources can be compared only after adding it. */
  readonly delayMs: number
  /** The highest event time of a source topic's own records. */
  highest: number
  /** The time that the source has reached or taken over. */
  time: number
  /** How long the source has been caught up without a record. */
  quietMs: number
  /** The time that the source takes over if it stays quiet, and its `quietMs` when another source had that time. */
  pending: { readonly time: number; readonly quietMs: number } | undefined
}

/** The stream time of one task. */
export class TaskTime {
  readonly #idleAfterMs: number | undefined
  /** The source topics that advance time. Tables do so only if the task has no other input. */
  readonly #topics = new Map<string, TimeSource>()
  readonly #writers = new Map<string, readonly TimeSource[]>()
  readonly #sources: readonly TimeSource[]
  #now = -Infinity

  /** `committed` maps topics to the strings that `toText` returned. */
  constructor({ isStrict, idleAfterMs }: Plan, inputs: readonly Input[], committed: ReadonlyMap<string, string>) {
    this.#idleAfterMs = idleAfterMs
    const hasOnlyTables = inputs.every(({ kind }) => kind === 'table')
    // As in Kafka Streams, the source topics of a task share one time, except in strict mode.
    const shared = newSource(0)
    for (const { kind, topic, writers: length, step } of inputs)
      if (length > 0)
        this.#writers.set(
          topic,
          Array.from({ length }, () => newSource(totalDelay(step))),
        )
      else if (kind === 'stream' || hasOnlyTables) this.#topics.set(topic, isStrict ? newSource(0) : shared)
    this.#sources = [...new Set(this.#topics.values()), ...[...this.#writers.values()].flat()]
    this.#restore(committed)
  }

  /** The stream time, or -Infinity until every source has a time. */
  get now(): number {
    return this.#now
  }

  /** The highest event time of the records in source topics. */
  get highest(): number {
    let time = -Infinity
    for (const { highest } of this.#topics.values()) if (highest > time) time = highest
    return time
  }

  /** How long all sources have been quiet. */
  get quietMs(): number {
    return this.#sources.reduce((lowest, { quietMs }) => Math.min(lowest, quietMs), Infinity)
  }

  /** Applies the event time of a record in a source topic, and returns the highest event time of that source. */
  applyRecord(topic: string, time: number): number {
    const source = this.#topics.get(topic)
    if (source === undefined) return Math.max(time, this.highest)
    source.quietMs = 0
    source.pending = undefined
    if (time > source.highest) {
      source.highest = time
      this.#raise(source, time)
    }
    return source.highest
  }

  /**
   * Applies a marker, which holds an upstream task's partition and time. A quiet task adds how long it has been quiet,
   * and the highest time that it may take over.
   */
  applyMarker(topic: string, marker: string): void {
    const [writer = '', text = '', quietMs = 0, limit = '+'] = marker.split(' ')
    // An earlier version of the program may have had more upstream tasks.
    const source = this.#writers.get(topic)?.[Number(writer)]
    if (source === undefined) return
    const time = timeOf(text)
    if (Number.isFinite(time)) this.#raise(source, time)
    this.#setQuiet(source, Number(quietMs), timeOf(limit))
  }

  /** See `Task.quiet`. */
  applyQuiet(quietMsOf: (topic: string) => number | undefined): void {
    const quiet = new Map<TimeSource, number>()
    for (const [topic, source] of this.#topics)
      quiet.set(source, Math.min(quiet.get(source) ?? Infinity, quietMsOf(topic) ?? source.quietMs))
    for (const [source, quietMs] of quiet)
      if (this.#idleAfterMs !== undefined || source.highest === -Infinity) this.#setQuiet(source, Math.floor(quietMs))
  }

  #setQuiet(source: TimeSource, quietMs: number, limit = Infinity): void {
    if (quietMs < source.quietMs) source.pending = undefined
    source.quietMs = quietMs
    if (quietMs <= 0) return
    const { pending } = source
    if (pending !== undefined) {
      const idleAfterMs = this.#idleAfterMs ?? defaultIdleMs
      if (quietMs - pending.quietMs < idleAfterMs) return
      // Overtaking the slowest busy source would not advance stream time, but could make this source's records late.
      const busy = this.#sources.filter((other) => other.quietMs < idleAfterMs)
      this.#raise(
        source,
        Math.min(pending.time, limit, ...busy.map(({ time, delayMs }) => time + delayMs - source.delayMs)),
      )
    }
    const leading = Math.max(...this.#sources.map(({ time, delayMs }) => time + delayMs)) - source.delayMs
    source.pending = leading > source.time ? { time: leading, quietMs } : undefined
  }

  #raise(source: TimeSource, time: number): void {
    if (time <= source.time) return
    source.time = time
    let lowest = time
    for (const other of this.#sources) if (other.time < lowest) lowest = other.time
    this.#now = lowest
  }

  /** Serializes the time for the metadata of a committed offset. The 4 KB limit is enough for 450 upstream tasks. */
  toText(topic: string): string {
    const source = this.#topics.get(topic)
    const own = source === undefined ? [this.highest] : [...new Set([source.time, source.highest])]
    return (this.#writers.get(topic)?.map(({ time }) => time) ?? own).map(timeText).join(' ')
  }

  #restore(committed: ReadonlyMap<string, string>): void {
    const restored = new Set<TimeSource>()
    for (const [topic, text] of committed) {
      if (text === '') continue
      const times = text.split(' ').map(timeOf)
      const own = this.#topics.get(topic)
      if (own !== undefined) own.highest = Math.max(own.highest, Math.min(...times))
      for (const [index, source] of (own === undefined ? (this.#writers.get(topic) ?? []) : [own]).entries()) {
        // Version 0.6 stored Infinity for an upstream task without records.
        const time = times[index] ?? Infinity
        if (time === Infinity) continue
        this.#raise(source, time)
        restored.add(source)
      }
    }
    // New sources, such as added partitions, start at the time already reached, so that closed windows stay closed.
    const reached = Math.min(...Array.from(restored, ({ time }) => time))
    if (restored.size > 0) for (const source of this.#sources) this.#raise(source, reached)
  }
}

function newSource(delayMs: number): TimeSource {
  return { delayMs, highest: -Infinity, time: -Infinity, quietMs: 0, pending: undefined }
}

/** Whether an input takes its time from the program that writes it. */
export function followsUpstream({ kind, writers }: Input): boolean {
  return kind !== 'repartition' && writers > 0
}
