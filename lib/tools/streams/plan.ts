/**
 * Splits a program into sub-topologies (parts). A new key may belong to another partition, so each `keyBy` ends one
 * sub-topology, and a repartition topic connects it to the next. Within a sub-topology, a record passes through all
 * steps synchronously.
 */
import { topicNameProblem } from '../../common/topic-names.ts'
import { ProgramError } from './core/failures.ts'
import { versionsStore } from './core/row-versions.ts'
import { stateCodec } from './core/state-format.ts'
import { checkCallbacks } from './core/synchronous.ts'
import type { Graph, Step, StepOf } from './core/graph.ts'
import type { Input, InternalTopic, Plan, Store, Subtopology } from './core/types.ts'
import { readerOf } from '../../client/schemas/schema-reader.ts'

/** A sub-topology under construction. */
interface Draft {
  readonly steps: Step[]
  /** The steps that supply its input topics. */
  readonly sources: Step[]
  /**
   * The partition count of its source topics, or undefined while it reads only repartition topics, which can have any
   * partition count.
   */
  partitions: number | undefined
}

/** Returns the name of a step's internal topic. */
export function internalTopic(program: string, step: string, kind: InternalTopic['kind']): string {
  return `${program}-${step}-${kind}`
}

/**
 * Builds the execution plan. `partitionsOf` and `internalOf` return the partition count of a source topic and of an
 * internal topic, or undefined if the topic does not exist. Existing internal topics keep their partition count.
 *
 * @throws {ProgramError} If the program cannot run on these topics.
 */
export function planOf(
  graph: Graph,
  partitionsOf: (topic: string) => number | undefined,
  internalOf: (topic: string) => number | undefined = () => undefined,
): Plan {
  for (const step of graph.steps) checkCallbacks(step)
  const copies = tableCopies(graph.steps)
  const drafts = new Drafts((topic) => {
    const source = copies.get(topic)
    return source === undefined ? partitionsOf(topic) : (internalOf(topic) ?? partitionsOf(source))
  })
  for (const step of graph.steps) drafts.add(step)
  const parts = [...new Set(drafts.all.values())]
  const topicOf = (step: Step, kind: InternalTopic['kind']): string => internalTopic(graph.name, step.name, kind)
  const partitions = partitionCounts(parts, drafts, (step) => internalOf(topicOf(step, 'repartition')))
  const planned = parts.map((part, id): Subtopology => ({
    id,
    graph: part.steps,
    partitions: partitions.get(part) ?? 1,
    inputs: part.sources.map((step): Input => {
      if (step.kind === 'stream' || step.kind === 'table') return sourceInput(step, [...copies.values()])
      const writers = partitions.get(drafts.of(step)) ?? 1
      return { topic: topicOf(step, 'repartition'), kind: 'repartition', step, writers }
    }),
    stores: part.steps.filter(hasState).flatMap((step): Store[] => {
      const isTable = step.kind === 'table'
      const isJoined = isTable && part.steps.some(({ kind, from }) => kind === 'join' && from[1] === step)
      const store = {
        name: step.name,
        changelog: isTable ? step.topic : topicOf(step, 'changelog'),
        isTable,
        isJoined,
        ...schemaUse(step),
      }
      if (!isJoined) return [store]
      const name = versionsStore(step.name)
      return [store, { name, changelog: internalTopic(graph.name, name, 'changelog'), isTable: false, isJoined: false }]
    }),
  }))
  const topics = planned.flatMap(({ inputs, stores, partitions: count }): InternalTopic[] => [
    ...inputs.flatMap(({ kind, topic }) => (kind === 'repartition' ? { name: topic, kind, partitions: count } : [])),
    ...inputs.flatMap(({ topic }) =>
      copies.has(topic) ? { name: topic, kind: 'table' as const, partitions: count } : [],
    ),
    ...stores.flatMap(({ isTable, changelog }) =>
      isTable ? [] : { name: changelog, kind: 'changelog' as const, partitions: count },
    ),
  ])
  const changelogs = topics.flatMap(({ kind, name }) => (kind === 'changelog' ? name : []))
  checkNames(planned.flatMap(({ stores }) => stores.map((store) => store.name)))
  checkNames([...changelogs, ...planned.flatMap(({ inputs }) => inputs.map(({ topic }) => topic))])
  const { name, errorTopic, idleAfterMs, isStrict = false, publishesTime = false } = graph
  return {
    program: name,
    parts: planned,
    topics,
    errorTopic,
    idleAfterMs,
    isStrict,
    publishesTime,
    maxRecordBytes: new Map(),
  }
}

