/**
 * The observations from which health is derived. Every field is required, so that no collector can omit one. Null means
 * that a value was not observed.
 */
import type { Address } from '../address.ts'
import type { Fault } from '../faults.ts'
import type { NodeId } from '../ids.ts'
import type { PartitionReplicas } from '../partition-problems.ts'
import type { BrokerHealth } from './reports.ts'
import type { DiskTrend, WarningFacts, LossReport } from './warning.ts'

/** The volume of a broker's data directory. */
export interface DiskFacts {
  readonly totalBytes: number
  /** Zero while the broker rejects writes for lack of space. */
  readonly freeBytes: number
}

/** The store of one broker. The schema of DescribeStore explains the fields. */
export interface StoreEntry {
  readonly broker: number
  readonly isFinalized: boolean
  readonly format: number
  readonly journalBytes: number
  readonly segmentBytes: number
  readonly unmigratedBytes: number
  readonly drainProblem: string | null
  readonly missingFiles: number
  readonly firstMissingFile: string | null
  readonly unreadableFile: string | null
  /** Null for a release without a scrubber. */
  readonly scrubber: ScrubFacts | null
}

/** The results of a broker's scrubber. The counts start at 0 with each process. */
export interface ScrubFacts {
  /** The time since the last complete pass, or null if there has been none. */
  readonly lastPassAgeMs: number | null
  readonly verifiedBytes: number
  readonly findings: number
  readonly lastFinding: string | null
  /** The number of logs that are corrupt now, whichever reader has found that. */
  readonly unrepairedLogs: number
  /** The name and the first corrupt range of one of those logs. */
  readonly firstUnrepaired: string | null
}

interface PeerReport {
  /** The cluster ids of this broker and of a peer, if they differ. */
  readonly clusterMismatch: string | null
}

/** A broker's responses about itself. Apache Kafka and earlier releases provide only some of them. */
export interface BrokerFacts {
  /** The outcome at the client listener. `absent` means that nothing listens there, or another node does. */
  readonly contact: 'responds' | 'absent' | 'silent' | 'notAsked'
  /** The reason why a broker has not reported everything that it can report. */
  readonly gap: string | null
  readonly disk: DiskFacts | null
  readonly isCordoned: boolean | null
  readonly verdicts: BrokerHealth | null
  readonly store: StoreEntry | null
  readonly trend:
    | (DiskTrend & LossReport & PeerReport & Pick<WarningFacts, 'absences' | 'inMaintenance' | 'rejections'>)
    | null
  readonly faults: readonly Fault[] | null
}

/** The facts of a node that was not asked, such as a dedicated controller. */
export const notAsked: BrokerFacts = {
  contact: 'notAsked',
  gap: null,
  disk: null,
  isCordoned: null,
  verdicts: null,
  store: null,
  trend: null,
  faults: null,
}

/** The observations of one node. */
export interface NodeFacts extends BrokerFacts {
  readonly id: NodeId
  /** The client address, or null for a dedicated controller. */
  readonly address: Address | null
  readonly rack: string | null
  /** The state of the process, which is known only for the nodes of a local cluster. */
  readonly process: 'running' | 'paused' | 'stopped' | 'dead' | null
  /** The value in the metadata, which is only the last known one without an active controller. */
  readonly fenced: boolean | null
  /** Whether the active controller sees the node fetch the metadata log and keep up with it. */
  readonly isFollowing: boolean | null
}

/** A partition with its reassignment. */
export interface PartitionFacts extends PartitionReplicas {
  /** The empty string if ACLs hide the topic. */
  readonly topic: string
  /** Undefined if ACLs hide the topic. */
  readonly partition?: number
  readonly removing: readonly NodeId[]
  /** The topic's setting, or 1 if no problem or warning can depend on it. */
  readonly minInsyncReplicas: number
}

/** The active controller. A cluster with ZooKeeper has one, but no voters. */
export type ControllerFacts =
  | { readonly kind: 'active'; readonly voters: readonly NodeId[]; readonly silences: WarningFacts['absences'] }
  | { readonly kind: 'none' | 'unknown'; readonly reason: string }

/** The observations of a cluster. */
export interface HealthFacts {
  readonly controller: ControllerFacts
  readonly nodes: readonly NodeFacts[]
  readonly partitions: readonly PartitionFacts[] | null
  /** The reason why `partitions` may lack some, or undefined if it has all. */
  readonly incomplete: string | undefined
  readonly forks: readonly { readonly nodeId: NodeId; readonly message: string }[]
}
