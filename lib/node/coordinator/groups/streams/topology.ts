/** Derives the partition counts of a topology's internal topics, and its tasks, from the topics that exist. */
import { inputsOf, streamsStatus } from '../../../../common/streams-groups.ts'
import type { InternalTopic, Subtopology, Topology } from '../records.ts'

/** A reason why a member has no tasks, or must stop. */
export interface Status {
  readonly statusCode: number
  readonly statusDetail: string
}

/** A topology with the partition counts that the source topics imply. */
export interface ResolvedTopology {
  /** Undefined if all topics exist with the right partition counts. */
  readonly problem: Status | undefined
  /** Undefined if the counts cannot be derived. */
  readonly subtopologies: readonly (Subtopology & { readonly taskCount: number })[] | undefined
  readonly missingTopics: readonly InternalTopic[]
}

type Counts = Map<string, number>

/** The number of topics that a status names. */
const maxListed = 10

/** Returns the names of all topics of a topology. */
export function topicsOf({ subtopologies }: Topology): ReadonlySet<string> {
  return new Set(
    subtopologies.flatMap((part) => [
      ...inputsOf(part),
      ...part.repartitionSinkTopics,
      ...part.stateChangelogTopics.map(({ name }) => name),
    ]),
  )
}

/** Resolves a valid topology. `partitionCount` returns undefined for a topic that does not exist. */
export function resolveTopology(
  topology: Topology,
  partitionCount: (topic: string) => number | undefined,
): ResolvedTopology {
  const absent = topology.subtopologies
    .flatMap(({ sourceTopics }) => sourceTopics)
    .filter((name) => partitionCount(name) === undefined)
  if (absent.length > 0) return unresolved('missingSourceTopics', `Source topics ${listed(absent)} are missing.`)
  const counts = deriveCounts(topology, (name) => partitionCount(name) ?? 0)
  for (const part of topology.subtopologies) {
    const mismatch = copartition(part, counts)
    if (mismatch !== undefined) return unresolved('incorrectlyPartitionedTopics', mismatch)
  }
  for (const part of topology.subtopologies) {
    const taskCount = widest(inputsOf(part), counts)
    for (const { name } of part.stateChangelogTopics) counts.set(name, Math.max(counts.get(name) ?? 0, taskCount))
  }
  const withCount = (topic: InternalTopic): InternalTopic => ({ ...topic, partitions: counts.get(topic.name) ?? 0 })
  const subtopologies = topology.subtopologies.map((part) => ({
    ...part,
    taskCount: widest(inputsOf(part), counts),
    repartitionSourceTopics: part.repartitionSourceTopics.map(withCount),
    stateChangelogTopics: part.stateChangelogTopics.map(withCount),
  }))
  const missing = new Map<string, InternalTopic>()
  for (const topic of subtopologies.flatMap((part) => [
    ...part.repartitionSourceTopics,
    ...part.stateChangelogTopics,
  ])) {
    const actual = partitionCount(topic.name)
    if (actual === undefined) missing.set(topic.name, topic)
    else if (actual !== topic.partitions)
      return unresolved(
        'incorrectlyPartitionedTopics',
        `Internal topic ${topic.name} has ${actual} partitions, but the topology needs ${topic.partitions}.`,
      )
  }
  const statusDetail = `Internal topics are missing: ${listed([...missing.keys()])}`
  const problem = missing.size === 0 ? undefined : { statusCode: streamsStatus.missingInternalTopics, statusDetail }
  return { problem, subtopologies, missingTopics: [...missing.values()] }
}

/**
 * Returns the partition counts of the inputs. A repartition topic has its declared count, or else the task count of its
 * widest writer. It is omitted if no source leads to it.
 */
export function deriveCounts({ subtopologies }: Topology, sourceCount: (topic: string) => number): Counts {
  const counts: Counts = new Map()
  const readers = new Map<string, Subtopology>()
  for (const part of subtopologies) {
    for (const name of part.sourceTopics) counts.set(name, sourceCount(name))
    for (const { name, partitions } of part.repartitionSourceTopics)
      if (partitions > 0) counts.set(name, partitions)
      else readers.set(name, part)
  }
  // The widest subtopologies go first, so the first count that reaches a topic is final, even in a cycle.
  const starts = subtopologies.map((part) => ({ part, count: widest(inputsOf(part), counts) }))
  for (const { part, count } of starts.filter((start) => start.count > 0).sort((a, b) => b.count - a.count)) {
    const writers = new Set([part])
    for (const { repartitionSinkTopics } of writers)
      for (const name of repartitionSinkTopics) {
        const reader = readers.get(name)
        if (reader === undefined || counts.has(name)) continue
        counts.set(name, count)
        writers.add(reader)
      }
  }
  return counts
}

/** Gives joined repartition topics a common count. Returns a message if inputs with fixed counts disagree. */
function copartition(part: Subtopology, counts: Counts): string | undefined {
  for (const group of part.copartitionGroups) {
    const internal = group.repartitionSourceTopics.flatMap((index) => part.repartitionSourceTopics[index] ?? [])
    const flexible = internal.filter(({ partitions }) => partitions === 0).map(({ name }) => name)
    const fixed = [
      ...group.sourceTopics.flatMap((index) => part.sourceTopics[index] ?? []),
      ...internal.filter(({ partitions }) => partitions > 0).map(({ name }) => name),
    ]
    const count = widest(fixed.length > 0 ? fixed : flexible, counts)
    if (fixed.some((name) => counts.get(name) !== count))
      return `Joined topics must have the same number of partitions: ${listed(fixed.map((name) => `${name} has ${counts.get(name)}`))}.`
    for (const name of flexible) counts.set(name, count)
  }
  return undefined
}

function widest(topics: readonly string[], counts: Counts): number {
  return topics.reduce((most, name) => Math.max(most, counts.get(name) ?? 0), 0)
}

function unresolved(status: keyof typeof streamsStatus, statusDetail: string): ResolvedTopology {
  return { problem: { statusCode: streamsStatus[status], statusDetail }, subtopologies: undefined, missingTopics: [] }
}

function listed(names: readonly string[]): string {
  const others = names.length - maxListed
  return `${names.toSorted().slice(0, maxListed).join(', ')}${others > 0 ? ` and ${others} more` : ''}`
}