/** Maps the internal topic of each repartitioned table to its source topic. */
export function tableCopies(steps: readonly Step[]): ReadonlyMap<string, string> {
  return new Map(
    steps.flatMap((step) => (step.kind === 'table' && step.copyOf !== undefined ? [[step.topic, step.copyOf]] : [])),
  )
}

/** Returns the input topics that the program does not create itself. */
export function sourceTopics(steps: readonly Step[]): readonly string[] {
  return steps.flatMap((step) =>
    step.kind === 'stream' || (step.kind === 'table' && step.copyOf === undefined) ? step.topic : [],
  )
}

/** Returns the topics that a program writes results, late records and dead letters to. */
export function outputTopics({ parts, errorTopic }: Plan): readonly string[] {
  const topics = parts.flatMap(({ graph }) =>
    graph.map((step) => (step.kind === 'to' ? step.topic : 'lateTopic' in step ? step.lateTopic : undefined)),
  )
  return [...new Set([...topics, errorTopic])].filter((topic) => topic !== undefined)
}

/** Returns whether stream time expires the state of this program, or may do so in another one. */
export function usesTime({ parts, publishesTime = false }: Plan): boolean {
  return (
    publishesTime ||
    parts.some(({ graph }) => graph.some(({ kind }) => ['window', 'join', 'joinWithin', 'every'].includes(kind)))
  )
}

function sourceInput(step: StepOf<'stream' | 'table'>, copied: readonly string[]): Input {
  const kind = copied.includes(step.topic) || (step.kind === 'stream' && step.isTable === true) ? 'table' : step.kind
  return { topic: step.topic, kind, step, writers: step.upstream?.lagMs === undefined ? 0 : 1, ...schemaUse(step) }
}

function schemaUse(step: Step): Pick<Store, 'hasSchemas'> {
  return 'value' in step && readerOf(step.value) !== undefined ? { hasSchemas: true } : {}
}

function hasState({ kind }: Step): boolean {
  return ['table', 'aggregate', 'stateful', 'window', 'joinWithin', 'every'].includes(kind)
}

function checkNames(names: readonly string[]): void {
  for (const [index, name] of names.entries()) {
    const problem = topicNameProblem(name)
    if (problem !== undefined) throw new ProgramError(problem)
    if (names.includes(name, index + 1))
      throw new ProgramError(`Two steps use the name "${name}". Rename one of them, or read the topic only once.`)
  }
}

/** Assigns steps to sub-topologies. */
class Drafts {
  /** The sub-topology of each step. A `keyBy` belongs to the sub-topology that writes its repartition topic. */
  readonly all = new Map<Step, Draft>()
  /** The sub-topology that reads the repartition topic of each `keyBy`. */
  readonly #readers = new Map<Step, Draft>()
  /** Replacements for steps whose inputs changed because a repartition step was inserted upstream. */
  readonly #changed = new Map<Step, Step>()
  readonly #partitionsOf: (topic: string) => number | undefined

  constructor(partitionsOf: (topic: string) => number | undefined) {
    this.#partitionsOf = partitionsOf
  }

  of(step: Step): Draft {
    return this.all.get(step) as Draft
  }

