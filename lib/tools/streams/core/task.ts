/** Runs the steps of one sub-topology for one partition. */
import { unreachable } from '../../../common/assert.ts'
import { aggregateStep, statefulStep } from './aggregate.ts'
import { ownDelay, resultHorizon } from './delays.ts'
import { deadLetter, RecordError, SkipError } from './failures.ts'
import { noteTypedFields } from './forwarded-types.ts'
import type { Step } from './graph.ts'
import { type DecodedRecord, InputQueue } from './input-queue.ts'
import { keyText } from '../../../common/key-text.ts'
import { JoinedTable } from './joined-table.ts'
import { joinStep, joinWithinStep } from './joins.ts'
import {
  type Context,
  type Operator,
  type OperatorHost,
  type Receive,
  rekeyStep,
  requiredKey,
  simpleStep,
  sinkStep,
  timeHeader,
} from './steps.ts'
import { readableJson } from './state-format.ts'
import { Outbox } from './outbox.ts'
import { everyStep } from './reminders.ts'
import { ReversibleState } from './reversible-state.ts'
import { RecordLimits } from './record-limits.ts'
import { followsUpstream, TaskTime } from './task-time.ts'
import { timeText } from './time.ts'
import type {
  Input,
  InputBatch,
  InputRecord,
  OutputRecord,
  Plan,
  StateStore,
  StateValue,
  Subtopology,
  Task,
  TaskOutput,
  TaskPosition,
} from './types.ts'
import { type Lateness, type Problem, type Warning, WarningLog } from './warnings.ts'
import { windowStep } from './windows.ts'
import { FutureTimes } from './future-times.ts'
import { storedRow } from './rows-ahead.ts'
import { afterEncoding } from '../../../values/headers.ts'

/** How far the records of a step lag the task's time. See delays.ts. */
interface Lag {
  readonly delayMs: number
  readonly horizonMs: number
}

/** The implementation of `Task`. */
export class SubtopologyTask implements Task, OperatorHost {
  readonly partition: number
  readonly state: ReversibleState
  readonly hasSeveralWriters: boolean
  readonly joinedTables = new Map<string, JoinedTable>()
  readonly #limits: RecordLimits
  /** The time without any input after which results are flushed. */
  readonly #flushAfterMs: number
  readonly #errorTopic: string | undefined
  readonly #queues: readonly InputQueue[]
  readonly #time: TaskTime
  readonly #receivers = new Map<Step, Receive>()
  /** Operators whose state expires, each with the delay by which its time lags the task's time. */
  readonly #expiring: { readonly operator: Omit<Operator, 'receive'>; readonly delayMs: number }[] = []
  /** The repartition topics to which this task writes time markers. */
  readonly #markers: (Lag & { topic: string; partitions: number; last: string })[] = []
  /** The lag of the task's output, if it publishes its time. */
  #outputLag: Lag | undefined
  readonly #future: FutureTimes
  /** Whether the time of a record affects other records. */
  readonly #sharesTime: boolean
  #records = new Outbox()
  #late = 0
  #unmatched = 0
  #failed = 0
  /** The time to which all operators have been advanced. */
  #closedTo = -Infinity
  /** The time of a flush that has yielded. It must be completed before anything else changes the state. */
  #flushingTo: number | undefined
  /** How long the input had been quiet when the task last had nothing left to do. */
  #quietMs = 0
  readonly #warnings = new WarningLog()
  /** The warnings about the current record, which are discarded if it fails. */
  readonly #newWarnings: Warning[] = []

