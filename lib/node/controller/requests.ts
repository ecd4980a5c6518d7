/**
 * Requests to the active controller and their responses, as plain data that nodes forward to each other. Errors of
 * individual items are part of the response, whereas an ApiError rejects the whole request.
 *
 * Nodes of an earlier release ignore new fields and never send them. A new field must therefore be optional, or its
 * default value must match the behavior of those nodes.
 */
import type {
  BrokerEpoch,
  DirectoryId,
  Epoch,
  LeaderEpoch,
  NodeId,
  Offset,
  PartitionEpoch,
  ProducerId,
  Timestamp,
  TopicId,
  Uuid,
} from '../../common/ids.ts'
import {
  bool,
  boxedList,
  call,
  type CallRequest,
  type CallResponses,
  double,
  list,
  mapped,
  message,
  nullable,
  optional,
  sint32,
  sint64,
  text,
  type Type,
  uint32,
  type ValueOf,
  wordOf,
} from '../../common/message.ts'
import { type ConfigResourceType, endpoint, type FencingReason, voter } from '../metadata/records.ts'
import { verdicts } from './broker-verdicts.ts'
import { failed, type ItemError } from './item-error.ts'
import { recoveryApis } from './recovery-requests.ts'
import { securityApis } from './security-requests.ts'

const nodeId: Type<NodeId> = sint32
const brokerEpoch: Type<BrokerEpoch> = sint64
const broker = { brokerId: [1, nodeId], brokerEpoch: [2, brokerEpoch] } as const
const offset: Type<Offset> = sint64
const epoch: Type<Epoch> = sint64
const timestamp: Type<Timestamp> = sint64
const topicId: Type<TopicId> = text
const directoryId: Type<DirectoryId> = text
const uuid: Type<Uuid> = text
const resourceType: Type<ConfigResourceType> = wordOf('topic', 'broker', 'group')
const fencingReason: Type<FencingReason> = wordOf('sessionTimeout', 'connectionLost', 'shutDown', 'asked')

const topicToCreate = message({
  name: [1, text],
  /**
   * The id for the new topic, or undefined to let the controller choose. The node that received the client's request
   * sets it, so that after a controller failover it can recognize a topic that its own earlier attempt created.
   */
  topicId: [2, optional(topicId)],
  /** The number of partitions, or -1 for the default. */
  partitions: [3, sint32],
  /** The replication factor, or -1 for the default. */
  replicationFactor: [4, sint32],
  /** Manual assignments; partitions and replicationFactor must then be -1. */
  assignments: [5, list(message({ partition: [1, sint32], replicas: [2, list(nodeId)] }))],
  /** The topic configs, in request order. Duplicate names are rejected. */
  configs: [6, list(message({ name: [1, text], value: [2, nullable(text)] }))],
})

/** A topic to create. */
export type TopicToCreate = ValueOf<typeof topicToCreate>

/** A created topic, or the error. */
export type CreatedTopic =
  | { readonly name: string; readonly failed: ItemError }
  | {
      readonly name: string
      readonly failed?: undefined
      readonly topicId: TopicId
      readonly partitions: number
      readonly replicationFactor: number
    }

const createdTopic: Type<CreatedTopic> = mapped(
  message({
    name: [1, text],
    failed: [2, failed],
    topicId: [3, topicId],
    partitions: [4, sint32],
    replicationFactor: [5, sint32],
  }),
  (topic) => ({ failed: undefined, topicId: '', partitions: 0, replicationFactor: 0, ...topic }),
  ({ failed: why, ...topic }) => (why === undefined ? topic : { name: topic.name, failed: why }),
)

const configChange = message({
  name: [1, text],
  operation: [2, wordOf('set', 'delete', 'append', 'subtract')],
  value: [3, nullable(text)],
})

/** A change to one config. */
export type ConfigChange = ValueOf<typeof configChange>

/** Kafka's config operations. */
export type ConfigOperation = ConfigChange['operation']

const resource = { resourceType: [1, resourceType], resourceName: [2, text] } as const
const resourceChanges = message({ ...resource, changes: [3, list(configChange)] })

/** The config changes for one resource. */
export type ResourceChanges = ValueOf<typeof resourceChanges>

const isrChange = message({
  topicId: [1, topicId],
  partition: [2, sint32],
  // The epochs on which the leader based its decision.
  leaderEpoch: [3, sint32 satisfies Type<LeaderEpoch>],
  partitionEpoch: [4, sint32 satisfies Type<PartitionEpoch>],
  // Field number 5 is reserved and must not be reused.
  isr: [
    6,
    list(
      message({
        id: [1, nodeId],
        /** The member's broker epoch as the leader knows it, or -1 if unknown (KIP-903). */
        brokerEpoch: [2, brokerEpoch],
      }),
    ),
  ],
})

/** A new ISR, and the epochs that the leader's decision is based on. */
export type IsrChange = ValueOf<typeof isrChange>

/** A member of an ISR and its broker epoch. */
export type IsrMember = IsrChange['isr'][number]

