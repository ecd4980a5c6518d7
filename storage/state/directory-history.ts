/**
 * The run history of a data directory, which a node uses to verify that it is starting from the same directory as last
 * time.
 */
import type { BrokerEpoch, DirectoryId, NodeId, Offset, Uuid } from '../../lib/common/ids.ts'

/** One run of a voter on its data directory. */
export interface VoterRun {
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  readonly runNumber: number
  readonly incarnationId: Uuid
}

/** The history of a data directory. It is stored as JSON, so its keys are part of the disk format. */
export interface DirectoryHistory {
  /** The number of the latest run. It increases with every startup. */
  readonly runNumber: number
  /** The incarnation ids of the latest runs, oldest first. */
  readonly recentRuns: readonly Uuid[]
  /** The first run that can be verified. The directory has the ids of this run and all later runs. */
  readonly firstCheckedRun: number
  /** The broker epoch of the latest registration, or -1 (KIP-966). */
  readonly brokerEpoch: BrokerEpoch
  /** Identifies the bootstrap that created the cluster, or null if unknown. */
  readonly origin: string | null
  /**
   * Why the metadata log may be missing entries that this node has acknowledged, until it has caught up with a leader.
   * `copied`: the files were copied while a node had them open. `outdated`: another node has seen a later run.
   */
  readonly suspicion: 'copied' | 'outdated' | null
  /** True if this directory has been in the committed voter set. Earlier releases omit this key. */
  readonly wasVoter?: boolean
  /**
   * The metadata offset at which this node rejoined its cluster after a fork, as written by version 0.3.0. Replica
   * removals before this offset do not justify deleting a local log.
   */
  readonly fork?: { readonly rejoinedAt?: Offset }
  /**
   * The metadata offset at which the broker registered after this directory was restored. Replica removals before this
   * offset do not justify deleting a local log, because the other replicas may have been restored from older copies.
   */
  readonly restoredAt?: Offset
  /** The latest run of each other voter that this node has been connected to. */
  readonly voterRuns: readonly VoterRun[]
}
