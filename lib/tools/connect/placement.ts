/** Determines the tasks of all connectors and which worker runs each task. */
import { byCodeUnits } from '../../common/lists.ts'
import { maxTasks } from './config.ts'
import { kindOf } from './connectors.ts'
import type { StoredConnector } from './state.ts'

/** Returns the number of tasks of a connector. */
export function taskCount({ config, target }: StoredConnector): number {
  if (target === 'STOPPED') return 0
  const requested = kindOf(config) === 'sink' ? Math.floor(Number(config['tasks.max'])) : 1
  return requested >= 1 ? Math.min(requested, maxTasks) : 1
}

/** A task and its partition. The task runs on the worker to which the group assigns that partition. */
export interface PlacedTask {
  readonly name: string
  readonly task: number
  readonly connector: StoredConnector
  readonly partition: number
}

/**
 * Spreads tasks evenly over the partitions, of which each worker is assigned a range. Tasks are sorted by number first,
 * so the tasks of one sink end up far apart. Adding a connector moves few existing tasks.
 */
export function placeTasks(
  connectors: ReadonlyMap<string, StoredConnector>,
  partitions: number,
): ReadonlyMap<string, PlacedTask> {
  const tasks = [...connectors].flatMap(([name, connector]) =>
    Array.from({ length: taskCount(connector) }, (_, task) => ({ name, task, connector })),
  )
  tasks.sort((a, b) => a.task - b.task || byCodeUnits(a.name, b.name))
  return new Map(
    tasks.map((entry, index) => [
      `${entry.name}/${entry.task}`,
      { ...entry, partition: Math.floor(((index + 0.5) * partitions) / tasks.length) },
    ]),
  )
}