const namedPartition = { topic: [1, text], partition: [2, sint32] } as const
const changedPartition = message({ ...namedPartition, failed: [3, failed] })

/** The result for one partition. */
export type PartitionElection = ValueOf<typeof changedPartition>

const featureUpdate = message({
  name: [1, text],
  level: [2, sint32],
  /** The permitted kind of change (KIP-584): an upgrade, a downgrade that loses no metadata, or any downgrade. */
  upgradeType: [3, wordOf('upgrade', 'safeDowngrade', 'unsafeDowngrade')],
})

/** The permitted kind of feature level change. */
export type FeatureUpgradeType = ValueOf<typeof featureUpdate>['upgradeType']

/** Elects the preferred replica, or for partitions without a leader any replica, even one that is not in sync. */
const electionType = wordOf('preferred', 'unclean')

/** The type of an ElectLeaders request. */
export type ElectionType = ValueOf<typeof electionType>

/** Requests that the controller evaluates against the metadata image. */
const decidedApis = {
  createTopics: call(
    10,
    { topics: [1, list(topicToCreate)], validateOnly: [2, bool] },
    { topics: [1, list(createdTopic)] },
  ),
  deleteTopics: call(
    11,
    { topicIds: [1, list(topicId)] },
    { topics: [1, list(message({ topicId: [1, topicId], failed: [2, failed] }))] },
  ),
  createPartitions: call(
    12,
    {
      topics: [
        1,
        list(
          message({
            name: [1, text],
            count: [2, sint32],
            assignments: [3, nullable(boxedList(boxedList(nodeId)))],
          }),
        ),
      ],
      validateOnly: [2, bool],
    },
    { topics: [1, list(message({ name: [1, text], failed: [2, failed] }))] },
  ),
  alterConfigs: call(
    13,
    {
      resources: [1, list(resourceChanges)],
      /** Whether unlisted configs are reset to their defaults, as in the non-incremental AlterConfigs API. */
      replace: [2, bool],
      validateOnly: [3, bool],
    },
    { resources: [1, list(message({ ...resource, failed: [3, failed] }))] },
  ),
  allocateProducerIds: call(14, broker, { first: [1, sint64 satisfies Type<ProducerId>], count: [2, sint32] }),
  registerBroker: call(
    15,
    {
      brokerId: [1, nodeId],
      incarnationId: [2, uuid],
      directoryId: [3, directoryId],
      endpoints: [4, list(endpoint)],
      rack: [5, optional(text)],
      /**
       * Whether the logs are complete, because the previous process shut down cleanly or crashed while the machine kept
       * running. Otherwise the broker must catch up before it is considered in sync (KIP-966).
       */
      keptLogs: [6, bool],
      /**
       * True if the broker last registered from another copy of the directory, so any number of records may be missing.
       */
      isOutdated: [7, optional(bool)],
      /** The partitions with a single replica that have had no leader since this directory was last registered. */
      returned: [8, optional(boxedList(message({ topicId: [1, text], partition: [2, sint32] })))],
    },
    { brokerEpoch: [1, brokerEpoch] },
  ),
  unregisterBroker: call(16, { brokerId: [1, nodeId] }, {}),
  brokerHeartbeat: call(
    17,
    {
      ...broker,
      /**
       * The end offset of the metadata that the broker has replayed. The broker is unfenced once the replayed metadata
       * includes its registration record.
       */
      metadataEndOffset: [3, offset],
      wantFence: [4, bool],
      /** True if the broker requests a controlled shutdown. */
      wantShutDown: [5, bool],
      /**
       * True if the broker's disk is full or stalled. It then leads only if no other replica can, and leaves ISRs that
       * have other members.
       */
      isDiskFull: [6, bool],
      /** Undefined unless the broker works around slow brokers. */
      verdicts: [20, optional(verdicts)],
      /** Undefined unless the broker has logs that are known to be corrupt. */
      corrupt: [25, optional(message({ logs: [1, list(message({ topicId: [1, text], partition: [2, sint32] }))] }))],
    },
    {
      isFenced: [1, bool],
      /** True if the broker has replayed its own registration. */
      isCaughtUp: [2, bool],
      /** True if the broker has handed over its partitions and may stop. */
      shouldShutDown: [3, bool],
      /** Until the broker has replayed the metadata up to this offset, it may consider itself the leader in error. */
      handoverEndOffset: [20, optional(offset)],
      /** The broker renews its lease once it has applied the metadata up to this offset. */
      leaseEndOffset: [22, optional(offset)],
      /** The end of the committed metadata. */
      committedEndOffset: [21, optional(offset)],
    },
  ),
  /** Lists each slow broker, and the two ends of each bad link. */
  listFaults: call(81, {}, { faults: [1, list(message({ nodes: [1, list(nodeId)] }))] }),
  /** Moves leadership away from a broker that is slow or cut off. Sent by the active controller itself. */
  replaceSlowLeader: call(80, { brokerId: [1, nodeId] }, {}),
  /**
   * Fences a broker whose session has expired. Sent by the active controller itself. Does nothing if the broker has a
   * new epoch.
   */
  fenceBroker: call(18, { ...broker, reason: [3, fencingReason] }, {}),
  /**
   * Changes the ISR of partitions that the broker leads (KIP-497). A partition is rejected individually if the leader's
   * state for it is out of date.
   */
  alterPartition: call(
    19,
    { ...broker, partitions: [3, list(isrChange)] },
    { partitions: [1, list(message({ topicId: [1, topicId], partition: [2, sint32], failed: [3, failed] }))] },
  ),
  electLeaders: call(
    20,
    {
      election: [1, electionType],
      /** The partitions to elect leaders for, or null for all partitions. */
      partitions: [2, nullable(boxedList(message(namedPartition)))],
    },
    { partitions: [1, list(changedPartition)] },
  ),
  updateFeatures: call(
    21,
    { updates: [1, list(featureUpdate)], validateOnly: [2, bool] },
    { features: [1, list(message({ name: [1, text], failed: [2, failed] }))] },
  ),
  /** Elects preferred replicas for brokers that are out of balance. Sent by the active controller itself. */
  balanceLeaders: call(27, {}, {}),
  /** Reassigns each partition independently (KIP-455). */
  alterPartitionReassignments: call(
    28,
    {
      partitions: [
        1,
        list(
          message({
            ...namedPartition,
            /** The target replicas, or null to cancel the reassignment. */
            replicas: [3, nullable(boxedList(nodeId))],
          }),
        ),
      ],
      allowReplicationFactorChange: [2, bool],
    },
    { partitions: [1, list(changedPartition)] },
  ),
  /**
   * Increases the replication factor of an internal topic. Sent by the leader of its first partition
   * (lib/config/internal-topics.ts).
   */
  raiseReplicas: call(29, { topic: [1, text], replicationFactor: [2, sint32] }, {}),
  ...securityApis,
  ...recoveryApis,
}

