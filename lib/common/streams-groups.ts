/** Definitions for streams groups (KIP-1071) that brokers and tools share. */
import type { NamedPartitions } from './ids.ts'

/** The feature that enables streams groups. Releases before 0.7.0 skip their records. */
export const streamsFeature = { name: 'streams.version', level: 1 } as const

/** The codes with which a heartbeat response explains why a member has no tasks, or must stop. */
export const streamsStatus = {
  staleTopology: 0,
  missingSourceTopics: 1,
  incorrectlyPartitionedTopics: 2,
  missingInternalTopics: 3,
  shutdownApplication: 4,
  assignmentDelayed: 5,
  missingClientTags: 6,
} as const

/** Tasks of one subtopology. A task reads the partition with its number from every input of the subtopology. */
export interface TaskIds {
  readonly subtopologyId: string
  readonly partitions: readonly number[]
}

/** Returns the name of a task in any role, as Kafka Streams prints it. */
export function taskName(subtopologyId: string, partition: number): string {
  return `${subtopologyId}_${partition}`
}

interface SubtopologyInputs {
  readonly subtopologyId: string
  readonly sourceTopics: readonly string[]
  readonly repartitionSourceTopics: readonly { readonly name: string }[]
}

/** Returns the topics that a subtopology reads. */
export function inputsOf({ sourceTopics, repartitionSourceTopics }: SubtopologyInputs): readonly string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)]
}

/** Returns the partitions that tasks read. An input may have fewer partitions than its subtopology has tasks. */
export function partitionsOfTasks(
  tasks: readonly TaskIds[],
  subtopologies: readonly SubtopologyInputs[],
  partitionCount: (topic: string) => number,
): readonly NamedPartitions[] {
  const byId = new Map(tasks.map(({ subtopologyId, partitions }) => [subtopologyId, partitions]))
  return subtopologies.flatMap((subtopology) => {
    const numbers = byId.get(subtopology.subtopologyId)
    if (numbers === undefined) return []
    return inputsOf(subtopology).flatMap((topic) => {
      const count = partitionCount(topic)
      const partitions = numbers.filter((partition) => partition < count)
      return partitions.length === 0 ? [] : [{ topic, partitions }]
    })
  })
}
