/**
 * The sticky assignor. The members' numbers of active tasks differ by at most one. Within that limit, a task stays with
 * its owner, or else goes to a process that has its state. Standbys go to other processes than the active task.
 */
import { addTo, byCodeUnits } from '../../../../common/lists.ts'
import { taskName } from '../../../../common/streams-groups.ts'
import { type PartitionSet, partitionSetOf } from '../reconciliation/partition-set.ts'
import { hasRole, type Role, subtopologyOf, taskKey } from './tasks.ts'

export const assignorName = 'sticky'

/** A member as the assignor sees it. */
export interface AssignorMember {
  readonly memberId: string
  readonly processId: string
  /** The values of the rack-aware tags, in the same order for all members. */
  readonly tags: readonly (string | undefined)[]
  readonly target: PartitionSet
  /** The names of the tasks for which the member has reported local state. */
  readonly storedTasks: readonly string[]
}

/** A subtopology as the assignor sees it. */
export interface AssignorSubtopology {
  readonly subtopologyId: string
  readonly taskCount: number
  readonly isStateful: boolean
}

interface Process {
  readonly tags: AssignorMember['tags']
  readonly threads: Thread[]
  load: number
}

interface Thread extends AssignorMember {
  readonly process: Process
  readonly assigned: Map<string, number[]>
  load: number
}

interface Task extends AssignorSubtopology {
  readonly partition: number
  previousOwner: Thread | undefined
  /** The threads that have the task's state, those with a running copy first. */
  readonly previous: Thread[]
  /** The processes that the task has been assigned to, starting with the active one. */
  readonly holders: Process[]
}

/** Returns the target of each member. The result does not depend on the order of the members. */
export function assignTasks(
  members: readonly AssignorMember[],
  subtopologies: readonly AssignorSubtopology[],
  standbyReplicas: number,
): ReadonlyMap<string, PartitionSet> {
  const processes = new Map<string, Process>()
  const threads = members
    .toSorted((a, b) => byCodeUnits(a.memberId, b.memberId))
    .map((member) => {
      const own = processes.get(member.processId) ?? { tags: member.tags, threads: [], load: 0 }
      const thread: Thread = { ...member, process: own, assigned: new Map(), load: 0 }
      processes.set(member.processId, own)
      return { thread, rank: own.threads.push(thread) }
    })
    // Neighbours belong to different processes, so that a few tasks do not all go to the first process.
    .sort((a, b) => a.rank - b.rank)
    .map(({ thread }) => thread)
  const tasks = tasksOf(subtopologies, threads)
  assignActive(tasks, threads)
  const stateful = tasks.filter(({ isStateful }) => isStateful)
  const copies = Math.min(standbyReplicas, processes.size - 1)
  const fairLoad = Math.ceil((tasks.length + copies * stateful.length) / threads.length)
  for (let copy = 0; copy < copies; copy++) assignStandbys(stateful, [...processes.values()], fairLoad)
  return new Map(threads.map(({ memberId, assigned }) => [memberId, partitionSetOf(assigned)]))
}

function tasksOf(subtopologies: readonly AssignorSubtopology[], threads: readonly Thread[]): readonly Task[] {
  const tasks = new Map<string, Task>()
  for (const { subtopologyId, taskCount, isStateful } of subtopologies)
    for (let partition = 0; partition < taskCount; partition++) {
      const task = {
        subtopologyId,
        taskCount,
        isStateful,
        partition,
        previousOwner: undefined,
        previous: [],
        holders: [],
      }
      tasks.set(taskName(subtopologyId, partition), task)
    }
  for (const thread of threads)
    for (const { topicId: key, partitions } of thread.target)
      for (const task of partitions.flatMap((partition) => tasks.get(taskName(subtopologyOf(key), partition)) ?? [])) {
        task.previous.push(thread)
        if (hasRole(key, 'activeTasks')) task.previousOwner = thread
      }
  for (const thread of threads) for (const name of thread.storedTasks) tasks.get(name)?.previous.push(thread)
  return [...tasks.values()]
}

function give(task: Task, role: Role, thread: Thread): void {
  addTo(thread.assigned, taskKey(role, task.subtopologyId), task.partition)
  task.holders.push(thread.process)
  thread.load++
  thread.process.load++
}

function assignActive(tasks: readonly Task[], threads: readonly Thread[]): void {
  const share = Math.floor(tasks.length / threads.length)
  let remainder = tasks.length % threads.length
  const offer = (task: Task, thread: Thread | undefined): void => {
    if (thread === undefined || task.holders.length > 0) return
    if (thread.load > share || (thread.load === share && remainder === 0)) return
    if (thread.load === share) remainder--
    give(task, 'activeTasks', thread)
  }
  // In this order, a member that has too many tasks gives up a part of each subtopology.
  const interleaved = tasks.toSorted((a, b) => a.partition / a.taskCount - b.partition / b.taskCount)
  for (const task of interleaved) offer(task, task.previousOwner)
  for (const task of interleaved.filter(({ holders }) => holders.length === 0))
    for (const holder of task.previous) for (const thread of [holder, ...holder.process.threads]) offer(task, thread)
  // A thread that accepts a task goes to the end of the queue, and a full one leaves it.
  const queue = threads.toSorted((a, b) => a.load - b.load)
  const unassigned = tasks.filter(({ holders }) => holders.length === 0).reverse()
  for (const thread of queue) {
    const task = unassigned.at(-1)
    if (task === undefined) return
    offer(task, thread)
    if (task.holders.length === 0) continue
    unassigned.pop()
    queue.push(thread)
  }
}

/** Adds one standby to each task. Existing copies are kept first, so that new ones do not displace them. */
function assignStandbys(tasks: readonly Task[], processes: readonly Process[], fairLoad: number): void {
  const homeless: Task[] = []
  for (const task of tasks) {
    const allowed = bestPlaces(task, processes)
    const keeper = task.previous.find((thread) => thread.load < fairLoad && allowed.includes(thread.process))
    if (keeper === undefined) homeless.push(task)
    else give(task, 'standbyTasks', keeper)
  }
  for (const task of homeless) {
    const { threads } = bestPlaces(task, processes).reduce((a, b) =>
      b.load / b.threads.length < a.load / a.threads.length ? b : a,
    )
    give(
      task,
      'standbyTasks',
      threads.reduce((a, b) => (b.load < a.load ? b : a)),
    )
  }
}

/** Returns the processes without the task that have the fewest tags in common with its holders. */
function bestPlaces({ holders }: Task, processes: readonly Process[]): readonly Process[] {
  const free = processes.filter((candidate) => !holders.includes(candidate))
  if (free[0]?.tags.length === 0) return free
  const overlaps = free.map(
    ({ tags }) => tags.filter((tag, index) => holders.some((holder) => holder.tags[index] === tag)).length,
  )
  const least = overlaps.reduce((a, b) => Math.min(a, b))
  return free.filter((_, index) => overlaps[index] === least)
}