  add(given: Step): void {
    const from = given.from.map((upstream) => this.#changed.get(upstream) ?? upstream)
    let step: Step = from.every((upstream, index) => upstream === given.from[index]) ? given : { ...given, from }
    if (step.kind === 'stream' || step.kind === 'table') {
      const partitions = this.#partitionsOf(step.topic)
      if (partitions === undefined)
        throw new ProgramError(
          `Topic "${step.topic}" does not exist. Create it before you start the program that reads it.`,
        )
      this.all.set(step, { steps: [step], sources: [step], partitions })
      return
    }
    const [first, second] = step.from
    if (second !== undefined) step = this.#copartition(step, first as Step, second)
    if (step !== given) this.#changed.set(given, step)
    const part = this.#downstreamPart(step.from[0] as Step)
    part.steps.push(step)
    this.all.set(step, part)
  }

  /** Returns the sub-topology that receives a step's output. */
  #downstreamPart(step: Step): Draft {
    if (step.kind !== 'keyBy') return this.of(step)
    const reader = this.#readers.get(step)
    if (reader !== undefined) return reader
    const part: Draft = { steps: [], sources: [step], partitions: undefined }
    this.#readers.set(step, part)
    return part
  }

  /**
   * Puts both inputs of a step into one sub-topology. If their partition counts differ, or one depends on the other,
   * one stream is first routed through a repartition topic.
   */
  #copartition(step: Step, left: Step, right: Step): Step {
    const [a, b] = [this.#downstreamPart(left), this.#downstreamPart(right)]
    if (a === b) return step
    const [aCount, bCount] = [a.partitions ?? b.partitions ?? 0, b.partitions ?? a.partitions ?? 0]
    const [isDownstream, isUpstream] = [this.#reads(a, b), this.#reads(b, a)]
    // The stream's producer may use the same foreign partitioner as the producer of a repartitioned table.
    const mayBeMisplaced =
      right.kind === 'table' && right.copyOf !== undefined && a.sources.some(({ kind }) => kind === 'stream')
    if (aCount === bCount && !mayBeMisplaced && !isDownstream && !isUpstream) {
      this.#join(a, b)
      return step
    }
    if (step.kind === 'join' && isDownstream)
      throw new ProgramError(`"${left.name}" cannot be joined with "${right.name}": its records come from that table.`)
    // A table stays in place. When joining two streams, repartition the upstream stream, or the stream with
    // fewer partitions.
    const movesLeft = step.kind === 'join' || isUpstream || (!isDownstream && aCount < bCount)
    const moved = movesLeft ? left : right
    const rekey: StepOf<'keyBy'> = {
      kind: 'keyBy',
      name: `${moved.name}-to-${movesLeft ? right.name : left.name}`,
      from: [moved],
      key: (_, { key }) => key,
      value: stateCodec,
    }
    this.add(rekey)
    this.#join(this.#downstreamPart(rekey), movesLeft ? b : a)
    return { ...step, from: movesLeft ? [rekey, right] : [left, rekey] }
  }

  #join(a: Draft, b: Draft): void {
    a.steps.push(...b.steps)
    a.sources.push(...b.sources)
    a.partitions ??= b.partitions
    for (const partsByStep of [this.all, this.#readers])
      for (const [step, part] of partsByStep) if (part === b) partsByStep.set(step, a)
  }

  /** Returns whether `a` reads the output of `b`, directly or indirectly. */
  #reads(a: Draft, b: Draft): boolean {
    return a.sources.some((step) => {
      if (step.kind !== 'keyBy') return false
      const writer = this.of(step)
      return writer === b || this.#reads(writer, b)
    })
  }
}

/**
 * Computes the partition count of each sub-topology. A sub-topology that reads only repartition topics uses their count
 * if they exist, and otherwise the highest count of its upstream sub-topologies.
 */
function partitionCounts(
  parts: readonly Draft[],
  drafts: Drafts,
  existing: (step: Step) => number | undefined,
): ReadonlyMap<Draft, number> {
  const counts = new Map<Draft, number>()
  const count = (part: Draft): number => {
    const before = part.sources.filter(({ kind }) => kind === 'keyBy').map((step) => count(drafts.of(step)))
    const partitions = part.partitions ?? part.sources.map(existing).find(Boolean) ?? Math.max(...before)
    counts.set(part, partitions)
    return partitions
  }
  parts.forEach(count)
  return counts
}
