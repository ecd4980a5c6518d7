/** A warning of the health model, and the observations from which warnings are derived. */
import type { ClientRejection } from '../client-rejections.ts'
import type { Millis, NodeId } from '../ids.ts'

/** A condition that may lead to an outage. */
export interface Warning {
  readonly kind:
    | 'possibleLoss'
    | 'diskFilling'
    | 'longAbsence'
    | 'quorumInRack'
    | 'partitionsInRack'
    | 'leaderImbalance'
    | 'maintenance'
    | 'rejectedClient'
  /** The nodes that the warning is about, if any. */
  readonly nodes: readonly NodeId[]
  /** A phrase of a few words. */
  readonly summary: string
  /** Full sentences with the evidence, and with any steps that must precede the command. */
  readonly message: string
  /** The command that fixes the condition. Words in capitals are placeholders. */
  readonly command: string
}

/** The free space of a broker, and the growth of its replicas in the observed period. */
export interface DiskTrend {
  readonly nodeId: NodeId
  readonly freeBytes: number
  readonly observedMs: Millis
  readonly growthBytes: number
  /** The topics that have grown most, in descending order. */
  readonly topics: readonly { readonly name: string; readonly growthBytes: number }[]
}

/** The recent elections that may have lost records. The schema of DescribeTrends explains the fields. */
export interface LossReport {
  readonly lossCount: number
  readonly lossAgeMs: Millis
  readonly lossPartitions: readonly { readonly topic: string; readonly partition: number }[]
}

/** A partition, with the replicas that it will have after any reassignment in progress. */
export interface PlacedPartition {
  readonly topic: string
  readonly leader: NodeId
  readonly replicas: readonly NodeId[]
  readonly minInsyncReplicas: number
}

/** The observations from which warnings are derived. */
export interface WarningFacts {
  readonly brokers: readonly {
    readonly id: NodeId
    readonly rack: string | null
    readonly fenced: boolean
    readonly isCordoned: boolean
  }[]
  readonly voters: readonly NodeId[]
  readonly partitions: readonly PlacedPartition[]
  readonly inMaintenance: readonly NodeId[]
  readonly losses: readonly LossReport[]
  readonly disks: readonly DiskTrend[]
  /** The clients that brokers keep rejecting. */
  readonly rejections?: readonly ClientRejection[]
  /** Lower bounds for the time for which nodes have been down. A node may be listed once for each observer. */
  readonly absences: readonly { readonly nodeId: NodeId; readonly absentMs: Millis }[]
  /** The command that brings an absent node back, if it belongs to a local cluster. */
  readonly revivals: ReadonlyMap<NodeId, string | null>
}
