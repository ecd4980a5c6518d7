/** Converts the description of a streams group (KIP-1071), whose members own tasks, into one of partitions. */
import type { NamedPartitions } from '../../common/ids.ts'
import { partitionsOfTasks, type TaskIds, taskName } from '../../common/streams-groups.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import type { streamsGroupDescribe } from '../../protocol/schemas/89-streams-group-describe.ts'
import type { Cluster } from '../cluster.ts'

export type StreamsGroup = ResponseOf<typeof streamsGroupDescribe>['groups'][number]

/** A topic of a streams group's topology. */
export interface TopologyTopic {
  readonly topic: string
  readonly role: 'source' | 'repartition' | 'changelog'
  /** The topic's current partition count, which is 0 if it does not exist. */
  readonly partitions: number
}

/** The process and the tasks of a stream thread. */
export interface MemberTasks {
  readonly processId: string
  readonly activeTasks: readonly string[]
  readonly standbyTasks: readonly string[]
}

/** Looks up the topics of a group's topology. Throws ResponseError and ClientError. */
export async function topologyTopics(cluster: Cluster, { topology }: StreamsGroup): Promise<readonly TopologyTopic[]> {
  const roles = new Map<string, TopologyTopic['role']>()
  for (const part of topology?.subtopologies ?? []) {
    for (const { name } of part.stateChangelogTopics) roles.set(name, 'changelog')
    for (const { name } of part.repartitionSourceTopics) roles.set(name, 'repartition')
    for (const name of part.sourceTopics) roles.set(name, 'source')
  }
  const { topics } = await cluster.metadata([...roles.keys()])
  const counts = new Map(topics.map(({ name, partitions }) => [name, partitions.length]))
  return Array.from(roles, ([topic, role]) => ({ topic, role, partitions: counts.get(topic) ?? 0 }))
}

/** Returns a member's tasks, and the partitions that its active tasks read. */
export function tasksOf(
  { topology }: StreamsGroup,
  { processId, assignment, targetAssignment }: StreamsGroup['members'][number],
  topics: readonly TopologyTopic[],
): MemberTasks & Record<'assignment' | 'target', readonly NamedPartitions[]> {
  const counts = new Map(topics.map(({ topic, partitions }) => [topic, partitions]))
  const read = (tasks: readonly TaskIds[]): readonly NamedPartitions[] =>
    partitionsOfTasks(tasks, topology?.subtopologies ?? [], (topic) => counts.get(topic) ?? 0)
  const names = (tasks: readonly TaskIds[]): readonly string[] =>
    tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => taskName(subtopologyId, partition)))
  return {
    processId,
    activeTasks: names(assignment.activeTasks),
    standbyTasks: names(assignment.standbyTasks),
    assignment: read(assignment.activeTasks),
    target: read(targetAssignment.activeTasks),
  }
}
