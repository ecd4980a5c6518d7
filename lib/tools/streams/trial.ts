/**
 * `trial`, the test driver, runs a program without a cluster. It uses the real core and codecs. Its in-memory topics
 * have several partitions, so a missing `keyBy` produces the same wrong results as in production.
 */
import type { Codec, Decoder } from '../../client/api/codecs.ts'
import { parseTime } from '../../common/time-text.ts'
import { partitionForKey } from '../../protocol/murmur2.ts'
import { keyBytes, keyText } from '../../common/key-text.ts'
import type { Graph, Step } from './core/graph.ts'
import { MemoryState } from './core/memory-state.ts'
import { ReversibleState } from './core/reversible-state.ts'
import { RowsAhead } from './core/rows-ahead.ts'
import { bufferOf } from './core/state-format.ts'
import { SubtopologyTask } from './core/task.ts'
import { defaultIdleMs, followsUpstream } from './core/task-time.ts'
import { toEventTime } from './core/time.ts'
import type { Input, InputRecord, OutputRecord, Plan, Subtopology, Task, TaskPosition } from './core/types.ts'
import { warningText } from './core/warnings.ts'
import { type Duration, milliseconds } from './duration.ts'
import { planOf, tableCopies, usesTime } from './plan.ts'
import type { Program } from './program.ts'
import { partsWriting, upstreamOf, UpstreamTime } from './core/upstream-time.ts'

/** Options for `trial()`. */
export interface TrialOptions {
  /** The partition count of all topics, or a count per topic name. The default is 3. */
  readonly partitions?: number | Readonly<Record<string, number>>
  /** The initial time of the simulated clock. The default is `2026-01-01`. */
  readonly start?: Date | string
}

/** Options for `Trial.send`. */
export interface SendOptions {
  readonly key?: string
  /**
   * The record's timestamp: a full time, or `12:00` or `12:00:30` on the simulated day. The default is the simulated
   * time.
   */
  readonly at?: Date | number | string
  /** The target partition. By default it is chosen by the key's hash. */
  readonly partition?: number
  /** The record's headers, as `read` returns them. */
  readonly headers?: Readonly<Record<string, string>>
}

/** The default type of values in tests. It allows access to any field. */
export interface AnyFields {
  readonly [field: string]: AnyFields
}

/** A record that the program has written to a topic. */
export interface TrialRecord<V> {
  readonly key: string | null
  readonly value: V
  /** The record's timestamp in milliseconds since the Unix epoch. */
  readonly time: number
  readonly partition: number
  readonly headers: Readonly<Record<string, string>>
}

/** Creates a test driver that runs a program, or several that share their topics, in memory. */
export function trial(program: Program | readonly Program[], options: TrialOptions = {}): Trial {
  return new Trial(program, options)
}

const defaultPartitions = 3

/** A test driver that runs a program on in-memory topics with a simulated clock. */
export class Trial {
  readonly #steps: readonly Step[]
  readonly #plans: readonly Plan[]
  readonly #partitions: (topic: string) => number
  readonly #topics = new Map<string, InputRecord[][]>()
  readonly #tasks: RunningTask[]
  /** The simulated time at which each partition last received a record. */
  readonly #receivedAt = new Map<readonly InputRecord[], number>()
  readonly #warnings: string[] = []
  readonly #upstreamTimes = new Map<Input, UpstreamTime>()
  /** The quiet time of partitions that must not hold back a `read`. It is longer than any simulated time. */
  #longQuietMs = 2 ** 48
  #clock: number
  #late = 0
  #unmatched = 0
  #failed = 0

