/** Implements `samsa quorum recover`, which starts a new quorum from the data directory of a stopped node. */
import type { NodeId, Offset, Timestamp, Uuid } from '../../../common/ids.ts'
import { lastCompleteReplicas, nextGenerationStart, recoveredImage } from '../../controller/forced-recovery.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { MetadataVoter } from '../../metadata/records.ts'
import { decodeEntry } from '../../quorum/record-codec.ts'
import { encodeSnapshot } from '../../quorum/snapshot-codec.ts'
import { storedImage } from '../../quorum/stored-image.ts'
import type { Identity, Lineage, Store } from '../../../../storage/types.ts'
import { isFormatted } from '../../membership/identity.ts'
import { StartError } from '../../../common/start-error.ts'
import { emptyHistory, supersede } from './history-rules.ts'
import type { EpochId } from '../../../common/epoch-ids.ts'
import { forkProof } from '../../quorum/fork-proof.ts'
import { complete } from '../../../common/steps.ts'

/** A partition for which the surviving node may be missing acknowledged records. */
export interface PartitionAtRisk {
  readonly topic: string
  readonly partition: number
  readonly replicas: readonly NodeId[]
  /** The replicas that were last known to have all acknowledged records. */
  readonly complete: readonly NodeId[]
}

/** The effects of a recovery. */
export interface RecoveryPlan {
  readonly clusterId: Uuid
  readonly nodeId: NodeId
  /** The voters that lose their vote. */
  readonly removedVoters: readonly MetadataVoter[]
  readonly metadata: {
    /** The node whose copy of the metadata is used. */
    readonly nodeId: NodeId
    readonly endOffset: Offset
    /** The time of the last metadata change, or -1 if unknown. */
    readonly timestamp: Timestamp
    /** True if the last entries of the metadata log were corrupt and are left out. */
    readonly isTruncated: boolean
  }
  readonly topics: number
  readonly partitions: number
  readonly atRisk: readonly PartitionAtRisk[]
}

/** A recovery that has not changed anything yet. */
export interface QuorumRecovery {
  readonly plan: RecoveryPlan
  /** Writes the new quorum. A crash leaves either the old or the new one. Throws StorageError. */
  execute(now: Timestamp): Promise<void>
}

/**
 * Plans a recovery that makes the node of `store` the only voter, with the metadata in `source`, which is usually the
 * same store. `epochId` identifies the generation. Throws StartError if the stores are not suitable.
 */
export async function planRecovery(store: Store, source: Store, epochId: EpochId): Promise<QuorumRecovery> {
  const [identity, sourceIdentity] = [identityOf(store), identityOf(source)]
  const { clusterId, nodeId, directoryId } = identity
  if (sourceIdentity.clusterId !== clusterId)
    throw new StartError(`the directories belong to different clusters, ${clusterId} and ${sourceIdentity.clusterId}.`)
  const image = await storedImage(source.metadata)
  const { voters } = image.voters
  if (voters.length === 0)
    throw new StartError(
      `the directory of node ${sourceIdentity.nodeId} has no metadata.\n` +
        '  Use the directory of a node that ran in the cluster. For a replaced controller, pass one with --metadata-from.',
    )
  const lineage = recoveredLineage(store, source, epochId)
  const partitions = [...image.topicsById.values()].flatMap(({ name, partitions: all }) =>
    all.map((partition) => ({
      topic: name,
      partition: partition.partition,
      replicas: partition.replicas,
      complete: lastCompleteReplicas(partition),
    })),
  )
  const plan: RecoveryPlan = {
    clusterId,
    nodeId,
    removedVoters: voters.filter(({ id }) => id !== nodeId),
    metadata: {
      nodeId: sourceIdentity.nodeId,
      endOffset: image.endOffset,
      timestamp: await lastChange(source),
      isTruncated: source.metadata.lostEntries,
    },
    topics: image.topicsById.size,
    partitions: partitions.length,
    atRisk: partitions.filter(({ complete }) => !complete.includes(nodeId) || !hasOwnLogs(image, identity)),
  }
  // The address may be outdated or empty. The voter updates it when it starts.
  const voter = { id: nodeId, directoryId, address: voters.find(({ id }) => id === nodeId)?.address ?? '' }
  return { plan, execute: (now) => writeQuorum(store, source, image, voter, lineage, now) }
}

/** Continues the lineage of `source` with an epoch that covers everything after its committed entries. */
function recoveredLineage(store: Store, source: Store, epochId: EpochId): Lineage {
  const start = nextGenerationStart(
    [store, source].flatMap(({ metadata }) => [metadata.endOffset, metadata.quorumState?.epoch ?? 0]),
  )
  if (start >= 2 ** 31)
    throw new StartError(
      'the cluster has no epochs left for another recovery.\n  Restore a backup or a dump into a new cluster.',
    )
  const { epochs = [], committedEnd = 0 } = source.metadata.lineage ?? {}
  const earlier = epochs.map((epoch) => ({ ...epoch, startOffset: Math.min(epoch.startOffset, committedEnd) }))
  const first = { epoch: start, startOffset: committedEnd, id: epochId }
  const lineage = { epochs: [...earlier, first], committedEnd: start, endOffset: start }
  const proof = forkProof(lineage, store.metadata.lineage ?? lineage)
  if (proof === undefined || store.logs.partitions().length === 0) return lineage
  throw new StartError(
    `the records in the directory belong to another history than the metadata: ${proof}.\n` +
      '  Set the directory aside, and recover into a new one with --node-id.',
  )
}

function hasOwnLogs({ brokers }: MetadataImage, { nodeId, directoryId }: Identity): boolean {
  return brokers.get(nodeId)?.directoryId === directoryId
}

function identityOf(store: Store): Identity {
  if (store.identity !== undefined && isFormatted(store)) return store.identity
  throw new StartError('the directory does not belong to a cluster yet.\n  Use the directory of a node that ran in it.')
}

async function lastChange({ metadata }: Store): Promise<Timestamp> {
  const [last] = await metadata.read(metadata.endOffset - 1, 1)
  return last === undefined ? -1 : decodeEntry(last.bytes).timestamp
}

/**
 * The new log begins with a snapshot far beyond the end of every other node's log. Each of those nodes replaces its
 * metadata with that snapshot when it connects, unless its history has forked from `lineage`.
 */
async function writeQuorum(
  store: Store,
  source: Store,
  image: MetadataImage,
  voter: MetadataVoter,
  lineage: Lineage,
  now: Timestamp,
): Promise<void> {
  const recovered = recoveredImage(image, voter, lineage.endOffset)
  const bytes = complete(encodeSnapshot(recovered))
  await store.metadata.write({
    quorumState: { epoch: recovered.epoch, votedFor: undefined, votedForDirectory: undefined, recovering: false },
    install: { endOffset: recovered.endOffset, epoch: recovered.epoch, bytes },
    truncateTo: undefined,
    append: [],
    lineage,
  })
  // Other nodes may have seen later runs of this node. The operator has declared this directory to be the current one.
  const { fork: _, ...history } = store.history ?? {
    ...emptyHistory,
    brokerEpoch: image.brokers.get(voter.id)?.brokerEpoch ?? -1,
  }
  const seen = source.history?.voterRuns.find(({ nodeId }) => nodeId === voter.id)
  await store.saveHistory({
    // Base the run number on the clock. A fixed increment would not exceed the run numbers that were used after an
    // earlier recovery from the same backup.
    ...supersede(history, Math.max(seen?.runNumber ?? 0, Math.floor(now))),
    origin: source.history?.origin ?? null,
    suspicion: null,
  })
}
