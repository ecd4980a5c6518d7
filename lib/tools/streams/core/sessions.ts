/**
 * Aggregations in session windows. Bucket 0 holds each key's sessions. Every other bucket lists the keys that have a
 * session due to close at that time, unless the session has been extended since.
 */
import { sessionStepMs } from './delays.ts'
import type { StepOf, WindowBounds } from './graph.ts'
import { parseState, readableJson, serializeState } from './state-format.ts'
import type { StepTime } from './step-time.ts'
import { closeInBatches, contextAt, type Operator, type OperatorHost, type Receive, requiredKey } from './steps.ts'
import { lastBucket, type StateEntry } from './types.ts'
import { afterGrace, afterIdleResult } from './warnings.ts'

/** A session. It ends one gap after its last record. */
interface Session extends WindowBounds {
  readonly sum: unknown
  /** Set if the final result was emitted while the input was quiet. Later records then start a new session. */
  readonly isEmitted?: true
}

/** Returns whether two sessions must be merged. As in Kafka Streams, that includes sessions that only touch. */
export function touch(a: WindowBounds, b: WindowBounds): boolean {
  return a.start <= b.end && b.start <= a.end
}

/** Creates the operator. See `windowStep`. */
export function sessionStep(
  step: StepOf<'window'>,
  gapMs: number,
  time: StepTime,
  next: Receive,
  final: Receive | undefined,
  host: OperatorHost,
): Operator {
  const { name, graceMs, lateTopic, aggregation } = step
  const [tooLate, missedResult] = [afterGrace(name, graceMs, lateTopic), afterIdleResult(name, lateTopic)]
  const sessions = new SessionStore(step, final, host)
  const receive: Receive = (value, about) => {
    const key = requiredKey(about)
    time.reach(about)
    const now = time.seenBy(about)
    const window = { start: about.time, end: about.time + gapMs }
    const stored = sessions.get(key)
    const open = stored.filter((session) => session.end + graceMs >= now && touch(session, window))
    const touched = open.filter(({ isEmitted }) => isEmitted !== true)
    if (touched.length === 0) {
      if (open.some(({ start, end }) => start <= window.start && window.end <= end))
        return host.late(value, about, missedResult, 0)
      if (window.end + graceMs < now) return host.late(value, about, tooLate, now - about.time)
    }
    const sums = touched.sort((a, b) => a.start - b.start).map(({ sum }) => sum)
    const merged = sums.length === 0 ? undefined : sums.reduce((a, b) => aggregation.merge?.(a, b))
    const before = sums.length === 0 ? undefined : serializeState(merged)
    aggregation.onInput?.(about)
    const sum = aggregation.add(before === undefined ? aggregation.start() : merged, value)
    const bounds = {
      start: Math.min(window.start, ...touched.map(({ start }) => start)),
      end: Math.max(window.end, ...touched.map(({ end }) => end)),
    }
    sessions.set(key, [...stored.filter((session) => !touched.includes(session)), { sum, ...bounds }])
    if (before === undefined) sessions.schedule(key, bounds)
    next(sum, { ...about, window: bounds }, before)
  }
  const advance = (taskTime: number): boolean => {
    time.advance(taskTime)
    return sessions.close(time.now())
  }
  return { receive: [receive], advance, flush: sessions.flush, save: time.save }
}

/** Stores sessions, and emits them when they are due. */
class SessionStore {
  readonly #name: string
  readonly #graceMs: number
  readonly #final: Receive | undefined
  readonly #host: OperatorHost
  #closedTo = 0
  #flushedTo = 0

  constructor({ name, graceMs }: StepOf<'window'>, final: Receive | undefined, host: OperatorHost) {
    this.#name = name
    this.#graceMs = graceMs
    this.#final = final
    this.#host = host
  }

  get(key: string): readonly Session[] {
    const row = this.#host.state.get(this.#name, 0, key)
    return row === undefined ? [] : (parseState(row) as readonly Session[])
  }

  set(key: string, sessions: readonly Session[]): void {
    if (sessions.length === 0) this.#host.state.delete(this.#name, 0, key)
    else this.#host.state.put(this.#name, 0, key, serializeState(sessions))
  }

  /** Makes sure that the key is visited when this session is due. */
  schedule(key: string, session: WindowBounds): void {
    const closesAt = this.#closesAt(session)
    this.#host.state.put(this.#name, closesAt, key, '')
    this.#flushedTo = Math.min(this.#flushedTo, closesAt - sessionStepMs)
  }

  /** Deletes the sessions that are due, and emits those that `flush` has not emitted. */
  readonly close = closeInBatches(
    (time) => {
      const due = this.#due(this.#closedTo, time)
      if (due !== undefined) this.#closedTo = Math.max(this.#closedTo, wholeSeconds(time))
      return due
    },
    ({ bucket, key }) => {
      this.#host.state.delete(this.#name, bucket, key)
      this.#emitDue(key, this.#closedTo, () => [])
    },
  )

  /** Emits the sessions that are due, but keeps them. */
  readonly flush = closeInBatches(
    (time) => {
      const due = this.#final === undefined ? [] : this.#due(this.#flushedTo, time)
      if (due !== undefined) this.#flushedTo = wholeSeconds(time)
      return due
    },
    ({ key }) => this.#emitDue(key, this.#flushedTo, (session) => [{ ...session, isEmitted: true }]),
  )

  #due(after: number, time: number): readonly StateEntry[] | undefined {
    const to = wholeSeconds(time)
    return to <= after ? [] : this.#host.state.range(this.#name, after + 1, to + 1)
  }

  #emitDue(key: string, time: number, keep: (session: Session) => readonly Session[]): void {
    const stored = this.get(key)
    const open = stored.filter((session) => this.#closesAt(session) > time)
    const due = stored.filter((session) => !open.includes(session))
    if (due.length > 0) this.set(key, [...due.flatMap(keep), ...open])
    for (const session of open) this.schedule(key, session)
    const final = this.#final
    for (const { start, end, sum, isEmitted } of due) {
      if (final === undefined || isEmitted === true) continue
      const about = contextAt(this.#name, key, end - 1, { start, end })
      this.#host.attempt(readableJson(sum), about, () => final(sum, about))
    }
  }

  /** A record at the very end of a session still extends it, so the session closes only after that time. */
  #closesAt({ end }: WindowBounds): number {
    return Math.ceil((end + this.#graceMs + 1) / sessionStepMs) * sessionStepMs
  }
}

function wholeSeconds(time: number): number {
  return Math.floor(Math.min(Math.max(0, time), lastBucket - 1) / sessionStepMs) * sessionStepMs
}
