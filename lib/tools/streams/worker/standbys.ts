/**
 * Standby replicas: local copies of the state of all tasks, so that this process can take over any task immediately.
 */
import type { Millis } from '../../../common/ids.ts'
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { StorePartition } from '../state/state-database.ts'
import type { TaskDeps } from './task-opener.ts'

const requestMs: Millis = 10_000
/** The interval at which standby tables catch up with the program's committed offsets. */
const tablesMs: Millis = 5000

/** Follows the changelogs of the stores that no task in this process is restoring or updating. */
export class Standbys {
  readonly #deps: TaskDeps
  readonly #onRetry: (error: Error) => void
  readonly #changelogs: readonly StorePartition[]
  readonly #tables: readonly StorePartition[]
  /** The input partitions of this process's tasks, or undefined while the tasks are starting. */
  #own: ReadonlySet<string> | undefined

  constructor(deps: TaskDeps, onRetry: (error: Error) => void) {
    this.#deps = deps
    this.#onRetry = onRetry
    const all = deps.plan.parts.flatMap(({ stores, partitions }) =>
      stores.flatMap((store) => Array.from({ length: partitions }, (_, partition) => ({ store, partition }))),
    )
    this.#changelogs = all.filter(({ store }) => !store.isTable)
    this.#tables = all.filter(({ store }) => store.isTable)
  }

  /** Follows every changelog until a task starts to restore the same store. */
  follow(): void {
    this.#own = undefined
    for (const changelog of this.#changelogs) this.#deps.changelogs.follow(changelog).catch(this.#onRetry)
  }

  /** Notes that this process's tasks have started with these inputs. */
  started(inputs: readonly NamedPartition[]): void {
    this.#own = new Set(inputs.map(partitionKey))
  }

  /**
   * Updates standby tables until the changelog reader is closed. A table is read only up to the program's committed
   * offset, because its topic may be ahead of the program.
   */
  async followTables(): Promise<void> {
    const { cluster, plan, changelogs } = this.#deps
    const coordinator = new GroupCoordinator(cluster, plan.program)
    while (this.#tables.length > 0) {
      await cluster.delay(tablesMs)
      if (changelogs.isClosed) return
      const own = this.#own
      try {
        const offsets = await fetchOffsets(coordinator, null, requestMs)
        const committed = new Map(offsets.map((entry) => [partitionKey(entry), entry.offset]))
        for (const table of this.#tables) {
          const key = partitionKey({ topic: table.store.changelog, partition: table.partition })
          if (own !== undefined && own === this.#own && !own.has(key))
            changelogs.restore(table, { to: committed.get(key) ?? 0 }).catch(this.#onRetry)
        }
      } catch (error) {
        this.#onRetry(error as Error)
      }
    }
  }
}
