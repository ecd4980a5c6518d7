/** Runs the steps of one sub-topology for one partition. */
import { unreachable } from '../../../common/assert.ts'
import { aggregateStep } from './aggregate.ts'
import { deadLetter, RecordError } from './failures.ts'
import type { Step } from './graph.ts'
import { type DecodedRecord, InputQueue } from './input-queue.ts'
import { keyText } from './keys.ts'
import { joinDelay, joinStep, joinWithinStep } from './joins.ts'
import {
  type Context,
  type Operator,
  type Receive,
  rekeyStep,
  requiredKey,
  simpleStep,
  sinkStep,
  type OperatorHost,
  timeHeader,
} from './steps.ts'
import { readableJson } from './state-format.ts'
import { Outbox } from './outbox.ts'
import { everyStep } from './reminders.ts'
import { ReversibleState } from './reversible-state.ts'
import { RowsAhead } from './rows-ahead.ts'
import { noRecordYet, TaskTime, timeText } from './time.ts'
import type {
  Input,
  InputBatch,
  InputRecord,
  OutputRecord,
  Subtopology,
  Plan,
  StateStore,
  StateValue,
  Task,
  TaskOutput,
  TaskPosition,
} from './types.ts'
import { finalDelay, windowStep } from './windows.ts'

/** The implementation of `Task`. */
export class SubtopologyTask implements Task, OperatorHost {
  readonly partition: number
  readonly state: ReversibleState
  /** The look-ahead rows of the tables that streams are joined with, keyed by table name. */
  readonly rowsAhead: ReadonlyMap<string, RowsAhead>
  readonly #errorTopic: string | undefined
  readonly #queues: readonly InputQueue[]
  readonly #time: TaskTime
  /** The kind of input that advances stream time. Tables do so only if the task has no other input. */
  readonly #clockKind: Input['kind']
  readonly #receivers = new Map<Step, Receive>()
  /** Operators whose state expires, each with the delay by which its time lags the task's time. */
  readonly #expiring: { readonly advance: (time: number) => boolean; readonly delayMs: number }[] = []
  /** The repartition topics to which this task writes time markers. */
  readonly #markers: { topic: string; partitions: number; delayMs: number; last: string }[] = []
  #records = new Outbox()
  #late = 0
  #unmatched = 0
  #failed = 0
  /** The time to which all operators have been advanced. */
  #closedTo = -Infinity

