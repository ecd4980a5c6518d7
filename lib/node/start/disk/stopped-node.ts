/** Inspects and repairs the data directory of a stopped node. The node cannot start while the directory is open. */
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { unpooled } from '../../../common/buffer-pool.ts'
import type { NodeId, Offset, TopicId, TopicPartition } from '../../../common/ids.ts'
import type { LogPage, StoredFault } from '../../../client/admin/stored-log.ts'
import { decodeRecords, UnknownFormatError } from '../../quorum/record-codec.ts'
import { storedImage } from '../../quorum/stored-image.ts'
import type { DirectoryHistory } from '../../../../storage/state/directory-history.ts'
import { type InspectedStore, inspectStore } from '../../../../storage/inspect.ts'
import { openStore } from '../../../../storage/open.ts'
import { StorageError, type Store } from '../../../../storage/types.ts'
import type { AbortedTransaction } from '../../../../storage/state/transaction-index.ts'
import { type QuarantinedLog, quarantinedLogs } from '../../broker/divergence/quarantined-logs.ts'
import { planRecovery, type QuorumRecovery } from './quorum-recovery.ts'
import { StartError } from '../../../common/start-error.ts'
import { silentLogger } from '../process/logger.ts'
import { systemClock, systemRandom } from '../../../common/system-deps.ts'
import { epochIdOf } from '../../../common/epoch-ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'

const formatFile = 'samsa-format'
const pageBytes = 1 << 20

/** The stored log of one replica. */
export interface StoppedLog {
  readonly topicPartition: TopicPartition
  /** The topic name, or null if this node's metadata has no such topic. */
  readonly topic: string | null
}

/** An open data directory, which the caller must close. */
export interface StoppedNode {
  readonly nodeId: NodeId
  readonly logs: readonly StoppedLog[]
  /** Reads a page of a log, in the same form as a running node's response to DumpLog. */
  read(log: StoppedLog, from: Offset): Promise<LogPage>
  verify(log: StoppedLog, progress: (bytes: number) => void): Promise<readonly StoredFault[]>
  /** The aborted transactions that overlap the offsets [from, to). */
  abortedTransactions(log: StoppedLog, from: Offset, to: Offset): Promise<readonly AbortedTransaction[]>
  quarantined(): Promise<readonly QuarantinedLog[]>
  /** Deletes logs permanently. */
  remove(logs: readonly QuarantinedLog[]): Promise<void>
  /**
   * Clears the `copied` suspicion, for a directory that was copied after its node had exited. Returns the previous
   * suspicion. `outdated` is not cleared, because another node has proven it.
   */
  trust(): Promise<DirectoryHistory['suspicion']>
  /** Plans to make this node the only voter, with the metadata of `source`. Throws StartError. */
  planRecovery(source: StoppedNode): Promise<QuorumRecovery>
  /** The open store, for `planRecovery` of another node. */
  readonly store: Store
  close(): Promise<void>
}

/** Whether a directory is a node's data directory. */
export async function isNodeDirectory(directory: string): Promise<boolean> {
  return access(join(directory, formatFile)).then(
    () => true,
    () => false,
  )
}

/** Formats a new directory for a node of the cluster of `source`. Without a directory, the store is in memory. */
export async function createStoppedNode(
  directory: string | undefined,
  nodeId: NodeId,
  source: StoppedNode,
): Promise<StoppedNode> {
  const node = await openStoppedNode(directory)
  const clusterId = source.store.identity?.clusterId ?? ''
  await node.store.saveIdentity({ clusterId, nodeId, directoryId: systemRandom.uuid(), initialVoters: [] })
  return { ...node, nodeId }
}

/** Opens a data directory. Throws StorageError, which has the kind `locked` while the node is running. */
export async function openStoppedNode(directory: string | undefined): Promise<StoppedNode> {
  const store = await openStore({
    directory,
    defersDrain: true,
    format: 3,
    clock: systemClock,
    logger: silentLogger,
    onFailure: () => undefined,
  })
  return stoppedNode({ store, close: () => store.close() })
}

/** Like `openStoppedNode`, but changes nothing in the directory, which may be read-only. Repairs have no effect. */
export async function inspectStoppedNode(directory: string): Promise<StoppedNode> {
  return stoppedNode(await inspectStore(directory, { clock: systemClock, logger: silentLogger }))
}