  constructor(
    program: Program | readonly Program[],
    { partitions = defaultPartitions, start = '2026-01-01' }: TrialOptions,
  ) {
    const graphs = inDataflowOrder([program].flat().map(({ graph }) => graph))
    this.#steps = graphs.flatMap(({ steps }) => steps)
    const countOf = (topic: string): number =>
      typeof partitions === 'number' ? partitions : (partitions[topic] ?? defaultPartitions)
    this.#plans = graphs.map((graph) => withKnownWriters(planOf(graph, countOf), graphs))
    const internal = new Map(this.#plans.flatMap(({ topics }) => topics).map((topic) => [topic.name, topic.partitions]))
    this.#partitions = (topic) => internal.get(topic) ?? countOf(topic)
    this.#clock = toEventTime(new Date(start), 'The option "start"')
    // As in a worker, the rows of repartitioned tables are copied before records are joined with them.
    const copied = new Set(tableCopies(this.#steps).values())
    const rank = ({ inputs }: Subtopology): number => (inputs.some(({ topic }) => copied.has(topic)) ? 0 : 1)
    const parts = this.#plans.flatMap((plan) =>
      [...plan.parts].sort((a, b) => rank(a) - rank(b)).map((part) => ({ plan, part })),
    )
    this.#tasks = parts.flatMap(({ plan, part }) =>
      Array.from({ length: part.partitions }, (_, partition) => new RunningTask(plan, part, partition)),
    )
  }

  /** Number of records that arrived too late for a window or a join. */
  get late(): number {
    return this.#late
  }

  /** Number of records for which a join found no match. */
  get unmatched(): number {
    return this.#unmatched
  }

  /** Number of records that could not be processed. */
  get failed(): number {
    return this.#failed
  }

  /** The warnings about dropped records that `samsa stream run` would print. */
  get warnings(): readonly string[] {
    return this.#warnings
  }

  /** Sends a record to one of the program's input topics. For a table, a null value deletes the row. */
  send(topic: string, value: unknown, { key, at, partition, headers: texts = {} }: SendOptions = {}): void {
    const input = this.#steps.find((step) => (step.kind === 'stream' || step.kind === 'table') && step.topic === topic)
    if (input === undefined) throw new Error(`The program does not read "${topic}".`)
    const timestamp = at === undefined ? this.#clock : this.#timeOf(at)
    this.#clock = Math.max(this.#clock, timestamp)
    const codec = (input as { readonly value: unknown }).value as Codec<unknown>
    const bytes = value === null ? null : codec.encode(value)
    this.#append({ topic, partition, key: key ?? null, value: bytes, timestamp, headers: Object.entries(texts) })
  }

  #timeOf(at: Date | number | string): number {
    // Accept any number as a timestamp, so that tests can also send one that the program must reject.
    if (typeof at === 'number' && Number.isFinite(at)) return at
    if (typeof at !== 'string') return toEventTime(at, 'The option "at"')
    const day = new Date(this.#clock).toISOString().slice(0, 10)
    const time = parseTime(/^\d\d:\d\d/.test(at) ? `${day} ${at}` : at, this.#clock)
    if (time === undefined) throw new Error(`"${at}" is not a time. Use a value such as 12:00 or 2026-01-01 12:00.`)
    return time
  }

  /** Processes all pending input, then returns all records of a topic, ordered by partition and offset. */
  read<V = AnyFields>(topic: string): TrialRecord<V>[] {
    this.#settle()
    const hasSeveralSources = ({ parts, publishesTime = false }: Plan): boolean =>
      publishesTime || parts.some(({ inputs }) => inputs.length > 1 || inputs[0]?.kind === 'repartition')
    for (const plans of this.#dataflows) if (plans.some(hasSeveralSources)) this.#reportQuiet(plans, () => undefined)
    const output = this.#steps.find((step) => step.kind === 'to' && step.topic === topic)
    const codec = output?.kind === 'to' && 'decode' in output.value ? (output.value as Codec<unknown>) : plain
    return (this.#topics.get(topic) ?? []).flatMap((records, partition) =>
      records.map(({ key, value, timestamp, headers }) => ({
        key: key && keyText(key),
        value: (value === null ? null : codec.decode(value)) as V,
        time: timestamp,
        partition,
        headers: Object.fromEntries(headers.map((header) => [header.key, header.value?.toString() ?? ''])),
      })),
    )
  }

  /** Advances the simulated clock without sending records, so that windows close. */
  advance(duration: Duration): void {
    this.#settle()
    this.#clock = this.#now + milliseconds(duration)
    for (const plans of this.#dataflows) this.#reportQuiet(plans, (quietMs) => Math.max(0, quietMs))
  }

  /** The programs that use time. Those that pass it to each other form one group. */
  get #dataflows(): readonly (readonly Plan[])[] {
    const chained = this.#plans.filter(
      ({ parts, publishesTime = false }) => publishesTime || parts.some(({ inputs }) => inputs.some(followsUpstream)),
    )
    const others = this.#plans.filter((plan) => usesTime(plan) && !chained.includes(plan)).map((plan) => [plan])
    return chained.length === 0 ? others : [chained, ...others]
  }

  /** Event times that the program extracts from values advance the simulated clock, just as record timestamps do. */
  get #now(): number {
    return Math.max(this.#clock, ...this.#tasks.map(({ task }) => task.highestTime))
  }

  /**
   * Reports which partitions are quiet, once per idle timeout, until that can have reached every sub-topology.
   * Empty partitions, and quiet ones in strict mode, are always reported. `report` decides about the others.
   */
  #reportQuiet(plans: readonly Plan[], report: (quietMs: number) => number | undefined): void {
    const idleAfterMs = Math.max(...plans.map((plan) => plan.idleAfterMs ?? defaultIdleMs))
    const parts = plans.flatMap((plan) => plan.parts)
    const now = this.#now
    for (let remaining = parts.length; remaining >= 0; remaining--) {
      this.#longQuietMs += idleAfterMs
      for (const { task, partition, plan } of this.#tasks.filter(({ part }) => parts.includes(part)))
        task.quiet((topic) => {
          const receivedAt = this.#receivedAt.get(this.#partition(topic)[partition] ?? [])
          if (receivedAt === undefined || task.highestTime === -Infinity) return this.#longQuietMs
          if (plan.isStrict) return now - receivedAt >= idleAfterMs ? this.#longQuietMs : undefined
          return report(now - Math.max(receivedAt, task.highestTime) - remaining * idleAfterMs)
        })
      this.#settle()
    }
  }

  /**
   * Processes all pending input, then simulates a crash before the commit. The program resumes from its last commit.
   */
  crash(): void {
    for (const task of this.#tasks) {
      this.#feed(task)
      task.crash()
    }
  }

  /** A program runs only when the earlier ones have nothing left to do, so it joins with their complete tables. */
  #settle(): void {
    while (this.#plans.some((plan) => this.#commitAll(plan)));
  }

  /** Runs each task of a program once, and returns whether any of them has written a record. */
  #commitAll(plan: Plan): boolean {
    let isMoving = false
    for (const task of this.#tasks.filter((candidate) => candidate.plan === plan)) {
      this.#feed(task)
      const { records, late, unmatched, failed, warnings } = task.commit()
      this.#warnings.push(...warnings.map(warningText))
      for (const record of records) this.#append(record)
      this.#late += late
      this.#unmatched += unmatched
      this.#failed += failed
      isMoving ||= records.sizeBytes > 0
    }
    return isMoving
  }

  #feed(task: RunningTask): void {
    for (const input of task.part.inputs.filter(followsUpstream)) {
      const parts = this.#plans.flatMap((plan) => partsWriting(plan, input.topic))
      const markers = this.#tasks.filter(({ part }) => parts.includes(part)).map(({ outputTime }) => outputTime)
      const time = this.#upstreamTimes.get(input) ?? new UpstreamTime(task.plan, input)
      this.#upstreamTimes.set(input, time)
      task.task.follow(input.topic, this.#partition(input.topic)[task.partition]?.length ?? 0, time.combine(markers))
    }
    for (const { topic } of task.part.inputs) {
      const records = this.#partition(topic)[task.partition]
      if (records !== undefined) task.add(topic, records)
    }
    while (!task.task.process());
  }

  #partition(topic: string): InputRecord[][] {
    const existing = this.#topics.get(topic)
    if (existing !== undefined) return existing
    const created = Array.from({ length: this.#partitions(topic) }, (): InputRecord[] => [])
    this.#topics.set(topic, created)
    return created
  }

  #append({ topic, partition, key, value, timestamp, headers }: OutputRecord): void {
    const partitions = this.#partition(topic)
    const bytes = typeof key === 'string' ? keyBytes(key) : key && bufferOf(key)
    // Records without a key are spread over all partitions.
    const total = partitions.reduce((sum, { length }) => sum + length, 0)
    const chosen = partition ?? (bytes === null ? total : partitionForKey(bytes, partitions.length)) % partitions.length
    const records = partitions[chosen]
    if (records === undefined) throw new Error(`Topic "${topic}" has no partition ${chosen}.`)
    this.#receivedAt.set(records, this.#clock)
    records.push({
      offset: records.length,
      timestamp,
      key: bytes,
      value: value === null ? null : bufferOf(value),
      headers: headers.map(([name, content]) => ({ key: name, value: content === null ? null : bufferOf(content) })),
    })
  }
}

/** Puts upstream programs first. */
function inDataflowOrder(graphs: readonly Graph[]): readonly Graph[] {
  const writersOf = ({ steps }: Graph): readonly Graph[] =>
    graphs.filter(({ name }) => steps.some((step) => upstreamOf({ step })?.graph.name === name))
  const ordered = (graph: Graph): readonly Graph[] => [...writersOf(graph).flatMap(ordered), graph]
  return [...new Set(graphs.flatMap(ordered))]
}

/** An input whose upstream program is not part of the test takes its time from its records. */
function withKnownWriters(plan: Plan, graphs: readonly Graph[]): Plan {
  const known = (input: Input): Input =>
    followsUpstream(input) && !graphs.some(({ name }) => name === upstreamOf(input)?.graph.name)
      ? { ...input, writers: 0 }
      : input
  return { ...plan, parts: plan.parts.map((part) => ({ ...part, inputs: part.inputs.map(known) })) }
}

/** A task together with the committed state and positions from which it restarts after a crash. */
class RunningTask {
  readonly plan: Plan
  readonly part: Subtopology
  readonly partition: number
  readonly #open: (positions: readonly TaskPosition[]) => Task
  readonly #state = new ReversibleState(new MemoryState())
  #positions: readonly TaskPosition[] = []
  /** The number of records of each topic that have been passed to the task. */
  readonly #added = new Map<string, number>()
  task: Task
  outputTime: string | undefined

