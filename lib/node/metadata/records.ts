/**
 * The records of the metadata log. Every change to the cluster state is a record. A record or field that earlier
 * releases must not ignore raises the version of its entry (entry-version.ts).
 */
import type {
  BrokerEpoch,
  DirectoryId,
  LeaderEpoch,
  NodeId,
  Offset,
  PartitionEpoch,
  ProducerId,
  TopicId,
  Uuid,
} from '../../common/ids.ts'
import {
  bool,
  boxedList,
  codeOf,
  list,
  message,
  oneOf,
  optional,
  sint32,
  text,
  type Type,
  uint32,
  uint64,
  type ValueOf,
} from '../../common/message.ts'
import { securityRecordTypes } from './security-records.ts'

const nodeId: Type<NodeId> = sint32
const brokerId = nodeId
const nodeIds = list(nodeId)
const changedNodeIds = optional(boxedList(nodeId))
const brokerEpoch: Type<BrokerEpoch> = uint64
const leaderEpoch: Type<LeaderEpoch> = uint32
const partitionEpoch: Type<PartitionEpoch> = uint32
const offset: Type<Offset> = uint64
const producerId: Type<ProducerId> = uint64
const topicId: Type<TopicId> = text
const directoryId: Type<DirectoryId> = text
const uuid: Type<Uuid> = text

/** A listener of a broker. */
export const endpoint = message({ listener: [1, text], host: [2, text], port: [3, uint32] })

/** The name, host and port of a broker's listener. */
export type Endpoint = ValueOf<typeof endpoint>

/** A voter of the metadata quorum, with its data directory and the address (host:port) of its peer listener. */
export const voter = message({ id: [1, nodeId], directoryId: [2, directoryId], address: [3, text] })

/** A voter of the metadata quorum, as stored in the metadata log. */
export type MetadataVoter = ValueOf<typeof voter>

const resourceTypes = { topic: 1, broker: 2, group: 3 } as const

/** Types of resources with configs, as in Kafka. */
export type ConfigResourceType = keyof typeof resourceTypes

const fencingReasons = {
  /** The broker sent no heartbeat in time, because it hangs or cannot reach the controller. */
  sessionTimeout: 1,
  /** The broker's connection closed and it did not reconnect, so it has probably crashed. */
  connectionLost: 2,
  /** Controlled shutdown. */
  shutDown: 3,
  /** The broker requested to be fenced. */
  asked: 4,
} as const

/** Why a broker was fenced. */
export type FencingReason = keyof typeof fencingReasons

const changeReasons = {
  brokerFenced: 1,
  /** The broker restarted with all its data. */
  brokerRegistered: 2,
  /** The broker restarted without some of its data, because it has a new directory or its machine crashed. */
  brokerLostLog: 3,
  brokerUnregistered: 4,
  brokerShuttingDown: 5,
  brokerDiskFull: 6,
  /** The broker was unfenced. */
  brokerReturned: 7,
  /** AlterPartition: the leader has changed the ISR. */
  leaderAsked: 8,
  preferredElection: 9,
  /** Automatic election of the preferred replica. */
  balancing: 10,
  uncleanElection: 11,
  /** A reassignment was started or changed. */
  reassignment: 12,
  /** A reassignment was completed. */
  reassignmentStep: 13,
  reassignmentCancelled: 14,
  configChanged: 15,
  /** The broker restarted from an older copy of its data directory, or from an empty one. */
  brokerOutdatedDisk: 20,
  /** Broker `because` holds committed records that the leader was missing. */
  leaderLackedRecords: 21,
  /** The leader had just restarted, and broker `because` had the leader's whole log plus further records. */
  longerLog: 22,
  /** No replica was known to be complete, so the controller compared their logs. */
  logsCompared: 23,
  /** The leader reported that its own disk or event loop was slow. */
  leaderSlow: 40,
  /** The leader reported that too many of its followers were slow or unreachable. */
  leaderCutOff: 41,
} as const

/** The reason for a partition change. It is only shown to operators. */
export type PartitionChangeReason = keyof typeof changeReasons

const electionKinds = { inSync: 1, eligible: 2, lastKnown: 3, unclean: 4 } as const

/**
 * Where a leader was elected from (KIP-966): the ISR, the ELR, the last known leader, or any replica, with a possible
 * loss of records.
 */
export type ElectionKind = keyof typeof electionKinds

