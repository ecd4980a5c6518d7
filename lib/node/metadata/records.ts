/**
 * The records of the metadata log. Every change of the cluster's state is a record. A record or field that earlier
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

/** See `endpoint`. */
export type Endpoint = ValueOf<typeof endpoint>

/** A voter of the metadata quorum, with its data directory and the address (host:port) of its peer listener. */
export const voter = message({ id: [1, nodeId], directoryId: [2, directoryId], address: [3, text] })

/** See `voter`. */
export type MetadataVoter = ValueOf<typeof voter>

const resourceTypes = { topic: 1, broker: 2, group: 3 } as const

/** Types of resources with configs, as in Kafka. */
export type ConfigResourceType = keyof typeof resourceTypes

const fencingReasons = {
  /** No heartbeat in time: it hangs, or cannot reach the controller. */
  sessionTimeout: 1,
  /** Its connection has closed and it did not reconnect: probably it is dead. */
  connectionLost: 2,
  /** Controlled shutdown. */
  shutDown: 3,
  /** At its own request. */
  asked: 4,
} as const

/** Why a broker was fenced. */
export type FencingReason = keyof typeof fencingReasons

const changeReasons = {
  brokerFenced: 1,
  /** Restarted with all its data. */
  brokerRegistered: 2,
  /** Restarted without all its data: a new directory, or a crash of its machine. */
  brokerLostLog: 3,
  brokerUnregistered: 4,
  brokerShuttingDown: 5,
  brokerDiskFull: 6,
  /** Unfenced. */
  brokerReturned: 7,
  /** AlterPartition: the leader has changed the ISR. */
  leaderAsked: 8,
  preferredElection: 9,
  /** Automatic election of the preferred replica. */
  balancing: 10,
  uncleanElection: 11,
  /** Started or changed. */
  reassignment: 12,
  /** Completed. */
  reassignmentStep: 13,
  reassignmentCancelled: 14,
  configChanged: 15,
  /** Restarted from a directory that is not the one of its last run: an older copy, or an empty one. */
  brokerOutdatedDisk: 20,
  /** Broker `because` holds committed records that the leader was missing. */
  leaderLackedRecords: 21,
  /** The log of broker `because` continues that of a leader that had just restarted. */
  longerLog: 22,
  /** No replica was known to be complete, so the controller compared their logs. */
  logsCompared: 23,
} as const

/** Why a partition changed. Only shown to operators. */
export type PartitionChangeReason = keyof typeof changeReasons

const electionKinds = { inSync: 1, eligible: 2, lastKnown: 3, unclean: 4 } as const

/**
 * Where a leader was elected from (KIP-966): the ISR, the ELR, the last known leader, or any replica, with a possible
 * loss of records.
 */
export type ElectionKind = keyof typeof electionKinds

/** The records by their numbers in an entry. */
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
      /** Undefined: the offset of the record's entry. Set in snapshots, whose records have no offsets. */
      brokerEpoch: [7, optional(brokerEpoch)],
      /** Set in snapshots only, like the next one: a broker that has just registered is neither. */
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
      /** -1: none. */
      leader: [5, nodeId],
      leaderEpoch: [6, leaderEpoch],
      /** 0 for a new one. */
      partitionEpoch: [7, partitionEpoch],
      /** Eligible leader replicas (KIP-966): not in sync, but with all acknowledged records. None is in the ISR. */
      elr: [8, nodeIds],
      /** Former members of the ELR that may have lost records, the last leader first. */
      lastKnownElr: [9, nodeIds],
      /** Replicas that the current reassignment adds and removes (KIP-455); both are in `replicas`. */
      addingReplicas: [10, nodeIds],
      removingReplicas: [11, nodeIds],
    }),
  ],
  /**
   * A partition has changed; undefined fields stay the same. Each record increments the partition epoch, and also the
   * leader epoch if it names a leader (even the same one). An entry has at most one for each partition.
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
      /** The broker that `reason` is about. */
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
      /** Undefined: reset to its default. */
      value: [4, optional(text)],
    }),
  ],
  /** A broker got a block of producer ids; those below `nextProducerId` are taken. */
  producerIds: [9, message({ brokerId: [1, brokerId], nextProducerId: [2, producerId] })],
  /** The finalized level of a feature. */
  featureLevel: [10, message({ name: [1, text], level: [2, sint32] })],
  /** Changes nothing. A new leader writes it to commit an entry of its epoch. */
  noOp: [11, message({})],
  /**
   * The voter set from this entry on, in force as soon as it is in a replica's log (KIP-853). Always alone in its
   * entry.
   */
  voters: [
    12,
    message({
      voters: [1, list(voter)],
      /** Undefined: the offset of the record's entry. Set in snapshots, whose records have no offsets. */
      offset: [2, optional(offset)],
    }),
  ],
  /** A live broker must not lead or join an ISR, or may do so again. */
  brokerState: [
    13,
    message({
      brokerId: [1, brokerId],
      brokerEpoch: [2, brokerEpoch],
      /** Its disk is full. */
      isDiskFull: [3, bool],
      /** It is in controlled shutdown. */
      isShuttingDown: [4, bool],
    }),
  ],
  ...securityRecordTypes,
} as const

/** A record of the metadata log. */
export const metadataRecord = oneOf('type', recordTypes)

/** Any record of the metadata log. */
export type MetadataRecord = ValueOf<typeof metadataRecord>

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

/** The fields of a partition that can change, each known or undefined. */
export type PartitionState = {
  readonly [K in 'leader' | 'replicas' | 'isr' | 'elr' | 'lastKnownElr' | 'addingReplicas' | 'removingReplicas']:
    PartitionRecord[K] | undefined
}