  /** `committed` holds the last committed position of each input that has one, as returned by `take`. */
  constructor(plan: Plan, part: Subtopology, partition: number, state: StateStore, committed: readonly TaskPosition[]) {
    this.partition = partition
    this.#limits = new RecordLimits(plan.maxRecordBytes, part.stores)
    this.state = new ReversibleState(state, this.#limits.checkEntry)
    this.hasSeveralWriters =
      part.inputs.some(({ writers }) => writers > 1) || plan.parts.some(({ inputs }) => inputs.some(followsUpstream))
    this.#future = new FutureTimes(plan)
    this.#errorTopic = plan.errorTopic
    this.#flushAfterMs = plan.isStrict ? Infinity : (plan.idleAfterMs ?? Infinity)
    this.#time = new TaskTime(plan, part.inputs, new Map(committed.map(({ topic, metadata }) => [topic, metadata])))
    // When timestamps are equal, table rows are processed before stream records.
    const inputs = [...part.inputs].sort((a, b) => Number(b.kind === 'table') - Number(a.kind === 'table'))
    this.#queues = inputs.map(
      (input) => new InputQueue(input, committed.find(({ topic }) => topic === input.topic)?.nextOffset),
    )
    for (const {
      input: { step },
      position = 0,
    } of this.#queues) {
      const store = part.stores.find(({ name, isJoined }) => isJoined && name === step.name)
      if (step.kind === 'table' && store !== undefined)
        this.joinedTables.set(step.name, new JoinedTable(step, store, part, this, position))
    }
    this.#connect(plan, part)
    this.#sharesTime = this.#expiring.length + this.#markers.length > 0 || this.#outputLag !== undefined
  }