/** Reads the identity and the metadata of a directory without changing it. Throws StorageError. */
export async function inspectMembership(
  directory: string,
): Promise<{ readonly identity: Store['identity']; readonly image: MetadataImage }> {
  const opened = await inspectStore(directory, { clock: systemClock, logger: silentLogger })
  try {
    return { identity: opened.store.identity, image: await storedImage(opened.store.metadata) }
  } finally {
    await opened.close()
  }
}

async function stoppedNode(opened: InspectedStore): Promise<StoppedNode> {
  const { store } = opened
  try {
    const names = await namesIn(store)
    const logs = store.logs
      .partitions()
      .map((topicPartition) => ({ topicPartition, topic: names.get(topicPartition.topicId) ?? null }))
    const nodeId = store.identity?.nodeId ?? -1
    return {
      nodeId,
      logs: logs.sort((a, b) =>
        (a.topic ?? '') === (b.topic ?? '')
          ? a.topicPartition.partition - b.topicPartition.partition
          : (a.topic ?? '') < (b.topic ?? '')
            ? -1
            : 1,
      ),
      async read({ topicPartition }, from) {
        const log = await store.logs.open(topicPartition)
        const { logStartOffset, storedEndOffset, sizeBytes, isDamaged, segments } = log
        const offset = Math.max(from, logStartOffset)
        const limits = { maxBytes: pageBytes, endOffset: storedEndOffset, atLeastOne: true }
        const slice =
          offset >= storedEndOffset ? { batches: [], nextOffset: storedEndOffset } : await log.read(offset, limits)
        const highWatermark = store.logs.savedHighWatermark(topicPartition) ?? -1
        const next = slice.batches.length === 0 ? storedEndOffset : slice.nextOffset
        return {
          nodeId,
          logStartOffset,
          highWatermark,
          storedEndOffset,
          sizeBytes,
          isDamaged,
          segments,
          nextOffset: next,
          batches: slice.batches.map(unpooled),
        }
      },
      async verify({ topicPartition }, progress) {
        await store.logs.open(topicPartition)
        return store.logs.verify(topicPartition, progress)
      },
      ...repairs(store),
      close: () => opened.close(),
    }
  } catch (error) {
    await opened.close()
    throw error
  }
}

function repairs(store: Store): Omit<StoppedNode, 'nodeId' | 'logs' | 'read' | 'verify' | 'close'> {
  return {
    store,
    async abortedTransactions({ topicPartition }, from, to) {
      const { transactions } = await store.logs.open(topicPartition)
      return transactions.aborted.filter(({ firstOffset, lastOffset }) => lastOffset >= from && firstOffset < to)
    },
    async quarantined() {
      // The metadata cannot be replayed past a corrupt entry, so logs that later entries assign would look quarantined.
      if (store.metadata.lostEntries)
        throw new StartError(
          'the metadata log of this directory is corrupt.\n  Start the node, so that it fetches the log again.',
        )
      return quarantinedLogs(store.logs, store.identity?.nodeId ?? -1, await storedImage(store.metadata))
    },
    async remove(logs) {
      for (const { topicPartition } of logs) await store.logs.delete(topicPartition)
    },
    async trust() {
      const { history } = store
      if (history?.suspicion === 'copied') await store.saveHistory({ ...history, suspicion: null })
      return history?.suspicion ?? null
    },
    planRecovery: (source) => planRecovery(store, source.store, epochIdOf(systemRandom.uuid())),
  }
}

/**
 * Returns the topic names by id. The metadata log cannot be replayed past a corrupt entry, but the readable entries
 * after it still reveal names, possibly of topics that have since been deleted. If two topics had the same name, the
 * later topic keeps it.
 */
async function namesIn(store: Store): Promise<ReadonlyMap<TopicId, string>> {
  const { topicsByName } = await storedImage(store.metadata)
  const ids = new Map<string, TopicId>()
  if (store.metadata.lostEntries) {
    try {
      for await (const { bytes } of store.salvagedMetadata())
        for (const [name, topicId] of topicsCreatedIn(bytes)) ids.set(name, topicId)
    } catch (error) {
      // Topics without a name are shown by their id.
      if (!(error instanceof StorageError)) throw error
    }
  }
  for (const [name, { topicId }] of topicsByName) if (!ids.has(name)) ids.set(name, topicId)
  return new Map([...ids].map(([name, topicId]) => [topicId, name]))
}

function topicsCreatedIn(entry: Uint8Array): (readonly [string, TopicId])[] {
  try {
    return decodeRecords(entry).flatMap((record) =>
      record.type === 'topic' ? [[record.name, record.topicId] as const] : [],
    )
  } catch (error) {
    if (error instanceof UnknownFormatError) return []
    throw error
  }
}
