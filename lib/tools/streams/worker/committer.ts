/**
 * Commits the work of tasks. Output records, changelog records and offsets are committed in one transaction, and the
 * local state is written afterwards. After a crash between the two, the missing state is restored from the changelog.
 */
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { Membership } from '../../../client/admin/group-offsets.ts'
import { deleteRecords } from '../../../client/admin/topics.ts'
import type { BatchOutcome } from '../../../client/producer/batch-queue.ts'
import { PlainWriter, type PositionWriter, TransactionalWriter } from '../../../client/producer/position-writer.ts'
import type { BatchingProducer, ProducerRecord } from '../../../client/producer/producer.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { bufferOf } from '../core/state-format.ts'
import type { OutputRecord, Plan, StateValue } from '../core/types.ts'
import type { StateDatabase, StoredPosition } from '../state/state-database.ts'
import type { StoreChanges } from '../state/task-state.ts'
import type { RunningTask, TaskCommit } from './running-task.ts'

interface CommitterDeps {
  readonly plan: Plan
  readonly cluster: Cluster
  readonly producerCluster: Cluster
  readonly database: StateDatabase
  readonly isTransactional: boolean
}

/** The transaction timeout, as in Kafka Streams. It is short because an abandoned transaction blocks consumers. */
const transactionMs: Millis = 10_000
const trimMs: Millis = 30_000
const requestMs: Millis = 10_000

/** Commits tasks. Calls of `commit` must not overlap. */
export class Committer {
  readonly #deps: CommitterDeps
  #writer: PositionWriter | undefined
  /** For each changelog partition, the offset after the last record that this process wrote. */
  readonly #ends = new Map<string, Offset>()
  /** The committed offsets of repartition topics. Records below them can be deleted. */
  readonly #read = new Map<string, { readonly topic: string; readonly partition: number; readonly offset: Offset }>()
  #trimmedAt: Millis

  constructor(deps: CommitterDeps) {
    this.#deps = deps
    this.#trimmedAt = deps.cluster.deps.clock.monotonic()
  }

  /** Aborts any transaction left open by this process or its predecessor. Called at startup and after a failure. */
  async recover(): Promise<void> {
    if (this.#writer !== undefined) return
    const { producerCluster: cluster, plan, database, isTransactional } = this.#deps
    const options = {
      timeoutMs: transactionMs,
      onOutcome: ({ topic, partition, baseOffset, records }: BatchOutcome) =>
        void this.#ends.set(partitionKey({ topic, partition }), baseOffset + records),
    }
    const writer = isTransactional
      ? new TransactionalWriter(cluster, plan.program, `${plan.program}-${database.id}`, options)
      : new PlainWriter(cluster, plan.program, options)
    await writer.begin()
    await writer.abort()
    this.#writer = writer
  }

  /**
   * Commits the work of these tasks in one transaction. Throws KafkaError or StorageError, after which all of the tasks
   * must restart from their last commit.
   */
  async commit(commits: readonly TaskCommit[], member: Membership): Promise<void> {
    const { cluster, database } = this.#deps
    const writer = this.#writer
    if (writer === undefined) return
    try {
      const now = cluster.deps.clock.now()
      const producer = await writer.begin()
      for (const { task, records, changes } of commits) {
        for (const record of records) {
          // Await only if the buffer is full, because creating a promise for each record would be slow.
          const room = producer.append(record.topic, toProducerRecord(record))
          if (room !== undefined) await room
        }
        for (const storeChanges of changes) await appendChanges(producer, storeChanges, task.partition, now)
      }
      await producer.flush()
      await writer.commit(
        commits.flatMap(({ positions }) => positions),
        member,
      )
      await database.write(
        commits.flatMap(({ changes }) => changes.flatMap(({ operations }) => operations)),
        commits.flatMap((commit) => this.#storedPositions(commit, now)),
      )
    } catch (error) {
      this.#writer = undefined
      await writer.abort()
      throw error
    }
    for (const { task, positions } of commits) {
      task.written()
      for (const position of positions)
        if (task.isInternal(position.topic)) this.#read.set(partitionKey(position), position)
    }
  }

  /**
   * Deletes processed records from repartition topics, and marks the local state of these tasks as still up to date.
   */
  async cleanUp(tasks: Iterable<RunningTask>): Promise<void> {
    const { cluster, database } = this.#deps
    const { clock } = cluster.deps
    if (clock.monotonic() - this.#trimmedAt < trimMs) return
    this.#trimmedAt = clock.monotonic()
    const at = clock.now()
    const complete = Array.from(tasks, ({ part, partition }) =>
      part.stores.flatMap((store) => {
        const position = database.position({ store, partition })
        return position === undefined ? [] : { ...position, store, partition, at }
      }),
    ).flat()
    if (complete.length > 0) await database.write([], complete)
    const read = [...this.#read.values()]
    this.#read.clear()
    await Promise.all(
      read.map(({ topic, partition, offset }) => deleteRecords(cluster, topic, partition, offset, requestMs)),
    )
  }

  #storedPositions({ task, changes, positions }: TaskCommit, at: Timestamp): readonly StoredPosition[] {
    const { part, partition } = task
    return part.stores.flatMap((store) => {
      const stored = this.#deps.database.position({ store, partition })
      const read = positions.find(({ topic }) => topic === store.changelog)
      const offset = store.isTable
        ? read?.offset
        : changes.some((change) => change.store === store)
          ? this.#ends.get(partitionKey({ topic: store.changelog, partition }))
          : undefined
      // A Produce response has no epoch. If the known one is outdated, the next start merely restores the state.
      const leaderEpoch = store.isTable
        ? read?.leaderEpoch
        : this.#deps.cluster.knownTopic(store.changelog)?.partitions[partition]?.leaderEpoch
      return stored === undefined || offset === undefined
        ? []
        : { ...stored, store, partition, offset, leaderEpoch, at }
    })
  }
}

async function appendChanges(
  producer: BatchingProducer,
  { store, operations, prefixBytes }: StoreChanges,
  partition: number,
  timestamp: Timestamp,
): Promise<void> {
  if (store.isTable) return
  for (const operation of operations) {
    const value = operation.type === 'put' ? operation.value : null
    const key = operation.key.subarray(prefixBytes)
    const room = producer.append(store.changelog, { key, value, partition, timestamp })
    if (room !== undefined) await room
  }
}

/** Consecutive results usually share their headers. */
let lastHeaders: { readonly given?: OutputRecord['headers']; readonly named: NonNullable<ProducerRecord['headers']> } =
  { named: [] }

function toProducerRecord({ partition, key, value, timestamp, headers }: OutputRecord): ProducerRecord {
  // This is the fast path for most records. Building the optional fields would double the cost.
  if (headers.length === 0 && partition === undefined) return { key: toBuffer(key), value, timestamp }
  if (headers !== lastHeaders.given)
    lastHeaders = { given: headers, named: headers.map(([name, content]) => ({ key: name, value: toBuffer(content) })) }
  const record = { key: toBuffer(key), value, timestamp, headers: lastHeaders.named }
  return partition === undefined ? record : { ...record, partition }
}

function toBuffer(value: StateValue | null): Buffer | null {
  return value === null ? null : bufferOf(value)
}