  /** Creates the operators in reverse order, so that each operator's downstream receivers already exist. */
  #connect(plan: Plan, part: Subtopology): void {
    const delays = new Map<Step, number>()
    for (const step of part.graph) delays.set(step, delayBefore(step, delays) + ownDelay(step))
    const receivers = new Map<Step, Receive[]>()
    const finals = new Map<Step, Receive[]>()
    for (const step of [...part.graph].reverse()) {
      const delayMs = delayBefore(step, delays)
      const next = toAll(receivers.get(step))
      const operator = this.#operator(plan, step, delayMs, next, finals.has(step) ? toAll(finals.get(step)) : undefined)
      step.from.forEach((from, index) => {
        const targets = step.kind === 'final' ? finals : receivers
        targets.set(from, [operator.receive[index] as Receive, ...(targets.get(from) ?? [])])
      })
      if (operator.advance !== undefined) this.#expiring.unshift({ operator, delayMs })
    }
    // Row versions expire last, because the results of the other operators may still be joined with them.
    const delayMs = Math.max(0, ...delays.values())
    for (const operator of this.joinedTables.values()) this.#expiring.push({ operator, delayMs })
    for (const { step } of part.inputs) this.#receivers.set(step, toAll(receivers.get(step)))
  }

  #operator(plan: Plan, step: Step, delayMs: number, next: Receive, final: Receive | undefined): Operator {
    switch (step.kind) {
      case 'stream':
      case 'table':
        return { receive: [] }
      case 'filter':
      case 'map':
      case 'flatMap':
      case 'process':
      case 'merge':
      case 'updates':
      case 'final':
        return simpleStep(step, next)
      case 'keyBy': {
        const { topic, partitions } = findRepartitionTopic(plan, step)
        this.#markers.push({ topic, partitions, delayMs, horizonMs: resultHorizon(step), last: '' })
        return rekeyStep(step, topic, delayMs, this)
      }
      case 'join':
        return joinStep(step, next, this)
      case 'joinWithin':
        return joinWithinStep(step, delayMs, next, this)
      case 'every':
        return everyStep(step, delayMs, next, this)
      case 'aggregate':
        return aggregateStep(step, next, this)
      case 'stateful':
        return statefulStep(step, next, this)
      case 'window':
        return windowStep(step, delayMs, next, final, this)
      case 'to':
        if (plan.publishesTime === true)
          this.#outputLag = {
            delayMs: Math.max(delayMs, this.#outputLag?.delayMs ?? 0),
            horizonMs: Math.max(resultHorizon(step), this.#outputLag?.horizonMs ?? 0),
          }
        return sinkStep(step, this)
      default:
        return unreachable(step)
    }
  }

  add(batch: InputBatch): void {
    this.#future.receivedAt = batch.receivedAt ?? this.#future.receivedAt
    this.#queue(batch.topic).add(batch)
  }

  follow(topic: string, offset: number, marker: string): void {
    this.#queue(topic).addMarker(offset, marker)
  }

  waiting(topic: string): number {
    return this.#queue(topic).length
  }

  #queue(topic: string): InputQueue {
    const queue = this.#queues.find(({ input }) => input.topic === topic)
    if (queue === undefined) throw new TypeError(`This task does not read "${topic}".`)
    return queue
  }

  skip(topic: string, offset: number): void {
    this.#queue(topic).skipped.add(offset)
  }

  quiet(quietMsOf: (topic: string) => number | undefined): void {
    this.#time.applyQuiet((topic) => (this.#queue(topic).head === undefined ? quietMsOf(topic) : 0))
  }

  process(): boolean {
    if (!this.#flush() || !this.#closeTo(this.time)) return false
    for (let queue = this.#oldest(); queue?.head !== undefined; queue = this.#oldest()) {
      if (!this.#processHead(queue, queue.head)) return false
      queue.shift()
    }
    for (const queue of this.#queues) {
      const marker = queue.takeMarker()
      if (marker !== undefined) this.#time.applyMarker(queue.input.topic, marker)
    }
    if (!this.#closeTo(this.time)) return false
    const { quietMs } = this.#time
    const isCaughtUp = this.#isCaughtUp
    if (isCaughtUp && quietMs !== this.#quietMs && quietMs >= this.#flushAfterMs && this.time > -Infinity)
      this.#flushingTo = this.time + quietMs - this.#flushAfterMs
    if (isCaughtUp || quietMs < this.#quietMs) this.#quietMs = quietMs
    return this.#flush()
  }

  get #isCaughtUp(): boolean {
    return this.#queues.every(({ head, isAtEnd }) => isAtEnd && head === undefined)
  }

  /** Returns false if it must be called again for the same record. */
  #processHead({ input, skipped }: InputQueue, head: DecodedRecord): boolean {
    const { step, topic, kind } = input
    const { record, time, value, header } = head
    if (head.isIgnored) {
      if (header !== undefined) this.#time.applyMarker(topic, header)
      return this.#closeTo(this.time)
    }
    const isSkipped = skipped.size > 0 && skipped.has(record.offset)
    const skipsFuture = step.kind === 'stream' && step.skipsFutureTimes === true
    const tooFarAhead = kind === 'stream' && (this.#sharesTime || skipsFuture) ? this.#future.errorFor(time) : undefined
    const error = head.error ?? tooFarAhead
    let seen = time
    if (kind === 'repartition') seen = Number(header ?? time)
    else if (error === undefined && !isSkipped && input.writers === 0) {
      seen = this.#time.applyRecord(topic, time)
      if (kind === 'stream') this.#quietMs = 0
      if (!this.#closeTo(this.time)) return false
    }
    const about: Context = {
      key: record.key && keyText(record.key),
      time,
      seen,
      topic,
      partition: this.partition,
      offset: record.offset,
      headers: record.headers.length === 0 ? noHeaders : userHeaders(record),
      window: undefined,
    }
    const before = step.kind === 'table' ? this.#storeRow(step.name, about, storedRow(input, record)) : undefined
    if (isSkipped) this.#countFailure(skippedRecord, about)
    else if (tooFarAhead !== undefined && skipsFuture) this.#countFailure(this.#future.problem, about)
    else if (error !== undefined) this.#handleFailure(record.value, about, error)
    else
      this.attempt(record.value, about, () => {
        if (step.kind === 'table') requiredKey(about)
        if (about.headers.length > 0) noteTypedFields(about.headers, value)
        this.#receivers.get(step)?.(value, decodedContext(input, about), before)
      })
    return true
  }

  /**
   * Returns the input with the oldest record, or undefined if there is none or an input may still deliver an older one.
   */
  #oldest(): InputQueue | undefined {
    let oldest: InputQueue | undefined
    for (const queue of this.#queues) {
      if (queue.head === undefined && !queue.isAtEnd) return undefined
      if (queue.head !== undefined && queue.head.order < (oldest?.head?.order ?? Infinity)) oldest = queue
    }
    return oldest
  }

  #closeTo(time: number): boolean {
    if (time <= this.#closedTo) return true
    for (const { operator, delayMs } of this.#expiring) if (operator.advance?.(time - delayMs) === false) return false
    this.#closedTo = time
    return true
  }

  #flush(): boolean {
    const time = this.#flushingTo
    if (time === undefined) return true
    for (const { operator, delayMs } of this.#expiring) if (operator.flush?.(time - delayMs) === false) return false
    this.#flushingTo = undefined
    return true
  }

  /**
   * Stores a table row and returns the previous one. Undecodable rows are stored too, so the state mirrors the topic.
   */
  #storeRow(table: string, about: Context, row: Buffer | null): StateValue | undefined {
    const { key } = about
    if (key === null) return undefined
    const before = this.state.get(table, 0, key)
    if (row === null) this.state.delete(table, 0, key)
    else this.state.put(table, 0, key, row)
    this.joinedTables.get(table)?.update(key, before, row, about)
    return before
  }

  get sentBytes(): number {
    return this.#records.sizeBytes
  }

  get time(): number {
    return this.#time.now
  }

  get highestTime(): number {
    return this.#time.highest
  }

  take(): TaskOutput {
    this.#sendTimeMarkers()
    for (const { operator } of this.#expiring) operator.save?.()
    this.#keepWarnings()
    const counts = { late: this.#late, unmatched: this.#unmatched, failed: this.#failed }
    const outputTime = this.#outputLag && this.#markerText(this.#outputLag)
    const output = {
      records: this.#records,
      outputTime,
      positions: this.#positions(),
      warnings: this.#warnings.take(),
      ...counts,
    }
    this.#records = new Outbox()
    this.#late = 0
    this.#unmatched = 0
    this.#failed = 0
    return output
  }

  /** Writes a time marker to every partition of each repartition topic if the task's time has changed. */
  #sendTimeMarkers(): void {
    for (const marker of this.#markers) {
      const text = this.#markerText(marker)
      if (text === undefined || text === marker.last) continue
      marker.last = text
      const headers = [[timeHeader, `${this.partition} ${text}`]] as const
      const timestamp = Math.max(0, this.time - marker.delayMs)
      for (let partition = 0; partition < marker.partitions; partition++)
        this.send({ topic: marker.topic, partition, key: null, value: null, timestamp, headers })
    }
  }

  #markerText({ delayMs, horizonMs }: Lag): string | undefined {
    const now = this.time
    // An empty partition sends a marker too, which commits its offset and makes it appear in the program's status.
    if (now === -Infinity && !this.#isCaughtUp) return undefined
    // A quiet task may still hold results, so downstream time must not pass the time up to which it has emitted them.
    const flushedMs = Math.max(0, this.#quietMs - this.#flushAfterMs)
    const mayHoldResults = horizonMs > 0 && now > -Infinity && flushedMs < horizonMs + delayMs
    const limit = mayHoldResults ? now + flushedMs - delayMs : Infinity
    return timeText(now - delayMs) + (this.#quietMs > 0 ? ` ${this.#quietMs} ${timeText(limit)}` : '')
  }

  #positions(): TaskPosition[] {
    return this.#queues.flatMap(({ input: { topic }, position }) => {
      const metadata = this.#time.toText(topic)
      return position === undefined ? [] : { topic, partition: this.partition, nextOffset: position, metadata }
    })
  }

  // Operators hold references to these functions, so they are bound properties and not methods.

  readonly send = (record: OutputRecord): void => {
    const tooFarAhead = this.#sharesTime ? undefined : this.#future.errorFor(record.timestamp, record.topic)
    if (tooFarAhead !== undefined) throw tooFarAhead
    this.#limits.checkRecord(record)
    this.#records.push(record)
  }

  readonly warn = ({ summary, remedy }: Problem, { topic, partition, offset }: Context, behindMs = 0): void => {
    this.#newWarnings.push({ summary, remedy, first: { topic, partition, offset }, count: 1, behindMs })
  }

  readonly late = (value: unknown, about: Context, lateness: Lateness, behindMs: number): void => {
    const [{ key, time, headers }, { topic }] = [about, lateness]
    this.#late++
    this.warn(lateness, about, behindMs)
    if (topic === undefined) return
    this.send({ topic, partition: undefined, key, value: Buffer.from(readableJson(value)), timestamp: time, headers })
  }

  readonly unmatched = (): void => void this.#unmatched++

  readonly attempt = (value: StateValue | null, about: Context, work: () => void): void => {
    const [sent, late, unmatched] = [this.#records.sizeBytes, this.#late, this.#unmatched]
    this.#keepWarnings()
    this.state.begin()
    try {
      work()
      this.state.end()
    } catch (error) {
      this.state.undo()
      this.#records.truncate(sent)
      this.#newWarnings.length = 0
      this.#late = late
      this.#unmatched = unmatched
      this.#handleFailure(value, about, error)
    }
  }

  #handleFailure(value: StateValue | null, about: Context, cause: unknown): void {
    if (cause instanceof SkipError) return this.#countFailure(cause.problem, about)
    if (this.#errorTopic === undefined) throw new RecordError(about, cause)
    try {
      const time = this.#future.errorFor(about.time) === undefined ? about.time : Math.floor(this.#future.receivedAt)
      this.send(deadLetter(this.#errorTopic, { ...about, time }, value, cause))
    } catch (error) {
      throw new RecordError(about, error)
    }
    const remedy = `The dead letters in topic "${this.#errorTopic}" have the errors in their headers.`
    this.#countFailure({ summary: 'could not be processed', remedy }, about)
  }

  #countFailure(problem: Problem, about: Context): void {
    this.#failed++
    this.warn(problem, about)
  }

  #keepWarnings(): void {
    if (this.#newWarnings.length > 0) this.#warnings.add(this.#newWarnings.splice(0))
  }
}

const skippedRecord: Problem = { summary: 'skipped', remedy: 'This was requested with "samsa stream skip".' }

const noHeaders: readonly [] = []

/**
 * A decoded value no longer has the schema that its header names. A dead letter has the bytes, and keeps the header.
 */
function decodedContext({ hasSchemas }: Input, about: Context): Context {
  return hasSchemas && about.headers.length > 0
    ? { ...about, headers: afterEncoding(about.headers, { value: true }) }
    : about
}

function userHeaders({ headers }: InputRecord): Context['headers'] {
  return headers.flatMap(({ key, value }) => (key === timeHeader ? [] : [[key, value] as const]))
}

/** Returns how far a step's time may lag the task's time. */
function delayBefore({ from }: Step, delays: ReadonlyMap<Step, number>): number {
  return Math.max(0, ...from.map((upstream) => delays.get(upstream) ?? 0))
}

function findRepartitionTopic(plan: Plan, step: Step): { readonly topic: string; readonly partitions: number } {
  for (const { inputs, partitions } of plan.parts)
    for (const input of inputs) if (input.step === step) return { topic: input.topic, partitions }
  throw new TypeError(`No step uses the output of keyBy("${step.name}").`)
}

function toAll(receivers: readonly Receive[] = []): Receive {
  const [only, ...others] = receivers
  if (only === undefined) return () => undefined
  if (others.length === 0) return only
  return (value, about, before) => {
    for (const receive of receivers) receive(value, about, before)
  }
}
