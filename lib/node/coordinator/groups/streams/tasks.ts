/**
 * Sets of tasks. They are partition sets in which a role and a subtopology take the place of the topic, so that streams
 * groups are reconciled by the same code as consumer groups. A change of role is then a revocation and an assignment.
 */
import type { TaskIds } from '../../../../common/streams-groups.ts'
import { type PartitionSet, partitionSet } from '../reconciliation/partition-set.ts'

const roles = ['activeTasks', 'standbyTasks', 'warmupTasks'] as const

/** The role in which a member holds a task. Samsa assigns no warm-up tasks, but members may report them. */
export type Role = (typeof roles)[number]

/** Tasks as the protocol and the log list them. */
export type TaskLists = Readonly<Record<Role, readonly TaskIds[]>>

/** Returns the key of a set for the tasks of a subtopology in one role. */
export function taskKey(role: Role, subtopologyId: string): string {
  return `${roles.indexOf(role)}${subtopologyId}`
}

export function hasRole(key: string, role: Role): boolean {
  return key.startsWith(taskKey(role, ''))
}

export function subtopologyOf(key: string): string {
  return key.slice(1)
}

export function taskSet(lists: TaskLists): PartitionSet {
  return partitionSet(
    roles.flatMap((role) =>
      lists[role].map(({ subtopologyId, partitions }) => ({ topicId: taskKey(role, subtopologyId), partitions })),
    ),
  )
}

export function taskLists(tasks: PartitionSet): TaskLists {
  const inRole = (role: Role): readonly TaskIds[] =>
    tasks
      .filter(({ topicId }) => hasRole(topicId, role))
      .map(({ topicId, partitions }) => ({ subtopologyId: subtopologyOf(topicId), partitions }))
  return {
    activeTasks: inRole('activeTasks'),
    standbyTasks: inRole('standbyTasks'),
    warmupTasks: inRole('warmupTasks'),
  }
}
