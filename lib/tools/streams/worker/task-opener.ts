/** Starts tasks from their last commit: fetches their offsets and restores their state. */
import type { Millis, Offset } from '../../../common/ids.ts'
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { LeaderEpochs } from '../../../client/consumer/leader-epochs.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import { SubtopologyTask } from '../core/task.ts'
import { storeAhead } from '../core/rows-ahead.ts'
import type { Plan, Store, Subtopology } from '../core/types.ts'
import type { ChangelogReader } from '../state/changelog-reader.ts'
import type { StateDatabase } from '../state/state-database.ts'
import { CacheBudget, TaskState } from '../state/task-state.ts'
import { checkInputs } from './added-partitions.ts'
import { type InputStart, RunningTask } from './running-task.ts'
import { collectShapes, type StartedWith } from './state-shapes.ts'
import { parseNotes } from './task-notes.ts'
import { identitiesOf } from './input-identities.ts'

/** Dependencies for starting tasks. */
export interface TaskDeps {
  readonly plan: Plan
  readonly cluster: Cluster
  readonly database: StateDatabase
  readonly changelogs: ChangelogReader
}

const timeoutMs: Millis = 30_000
/** The size of the state cache that all tasks share. */
const cacheBytes = 64 << 20

/** Opens tasks of one program. */
export class TaskOpener {
  readonly #deps: TaskDeps
  readonly #coordinator: GroupCoordinator
  readonly #startedWith: string
  readonly #cache = new CacheBudget(cacheBytes)

  constructor(deps: TaskDeps) {
    this.#deps = deps
    const state: StartedWith = {
      at: deps.cluster.deps.clock.now(),
      shapes: collectShapes(deps.plan),
      topicIds: identitiesOf(deps.plan),
    }
    this.#startedWith = JSON.stringify(state)
    this.#coordinator = new GroupCoordinator(deps.cluster, deps.plan.program)
  }

  /**
   * Opens the tasks whose inputs are these partitions, and stops early once `isCancelled` returns true. Throws
   * KafkaError, StorageError, InputChangedError, or an error from a task.
   */
  async open(partitions: readonly NamedPartition[], isCancelled: () => boolean): Promise<readonly RunningTask[]> {
    // Every process runs this check after a rebalance, so an old plan and a new plan never run side by side.
    await checkInputs(this.#deps.cluster, this.#deps.plan)
    const starts = await this.#starts(partitions)
    const opening = this.#deps.plan.parts.flatMap((part) =>
      Array.from({ length: part.partitions }, async (_, partition) => {
        const inputs = part.inputs.flatMap(({ topic }) => starts.get(partitionKey({ topic, partition })) ?? [])
        const task =
          inputs.length > 0 && !isCancelled() ? await this.#openTask(part, partition, inputs, isCancelled) : undefined
        return task ?? []
      }),
    )
    return (await Promise.all(opening)).flat()
  }

  async #openTask(
    part: Subtopology,
    partition: number,
    inputs: readonly InputStart[],
    isCancelled: () => boolean,
  ): Promise<RunningTask | undefined> {
    const { plan, database, changelogs, cluster } = this.#deps
    const ahead = part.stores.filter(({ isJoined }) => isJoined).map(storeAhead)
    const startOf = ({ isTable, changelog }: Store): InputStart | undefined =>
      isTable ? inputs.find(({ topic }) => topic === changelog) : undefined
    await Promise.all(
      part.stores.map((store) => changelogs.restore({ store, partition }, { to: startOf(store)?.offset })),
    )
    if (isCancelled()) return undefined
    // Load the look-ahead rows first, because the row that a record joins with may be at the very end of the table.
    await Promise.all(
      ahead.map((store) => {
        const { offset = 0, end = 0 } = startOf(store) ?? {}
        return changelogs.restore({ store, partition }, { from: offset, to: end })
      }),
    )
    if (isCancelled()) return undefined
    const state = await TaskState.open(database, [...part.stores, ...ahead], partition, this.#cache)
    if (isCancelled()) return undefined
    const committed = inputs.flatMap(({ topic, offset, notes }) =>
      notes === undefined ? [] : { topic, partition, nextOffset: offset, metadata: notes.metadata },
    )
    const task = new SubtopologyTask(plan, part, partition, state, committed)
    const [now, wallClock] = [cluster.deps.clock.monotonic(), cluster.deps.clock.now()]
    return new RunningTask({ part, partition, task, state, inputs, now, wallClock, startedWith: this.#startedWith })
  }

  /** Returns the starting offset and the current end offset of each input. */
  async #starts(partitions: readonly NamedPartition[]): Promise<ReadonlyMap<string, InputStart>> {
    const { cluster } = this.#deps
    const bounds = async (timestamp: number): Promise<readonly Offset[]> => {
      const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }))
      return (await listOffsets(cluster, queries, timeoutMs, 'readCommitted')).map(({ offset }) => offset)
    }
    const [stored, firsts, ends] = await Promise.all([
      fetchOffsets(this.#coordinator, partitions, timeoutMs),
      bounds(earliestTimestamp),
      bounds(latestTimestamp),
    ])
    const committed = new Map(stored.map((entry) => [partitionKey(entry), entry]))
    return new Map(
      partitions.map(({ topic, partition }, index) => {
        const lastCommit = committed.get(partitionKey({ topic, partition }))
        const notes = lastCommit === undefined ? undefined : parseNotes(lastCommit.metadata)
        const offset = lastCommit?.offset ?? firsts[index] ?? 0
        const epochs = LeaderEpochs.committed(offset, lastCommit?.leaderEpoch ?? -1)
        const start = { topic, offset, epochs, end: ends[index] ?? 0, notes }
        return [partitionKey({ topic, partition }), start]
      }),
    )
  }
}
