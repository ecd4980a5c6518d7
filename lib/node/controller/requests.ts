/**
 * Requests to the active controller and their responses, as plain data that nodes forward to each other. Errors of
 * single items are in the response; ApiError rejects the whole request. Nodes of an earlier release ignore a new field,
 * and leave it out: it must be optional, or its default must mean what they do.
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
   * Chosen by the node that received the client's request, so that it can retry when the controller fails: an existing
   * topic with this id was created by the same request. Undefined: the controller chooses.
   */
  topicId: [2, optional(topicId)],
  /** -1: the default. */
  partitions: [3, sint32],
  /** -1: the default. */
  replicationFactor: [4, sint32],
  /** Manual assignments; partitions and replicationFactor must then be -1. */
  assignments: [5, list(message({ partition: [1, sint32], replicas: [2, list(nodeId)] }))],
  /** In the order of the request. Duplicate names are rejected. */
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

/** A change of one config. */
export type ConfigChange = ValueOf<typeof configChange>

/** Kafka's operations on a config. */
export type ConfigOperation = ConfigChange['operation']

const resource = { resourceType: [1, resourceType], resourceName: [2, text] } as const
const resourceChanges = message({ ...resource, changes: [3, list(configChange)] })

/** Changes of the configs of one resource. */
export type ResourceChanges = ValueOf<typeof resourceChanges>

const isrChange = message({
  topicId: [1, topicId],
  partition: [2, sint32],
  // What the leader's decision is based on.
  leaderEpoch: [3, sint32 satisfies Type<LeaderEpoch>],
  partitionEpoch: [4, sint32 satisfies Type<PartitionEpoch>],
  // Number 5 is taken.
  isr: [
    6,
    list(
      message({
        id: [1, nodeId],
        /** The broker epoch that the leader knows; -1: unknown (KIP-903). */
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
  /** Allowed changes (KIP-584): up, down without loss of metadata, or down in any case. */
  upgradeType: [3, wordOf('upgrade', 'safeDowngrade', 'unsafeDowngrade')],
})

/** See `featureUpdate`. */
export type FeatureUpgradeType = ValueOf<typeof featureUpdate>['upgradeType']

/** Elects the preferred replica, or for partitions without a leader any replica, even one that is not in sync. */
const electionType = wordOf('preferred', 'unclean')

/** See `electionType`. */
export type ElectionType = ValueOf<typeof electionType>

/** Requests that the controller decides against the metadata image. */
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
      /** Other configs are reset to their defaults (the old AlterConfigs). */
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
       * Whether the logs are complete: the previous process stopped cleanly, or crashed without its machine. Otherwise
       * the broker must catch up before it counts as in sync (KIP-966).
       */
      keptLogs: [6, bool],
      /**
       * The directory is not the one from which the broker last registered, so any number of records may be missing.
       */
      isOutdated: [7, optional(bool)],
    },
    { brokerEpoch: [1, brokerEpoch] },
  ),
  unregisterBroker: call(16, { brokerId: [1, nodeId] }, {}),
  brokerHeartbeat: call(
    17,
    {
      ...broker,
      /**
       * End offset of the metadata that the broker has replayed. It is unfenced once that includes its registration.
       */
      metadataEndOffset: [3, offset],
      wantFence: [4, bool],
      /** The broker wants to shut down. */
      wantShutDown: [5, bool],
      /** The broker's disk is full or stalled: it leads only if no other replica can, and leaves ISRs if it can. */
      isDiskFull: [6, bool],
    },
    {
      isFenced: [1, bool],
      /** The broker has replayed its own registration. */
      isCaughtUp: [2, bool],
      /** The broker leads no partitions any more, and may stop. */
      shouldShutDown: [3, bool],
    },
  ),
  /**
   * Fences a broker whose session has expired. Sent by the active controller itself. Does nothing if the broker has a
   * new epoch.
   */
  fenceBroker: call(18, { ...broker, reason: [3, fencingReason] }, {}),
  /**
   * Changes the ISR of partitions that the broker leads (KIP-497). Each is rejected separately if the leader's state is
   * out of date.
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
      /** null: all partitions. */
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
  /** Reassigns partitions, each separately (KIP-455). */
  alterPartitionReassignments: call(
    28,
    {
      partitions: [
        1,
        list(
          message({
            ...namedPartition,
            /** null: cancel the reassignment. */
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
  /** -1: unknown. */
  logEndOffset: [3, offset],
  /** Time of the last fetch, and of the last one at which the replica had all committed entries; -1: never. */
  lastFetchTimestamp: [4, timestamp],
  lastCaughtUpTimestamp: [5, timestamp],
} as const

/** Requests that the leader of the quorum handles itself. */
const quorumApis = {
  /** The quorum as its leader sees it. */
  describeQuorum: call(
    22,
    {},
    {
      leaderId: [1, nodeId],
      leaderEpoch: [2, epoch],
      highWatermark: [3, offset],
      /** The voters in force, committed or not. */
      voters: [4, list(message({ ...quorumReplica, address: [6, text] }))],
      observers: [5, list(message(quorumReplica))],
    },
  ),
  /** Makes an observer that has caught up a voter. Rejected while another change is not committed. */
  addVoter: call(23, { voter: [1, voter] }, {}),
  removeVoter: call(24, { id: [1, nodeId], directoryId: [2, directoryId] }, {}),
  /** Changes the address of a voter. */
  updateVoter: call(25, { voter: [1, voter] }, {}),
  /** Transfers leadership to a voter. Completes when the current leader has seen the new one. */
  transferLeadership: call(26, { id: [1, nodeId] }, { leaderId: [1, nodeId], leaderEpoch: [2, epoch] }),
  /** Counts what a client creates and deletes for its quota (lib/node/quotas/change-quotas.ts). */
  countChanges: call(
    34,
    { scope: [1, text], limit: [2, double], partitions: [3, list(sint32)], refuses: [4, bool] },
    { accepted: [1, list(bool)], pauseMs: [2, uint32] },
  ),
}

/** All requests with their responses. A controller refuses an unknown one with UNSUPPORTED_VERSION. */
export const controllerApis = { ...decidedApis, ...quorumApis }

/** See `decidedApis`. */
export type DecidedRequest = CallRequest<typeof decidedApis>

/** See `quorumApis`. */
export type QuorumRequest = CallRequest<typeof quorumApis>

/** Any request. */
export type ControllerRequest = DecidedRequest | QuorumRequest

/** The responses, by kind of request. */
export type ControllerResponses = CallResponses<typeof controllerApis>

/** The response to a request. */
export type ControllerResponse<R extends ControllerRequest> = ControllerResponses[R['kind']]

/** The quorum as its leader sees it. */
export type QuorumView = ControllerResponses['describeQuorum']

/** What the leader knows about one replica of the metadata log. */
export type QuorumReplica = QuorumView['observers'][number]