const quorumReplica = {
  id: [1, nodeId],
  directoryId: [2, directoryId],
  /** The replica's log end offset, or -1 if unknown. */
  logEndOffset: [3, offset],
  /** The time of the replica's last fetch, and the time it last had all committed entries. -1 means never. */
  lastFetchTimestamp: [4, timestamp],
  lastCaughtUpTimestamp: [5, timestamp],
} as const

/** Requests that the leader of the quorum handles itself. */
const quorumApis = {
  /** Describes the quorum as its leader sees it. */
  describeQuorum: call(
    22,
    {},
    {
      leaderId: [1, nodeId],
      leaderEpoch: [2, epoch],
      highWatermark: [3, offset],
      /** The current voter set, even if it is not committed yet. */
      voters: [4, list(message({ ...quorumReplica, address: [6, text] }))],
      observers: [5, list(message(quorumReplica))],
    },
  ),
  /** Promotes a caught-up observer to a voter. It is rejected while another voter change is uncommitted. */
  addVoter: call(23, { voter: [1, voter] }, {}),
  removeVoter: call(24, { id: [1, nodeId], directoryId: [2, directoryId] }, {}),
  /** Changes the address of a voter. */
  updateVoter: call(25, { voter: [1, voter] }, {}),
  /** Transfers leadership to a voter. Completes when the current leader has seen the new one. */
  transferLeadership: call(26, { id: [1, nodeId] }, { leaderId: [1, nodeId], leaderEpoch: [2, epoch] }),
  /**
   * Charges a client's partition creations and deletions to its controller mutation quota
   * (lib/node/quotas/change-quotas.ts).
   */
  countChanges: call(
    34,
    { scope: [1, text], limit: [2, double], partitions: [3, list(sint32)], refuses: [4, bool] },
    { accepted: [1, list(bool)], pauseMs: [2, uint32] },
  ),
  /**
   * Reports that the sending node refuses to join the cluster, because its data has forked from the cluster's history.
   */
  reportFork: call(61, { brokerId: [1, nodeId], message: [2, text] }, {}),
  /** Lists the nodes that have recently sent `reportFork`, with their messages. */
  listForks: call(62, {}, { forks: [1, list(message({ nodeId: [1, nodeId], message: [2, text] }))] }),
}

/** All requests with their responses. A controller rejects an unknown request with UNSUPPORTED_VERSION. */
export const controllerApis = { ...decidedApis, ...quorumApis }

/** A request that the controller evaluates against the metadata image. */
export type DecidedRequest = CallRequest<typeof decidedApis>

/** A request that the quorum leader handles itself. */
export type QuorumRequest = CallRequest<typeof quorumApis>

/** Any request to the active controller. */
export type ControllerRequest = DecidedRequest | QuorumRequest

/** The response types, keyed by request kind. */
export type ControllerResponses = CallResponses<typeof controllerApis>

/** The response to a request. */
export type ControllerResponse<R extends ControllerRequest> = ControllerResponses[R['kind']]

/** The quorum as its leader sees it. */
export type QuorumView = ControllerResponses['describeQuorum']

/** The leader's view of one replica of the metadata log. */
export type QuorumReplica = QuorumView['observers'][number]