/** The record types, with their field numbers in an entry. */
const recordTypes = {
  /** A broker has registered. */
  registerBroker: [
    1,
    message({
      brokerId: [1, brokerId],
      incarnationId: [2, uuid],
      directoryId: [3, directoryId],
      endpoints: [4, list(endpoint)],
      rack: [5, optional(text)],
      fenced: [6, bool],
      /**
       * The broker epoch. It is set only in snapshots. In the log it is undefined, and equals the offset of the entry.
       */
      brokerEpoch: [7, optional(brokerEpoch)],
      /** This field and the next are set only in snapshots. Both are false for a broker that has just registered. */
      isDiskFull: [8, bool],
      isShuttingDown: [9, bool],
    }),
  ],
  /** A broker was fenced or unfenced. */
  fenceBroker: [
    2,
    message({
      brokerId: [1, brokerId],
      brokerEpoch: [2, brokerEpoch],
      fenced: [3, bool],
      /** Undefined if the broker was unfenced. */
      reason: [4, optional(codeOf(fencingReasons))],
    }),
  ],
  /** A broker was unregistered. */
  unregisterBroker: [3, message({ brokerId: [1, brokerId], brokerEpoch: [2, brokerEpoch] })],
  /** A topic was created. Its partitions follow in the same entry. */
  topic: [4, message({ topicId: [1, topicId], name: [2, text] })],
  /** A topic was deleted, with its partitions and configs. */
  removeTopic: [5, message({ topicId: [1, topicId] })],
  /** A partition was created. */
  partition: [
    6,
    message({
      topicId: [1, topicId],
      partition: [2, uint32],
      replicas: [3, nodeIds],
      isr: [4, nodeIds],
      /** The leader, or -1 if there is none. */
      leader: [5, nodeId],
      leaderEpoch: [6, leaderEpoch],
      /** The partition epoch, which is 0 for a new partition. */
      partitionEpoch: [7, partitionEpoch],
      /** The eligible leader replicas (KIP-966), which are not in the ISR but have all acknowledged records. */
      elr: [8, nodeIds],
      /** Former members of the ELR that may have lost records, the last leader first. */
      lastKnownElr: [9, nodeIds],
      /** Replicas that the current reassignment adds and removes (KIP-455); both are in `replicas`. */
      addingReplicas: [10, nodeIds],
      removingReplicas: [11, nodeIds],
    }),
  ],
  /**
   * A partition has changed. Undefined fields keep their value. Each record increments the partition epoch. It also
   * increments the leader epoch if `leader` is set, even to the same broker. An entry has at most one such record per
   * partition, except for records that only raise the leader epoch.
   */
  partitionChange: [
    7,
    message({
      topicId: [1, topicId],
      partition: [2, uint32],
      leader: [3, optional(nodeId)],
      isr: [4, changedNodeIds],
      replicas: [5, changedNodeIds],
      elr: [6, changedNodeIds],
      lastKnownElr: [7, changedNodeIds],
      addingReplicas: [8, changedNodeIds],
      removingReplicas: [9, changedNodeIds],
      reason: [10, optional(codeOf(changeReasons))],
      /** The broker that `reason` refers to. */
      because: [11, optional(nodeId)],
      /** Where the new leader came from. Undefined if the leader is the same. */
      election: [12, optional(codeOf(electionKinds))],
    }),
  ],
  /** A config was changed. */
  config: [
    8,
    message({
      resourceType: [1, codeOf(resourceTypes)],
      /** Topic name, group id or broker id; '' for all brokers. */
      resourceName: [2, text],
      name: [3, text],
      /** The new value, or undefined to reset the config to its default. */
      value: [4, optional(text)],
    }),
  ],
  /** A broker was allocated a block of producer ids. All ids below `nextProducerId` are now allocated. */
  producerIds: [9, message({ brokerId: [1, brokerId], nextProducerId: [2, producerId] })],
  /** The finalized level of a feature. */
  featureLevel: [10, message({ name: [1, text], level: [2, sint32] })],
  /** Changes nothing. A new leader writes it to commit an entry of its epoch. */
  noOp: [11, message({})],
  /**
   * The voter set from this entry onward. It takes effect on a replica as soon as it is in that replica's log
   * (KIP-853). It is always the first record of its entry, and only extensions follow it.
   */
  voters: [
    12,
    message({
      voters: [1, list(voter)],
      /**
       * The offset of the voter set. It is set only in snapshots. In the log it is undefined, and equals the offset of
       * the entry.
       */
      offset: [2, optional(offset)],
    }),
  ],
  /** A live broker has entered or left a state in which it must not be elected or join an ISR. */
  brokerState: [
    13,
    message({
      brokerId: [1, brokerId],
      brokerEpoch: [2, brokerEpoch],
      /** True if the broker's disk is full. */
      isDiskFull: [3, bool],
      /** True if the broker is in controlled shutdown. */
      isShuttingDown: [4, bool],
    }),
  ],
  ...securityRecordTypes,
} as const

/** A record of the metadata log. */
export const metadataRecord = oneOf('type', recordTypes)

/** A record as it is stored. */
export type StoredRecord = ValueOf<typeof metadataRecord>

/** A record that is skipped by the releases that do not know its name (extensions.ts). The name has no spaces. */
export interface ExtensionRecord {
  readonly type: 'extension'
  readonly name: `samsa.${string}`
  readonly value: string
}

/** Any record of the metadata log. */
export type MetadataRecord = StoredRecord | ExtensionRecord

/** The records of one type. */
export type RecordOf<T extends MetadataRecord['type']> = Extract<MetadataRecord, { readonly type: T }>

/** A broker has registered. */
export type RegisterBrokerRecord = RecordOf<'registerBroker'>

/** A config was changed. */
export type ConfigRecord = RecordOf<'config'>

/** The finalized level of a feature. */
export type FeatureLevelRecord = RecordOf<'featureLevel'>

/** A partition was created. */
export type PartitionRecord = RecordOf<'partition'>

/** A partition has changed. */
export type PartitionChangeRecord = RecordOf<'partitionChange'>