  constructor(plan: Plan, part: Subtopology, partition: number) {
    this.plan = plan
    this.part = part
    this.partition = partition
    this.#open = (positions) => new SubtopologyTask(plan, part, partition, this.#state, positions)
    this.#state.begin()
    this.task = this.#open([])
  }

  add(topic: string, records: readonly InputRecord[]): void {
    const added = this.#added.get(topic)
    if (added === records.length) return
    const from = added ?? this.#positions.find((position) => position.topic === topic)?.nextOffset
    const table = this.part.stores.find((store) => store.isJoined && store.changelog === topic)
    if (table !== undefined) {
      const ahead = new RowsAhead(this.#state, table)
      for (const { offset, key, value } of records.slice(from)) if (key !== null) ahead.add(offset, keyText(key), value)
    }
    const end = { nextOffset: records.length, endOffset: records.length }
    this.task.add({ topic, records: records.slice(from), count: records.length, ...end })
    this.#added.set(topic, records.length)
  }

  commit(): ReturnType<Task['take']> {
    const output = this.task.take()
    this.#positions = output.positions
    this.outputTime = output.outputTime
    this.#state.begin()
    return output
  }

  crash(): void {
    this.#state.undo()
    this.#state.begin()
    this.#added.clear()
    this.task = this.#open(this.#positions)
  }
}

/** Decodes JSON and falls back to a string. It is used for late-record and dead-letter topics. */
const plain: Decoder<unknown> = {
  decode(bytes) {
    const text = bytes.toString()
    try {
      return JSON.parse(text) as unknown
    } catch {
      return text
    }
  },
}
