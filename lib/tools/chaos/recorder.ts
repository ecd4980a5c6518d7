/**
 * Writes the history and checks it at the same time. To keep it small, consecutive records of the same millisecond
 * become one event, and records that were read before become a digest.
 */
import { messageOf } from '../../common/errors.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import {
  type AckedEvent,
  type ChaosEvent,
  encodeEvent,
  type FailedEvent,
  finalReader,
  type ReadEvent,
  type SentEvent,
} from './core/events.ts'
import type { HistoryChecker } from './core/history-checker.ts'
import type { RecordName } from './core/record-value.ts'

/** The events that further records may extend. */
type Growing = SentEvent | AckedEvent | FailedEvent

/**
 * Once the history exceeds this size, repeated reads are checked but no longer written. The final reader's reads are
 * always written.
 */
const defaultFullBytes = 192 * 1024 * 1024

/** The precision with which send times are recorded. */
const sentMs: Millis = 500

/** The maximum number of expected errors in a history. Further errors are omitted. */
const maxTroubles = 5000

/** The recorder of one history. */
export class Recorder {
  readonly checker: HistoryChecker
  readonly #clock: Clock
  readonly #append: (line: string) => void
  readonly #startedAt: Millis
  readonly #fullBytes: number
  readonly #open = new Map<string, Growing>()
  #closed: Growing[] = []
  #bytes = 0
  #lines = 0
  #troubles = 0

  constructor(clock: Clock, append: (line: string) => void, checker: HistoryChecker, fullBytes = defaultFullBytes) {
    this.#fullBytes = fullBytes
    this.#clock = clock
    this.#append = append
    this.#startedAt = clock.monotonic()
    this.checker = checker
  }

  /** Milliseconds since the start of the run, with one decimal. */
  now(): Millis {
    return Math.round((this.#clock.monotonic() - this.#startedAt) * 10) / 10
  }

  /** Writes and checks an event. */
  add(event: ChaosEvent): void {
    const isRepetition = event.e === 'mark' || (event.e === 'same' && event.reader !== finalReader)
    if (this.#bytes < this.#fullBytes || !isRepetition) {
      const line = encodeEvent(event)
      this.#bytes += line.length + 1
      this.#lines++
      this.#append(line)
    }
    this.checker.add(event, this.#lines)
  }

  /** Records an error that is expected during faults. */
  trouble(who: string, error: unknown): void {
    if (this.#troubles++ >= maxTroubles) return
    const [text = ''] = messageOf(error).split('\n')
    this.add({ e: 'trouble', t: this.now(), who, error: text.slice(0, 300) })
  }

  /** A record was passed to its producer. */
  sent({ producer, partition, seq }: RecordName): void {
    this.#grow({ e: 'sent', t: Math.floor(this.now() / sentMs) * sentMs, producer, partition, seq, count: 1 })
  }

  /** A record was acknowledged. */
  acked({ producer, partition, seq }: RecordName, offset: Offset): void {
    this.#grow({ e: 'acked', t: Math.floor(this.now()), producer, partition, seq, count: 1, offset })
  }

  /** A record failed. */
  failed({ producer, partition, seq }: RecordName, error: string, certain: boolean): void {
    this.#grow({ e: 'failed', t: Math.floor(this.now()), producer, partition, seq, count: 1, error, certain })
  }

  /** A reader received records. */
  read(event: Omit<ReadEvent, 'e' | 't'>): void {
    const { partition, from, next, runs, reader, highWatermark } = event
    const digest = this.checker.digestOf(partition, from, next, runs)
    const t = Math.floor(this.now())
    if (digest === undefined) this.add({ e: 'read', t, ...event })
    else this.add({ e: 'same', t, reader, partition, from, next, highWatermark, digest })
  }

  /** Writes all events that can no longer grow. With `isEnd`, it writes all events. */
  flush(isEnd = false): void {
    const now = this.now()
    for (const [key, event] of this.#open) {
      if (!isEnd && event.e === 'sent' && now - event.t < sentMs) continue
      this.#open.delete(key)
      this.#closed.push(event)
    }
    const waiting = this.#closed.sort((a, b) => a.t - b.t)
    this.#closed = []
    for (const event of waiting) this.add(event)
  }

  #grow(event: Growing): void {
    const key = `${event.e} ${event.producer} ${event.partition}`
    const open = this.#open.get(key)
    if (open !== undefined && follows(open, event)) {
      this.#open.set(key, { ...open, count: open.count + 1 })
      return
    }
    if (open !== undefined) this.#closed.push(open)
    this.#open.set(key, event)
  }
}

function follows(open: Growing, next: Growing): boolean {
  if (open.t !== next.t || next.seq !== open.seq + open.count) return false
  if (open.e === 'acked' && next.e === 'acked')
    return open.offset < 0 ? next.offset < 0 : next.offset === open.offset + open.count
  if (open.e === 'failed' && next.e === 'failed') return open.error === next.error && open.certain === next.certain
  return true
}