  /** `committed` holds the last committed position of each input that has one, as returned by `take`. */
  constructor(plan: Plan, part: Subtopology, partition: number, state: StateStore, committed: readonly TaskPosition[]) {
    this.partition = partition
    this.state = new ReversibleState(state)
    const joined = part.stores.filter(({ isJoined }) => isJoined)
    this.rowsAhead = new Map(joined.map((store) => [store.name, new RowsAhead(this.state, store)]))
    this.#errorTopic = plan.errorTopic
    this.#time = new TaskTime(part.inputs)
    this.#clockKind = part.inputs.every(({ kind }) => kind === 'table') ? 'table' : 'stream'
    // When timestamps are equal, table rows are processed before stream records.
    const inputs = [...part.inputs].sort((a, b) => Number(b.kind === 'table') - Number(a.kind === 'table'))
    this.#queues = inputs.map((input) => {
      const last = committed.find(({ topic }) => topic === input.topic)
      if (last !== undefined) this.#time.restore(input.topic, last.metadata)
      return new InputQueue(input, last?.nextOffset)
    })
    this.#connect(plan, part)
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
      const operator = this.#operator(plan, step, delayMs, next, toAll(finals.get(step)))
      step.from.forEach((from, index) => {
        const targets = step.kind === 'final' ? finals : receivers
        targets.set(from, [operator.receive[index] as Receive, ...(targets.get(from) ?? [])])
      })
      if (operator.advance !== undefined) this.#expiring.unshift({ advance: operator.advance, delayMs })
    }
    for (const { step } of part.inputs) this.#receivers.set(step, toAll(receivers.get(step)))
  }

  #operator(plan: Plan, step: Step, delayMs: number, next: Receive, final: Receive): Operator {
    switch (step.kind) {
      case 'stream':
      case 'table':
        return { receive: [] }
      case 'filter':
      case 'map':
      case 'flatMap':
      case 'merge':
      case 'updates':
      case 'final':
        return simpleStep(step, next)
      case 'keyBy': {
        const { topic, partitions } = findRepartitionTopic(plan, step)
        this.#markers.push({ topic, partitions, delayMs, last: '' })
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
      case 'window':
        return windowStep(step, delayMs, next, final, this)
      case 'to':
        return sinkStep(step, this)
      default:
        return unreachable(step)
    }
  }

  add(batch: InputBatch): void {
    this.#queue(batch.topic).add(batch)
  }

  waiting(topic: string): number {
    return this.#queue(topic).length
  }

  #queue(topic: string): InputQueue {
    const queue = this.#queues.find(({ input }) => input.topic === topic)
    if (queue === undefined) throw new TypeError(`This task does not read "${topic}".`)
    return queue
  }

  process(): boolean {
    if (!this.#closeTo(this.time)) return false
    for (let queue = this.#oldest(); queue !== undefined; queue = this.#oldest()) {
      const { input, head } = queue
      if (head === undefined) break
      const isMarker = head.record.value === null && head.header !== undefined
      if (isMarker) this.#time.applyMarker(input.topic, head.header)
      else if (input.kind === this.#clockKind && head.error === undefined) this.#time.advance(head.time)
      if ((isMarker || input.kind === this.#clockKind) && !this.#closeTo(this.time)) return false
      if (!isMarker) this.#receive(queue, head)
      queue.shift()
    }
    return true
  }

  /**
   * Returns the input with the oldest record, or undefined if there is none or an input may still deliver an older one.
   */
  #oldest(): InputQueue | undefined {
    let oldest: InputQueue | undefined
    for (const queue of this.#queues) {
      if (queue.head === undefined && !queue.isAtEnd) return undefined
      if (queue.head !== undefined && queue.head.time < (oldest?.head?.time ?? Infinity)) oldest = queue
    }
    // Hold back a table row while older records may still be in flight in a repartition topic.
    const isTooNew = oldest?.input.kind === 'table' && (oldest.head?.time ?? 0) > this.#time.ofWriters
    return isTooNew && !this.#queues.some(({ input, length }) => input.kind !== 'table' && length > 0)
      ? undefined
      : oldest
  }

  #closeTo(time: number): boolean {
    if (time <= this.#closedTo) return true
    for (const { advance, delayMs } of this.#expiring) if (!advance(time - delayMs)) return false
    this.#closedTo = time
    return true
  }

  #receive({ input }: InputQueue, { record, time, value, error, header }: DecodedRecord): void {
    const { step, topic, kind } = input
    const about: Context = {
      key: record.key && keyText(record.key),
      time,
      seen: kind === 'repartition' ? Number(header ?? time) : Math.max(time, this.#time.own),
      topic,
      partition: this.partition,
      offset: record.offset,
      headers: record.headers.length === 0 ? noHeaders : userHeaders(record),
      window: undefined,
    }
    const before = step.kind === 'table' ? this.#storeRow(step.name, about.key, record) : undefined
    if (error !== undefined) return this.#handleFailure(record.value, about, error)
    this.attempt(record.value, about, () => {
      if (step.kind === 'table') requiredKey(about)
      if (step.kind === 'table' || record.value !== null) this.#receivers.get(step)?.(value, about, before)
    })
  }

  /**
   * Stores a table row and returns the previous one. Undecodable rows are stored too, so the state mirrors the topic.
   */
  #storeRow(table: string, key: string | null, { offset, value: row }: InputRecord): StateValue | undefined {
    if (key === null) return undefined
    this.rowsAhead.get(table)?.pass(offset, key)
    const before = this.state.get(table, 0, key)
    if (row === null) this.state.delete(table, 0, key)
    else this.state.put(table, 0, key, row)
    return before
  }

  advance(time: number): void {
    this.#time.advance(time)
  }

  get sentBytes(): number {
    return this.#records.sizeBytes
  }

  get time(): number {
    const time = this.#now
    return time === noRecordYet ? -Infinity : time
  }

  get #now(): number {
    return this.#time.now(this.#queues.every(({ input, isAtEnd }) => isAtEnd || input.kind === 'repartition'))
  }

  take(): TaskOutput {
    this.#sendTimeMarkers()
    const counts = { late: this.#late, unmatched: this.#unmatched, failed: this.#failed }
    const output = { records: this.#records, positions: this.#positions(), ...counts }
    this.#records = new Outbox()
    this.#late = 0
    this.#unmatched = 0
    this.#failed = 0
    return output
  }

  /** Writes a time marker to every partition of each repartition topic if the task's time has changed. */
  #sendTimeMarkers(): void {
    const now = this.#now
    for (const marker of this.#markers) {
      const text = timeText(now - marker.delayMs)
      if (text === marker.last || now === -Infinity) continue
      marker.last = text
      const headers = [[timeHeader, `${this.partition} ${text}`]] as const
      const timestamp = Number.isFinite(now) ? Math.max(0, now - marker.delayMs) : 0
      for (let partition = 0; partition < marker.partitions; partition++)
        this.send({ topic: marker.topic, partition, key: null, value: null, timestamp, headers })
    }
  }

  #positions(): TaskPosition[] {
    return this.#queues.flatMap(({ input: { topic }, position }) => {
      const metadata = this.#time.toText(topic)
      return position === undefined ? [] : { topic, partition: this.partition, nextOffset: position, metadata }
    })
  }

  // Operators hold references to these functions, so they are bound properties and not methods.

  readonly send = (record: OutputRecord): void => this.#records.push(record)

  readonly late = (value: unknown, { key, time, headers }: Context, topic: string | undefined): void => {
    this.#late++
    if (topic === undefined) return
    this.send({ topic, partition: undefined, key, value: Buffer.from(readableJson(value)), timestamp: time, headers })
  }

  readonly unmatched = (): void => void this.#unmatched++

  readonly attempt = (value: StateValue | null, about: Context, work: () => void): void => {
    const [sent, late, unmatched] = [this.#records.sizeBytes, this.#late, this.#unmatched]
    this.state.begin()
    try {
      work()
      this.state.end()
    } catch (error) {
      this.state.undo()
      this.#records.truncate(sent)
      this.#late = late
      this.#unmatched = unmatched
      this.#handleFailure(value, about, error)
    }
  }

  #handleFailure(value: StateValue | null, about: Context, cause: unknown): void {
    if (this.#errorTopic === undefined) throw new RecordError(about, cause)
    this.#failed++
    this.send(deadLetter(this.#errorTopic, about, value, cause))
  }
}

const noHeaders: readonly [] = []

function userHeaders({ headers }: InputRecord): Context['headers'] {
  return headers.flatMap(({ key, value }) => (key === timeHeader ? [] : [[key, value] as const]))
}

/** Returns how far a step's time may lag the task's time. */
function delayBefore({ from }: Step, delays: ReadonlyMap<Step, number>): number {
  return Math.max(0, ...from.map((upstream) => delays.get(upstream) ?? 0))
}

/** Returns how far a step's results may lag the step's own time. */
function ownDelay(step: Step): number {
  const [from] = step.from
  if (step.kind === 'final' && from?.kind === 'window') return finalDelay(from.windows, from.graceMs)
  return step.kind === 'joinWithin' ? joinDelay(step.withinMs) : 0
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
