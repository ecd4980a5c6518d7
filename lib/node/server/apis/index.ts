/** The registry of all API handlers, in order of API key. Their schemas are in lib/protocol/schemas/index.ts. */
import type { ApiName } from '../../../protocol/apis.ts'
import type { ApiHandler, Services } from '../handler.ts'
import { produceApi } from './00-produce.ts'
import { fetchApi } from './01-fetch.ts'
import { listOffsetsApi } from './02-list-offsets.ts'
import { metadataApi } from './03-metadata.ts'
import { offsetCommitApi } from './08-offset-commit.ts'
import { offsetFetchApi } from './09-offset-fetch.ts'
import { findCoordinatorApi } from './10-find-coordinator.ts'
import { joinGroupApi } from './11-join-group.ts'
import { heartbeatApi } from './12-heartbeat.ts'
import { leaveGroupApi } from './13-leave-group.ts'
import { syncGroupApi } from './14-sync-group.ts'
import { describeGroupsApi } from './15-describe-groups.ts'
import { listGroupsApi } from './16-list-groups.ts'
import { saslHandshakeApi } from './17-sasl-handshake.ts'
import { apiVersionsApi } from './18-api-versions.ts'
import { createTopicsApi } from './19-create-topics.ts'
import { deleteTopicsApi } from './20-delete-topics.ts'
import { deleteRecordsApi } from './21-delete-records.ts'
import { initProducerIdApi } from './22-init-producer-id.ts'
import { offsetForLeaderEpochApi } from './23-offset-for-leader-epoch.ts'
import { addPartitionsToTxnApi } from './24-add-partitions-to-txn.ts'
import { addOffsetsToTxnApi } from './25-add-offsets-to-txn.ts'
import { endTxnApi } from './26-end-txn.ts'
import { writeTxnMarkersApi } from './27-write-txn-markers.ts'
import { txnOffsetCommitApi } from './28-txn-offset-commit.ts'
import { describeAclsApi } from './29-describe-acls.ts'
import { createAclsApi } from './30-create-acls.ts'
import { deleteAclsApi } from './31-delete-acls.ts'
import { describeConfigsApi } from './32-describe-configs.ts'
import { alterConfigsApi } from './33-alter-configs.ts'
import { alterReplicaLogDirsApi } from './34-alter-replica-log-dirs.ts'
import { describeLogDirsApi } from './35-describe-log-dirs.ts'
import { saslAuthenticateApi } from './36-sasl-authenticate.ts'
import { createPartitionsApi } from './37-create-partitions.ts'
import { deleteGroupsApi } from './42-delete-groups.ts'
import { electLeadersApi } from './43-elect-leaders.ts'
import { incrementalAlterConfigsApi } from './44-incremental-alter-configs.ts'
import { alterPartitionReassignmentsApi } from './45-alter-partition-reassignments.ts'
import { listPartitionReassignmentsApi } from './46-list-partition-reassignments.ts'
import { offsetDeleteApi } from './47-offset-delete.ts'
import { describeClientQuotasApi } from './48-describe-client-quotas.ts'
import { alterClientQuotasApi } from './49-alter-client-quotas.ts'
import { describeUserScramCredentialsApi } from './50-describe-user-scram-credentials.ts'
import { alterUserScramCredentialsApi } from './51-alter-user-scram-credentials.ts'
import { describeQuorumApi } from './55-describe-quorum.ts'
import { updateFeaturesApi } from './57-update-features.ts'
import { describeClusterApi } from './60-describe-cluster.ts'
import { describeProducersApi } from './61-describe-producers.ts'
import { unregisterBrokerApi } from './64-unregister-broker.ts'
import { describeTransactionsApi } from './65-describe-transactions.ts'
import { listTransactionsApi } from './66-list-transactions.ts'
import { consumerGroupHeartbeatApi } from './68-consumer-group-heartbeat.ts'
import { consumerGroupDescribeApi } from './69-consumer-group-describe.ts'
import { listConfigResourcesApi } from './74-list-config-resources.ts'
import { describeTopicPartitionsApi } from './75-describe-topic-partitions.ts'
import { shareGroupHeartbeatApi } from './76-share-group-heartbeat.ts'
import { shareGroupDescribeApi } from './77-share-group-describe.ts'
import { shareFetchApi } from './78-share-fetch.ts'
import { shareAcknowledgeApi } from './79-share-acknowledge.ts'
import { addRaftVoterApi } from './80-add-raft-voter.ts'
import { removeRaftVoterApi } from './81-remove-raft-voter.ts'
import { initializeShareGroupStateApi } from './83-initialize-share-group-state.ts'
import { readShareGroupStateApi } from './84-read-share-group-state.ts'
import { writeShareGroupStateApi } from './85-write-share-group-state.ts'
import { deleteShareGroupStateApi } from './86-delete-share-group-state.ts'
import { readShareGroupStateSummaryApi } from './87-read-share-group-state-summary.ts'
import { streamsGroupHeartbeatApi } from './88-streams-group-heartbeat.ts'
import { streamsGroupDescribeApi } from './89-streams-group-describe.ts'
import { describeShareGroupOffsetsApi } from './90-describe-share-group-offsets.ts'
import { alterShareGroupOffsetsApi } from './91-alter-share-group-offsets.ts'
import { deleteShareGroupOffsetsApi } from './92-delete-share-group-offsets.ts'
import { streamsGroupTopologyDescriptionUpdateApi } from './93-streams-group-topology-description-update.ts'
import { transferLeadershipApi } from './10000-transfer-leadership.ts'
import { injectFaultsApi } from './10001-inject-faults.ts'
import { describePartitionHistoryApi } from './10002-describe-partition-history.ts'
import { dumpLogApi } from './10003-dump-log.ts'
import { verifyLogApi } from './10004-verify-log.ts'
import { describeGroupActivityApi } from './10005-describe-group-activity.ts'
import { describeThrottledClientsApi } from './10006-describe-throttled-clients.ts'
import { describeQuarantineApi } from './10007-describe-quarantine.ts'
import { describeStalledReplicasApi } from './10008-describe-stalled-replicas.ts'
import { describeHealthApi } from './10011-describe-health.ts'
import { describeStoreApi } from './10009-describe-store.ts'
import { describeTrafficApi } from './10010-describe-traffic.ts'
import { describeForksApi } from './10017-describe-forks.ts'
import { removeQuarantineApi } from './10018-remove-quarantine.ts'
import { schemaRegistryApi } from './10020-schema-registry.ts'
import { interceptRequestsApi } from './10030-intercept-requests.ts'
import { backupCutApi } from './10040-backup-cut.ts'
import { backupReadApi } from './10041-backup-read.ts'
import { backupMetadataApi } from './10042-backup-metadata.ts'
import { restoreRecordsApi } from './10043-restore-records.ts'
import { restoreCredentialApi } from './10044-restore-credential.ts'
import { describeNodeApi } from './10050-describe-node.ts'
import { describeTrendsApi } from './10051-describe-trends.ts'
import { describeEventsApi } from './10052-describe-events.ts'
import { describeClientsApi } from './10053-describe-clients.ts'

type HandlerName = `${ApiName}Api`
type CreateHandler = (services: Services) => ApiHandler

/** The type checker reports schemas without a handler here, and handlers without a schema. */
const handlers: Readonly<Record<HandlerName, CreateHandler>> = {
  produceApi,
  fetchApi,
  listOffsetsApi,
  metadataApi,
  offsetCommitApi,
  offsetFetchApi,
  findCoordinatorApi,
  joinGroupApi,
  heartbeatApi,
  leaveGroupApi,
  syncGroupApi,
  describeGroupsApi,
  listGroupsApi,
  saslHandshakeApi,
  apiVersionsApi,
  createTopicsApi,
  deleteTopicsApi,
  deleteRecordsApi,
  initProducerIdApi,
  offsetForLeaderEpochApi,
  addPartitionsToTxnApi,
  addOffsetsToTxnApi,
  endTxnApi,
  writeTxnMarkersApi,
  txnOffsetCommitApi,
  describeAclsApi,
  createAclsApi,
  deleteAclsApi,
  describeConfigsApi,
  alterConfigsApi,
  alterReplicaLogDirsApi,
  describeLogDirsApi,
  saslAuthenticateApi,
  createPartitionsApi,
  deleteGroupsApi,
  electLeadersApi,
  incrementalAlterConfigsApi,
  alterPartitionReassignmentsApi,
  listPartitionReassignmentsApi,
  offsetDeleteApi,
  describeClientQuotasApi,
  alterClientQuotasApi,
  describeUserScramCredentialsApi,
  alterUserScramCredentialsApi,
  describeQuorumApi,
  updateFeaturesApi,
  describeClusterApi,
  describeProducersApi,
  unregisterBrokerApi,
  describeTransactionsApi,
  listTransactionsApi,
  consumerGroupHeartbeatApi,
  consumerGroupDescribeApi,
  listConfigResourcesApi,
  describeTopicPartitionsApi,
  shareGroupHeartbeatApi,
  shareGroupDescribeApi,
  shareFetchApi,
  shareAcknowledgeApi,
  addRaftVoterApi,
  removeRaftVoterApi,
  initializeShareGroupStateApi,
  readShareGroupStateApi,
  writeShareGroupStateApi,
  deleteShareGroupStateApi,
  readShareGroupStateSummaryApi,
  streamsGroupHeartbeatApi,
  streamsGroupDescribeApi,
  describeShareGroupOffsetsApi,
  alterShareGroupOffsetsApi,
  deleteShareGroupOffsetsApi,
  streamsGroupTopologyDescriptionUpdateApi,
  transferLeadershipApi,
  injectFaultsApi,
  describePartitionHistoryApi,
  dumpLogApi,
  verifyLogApi,
  describeGroupActivityApi,
  describeThrottledClientsApi,
  describeQuarantineApi,
  describeStalledReplicasApi,
  describeStoreApi,
  describeHealthApi,
  describeTrafficApi,
  describeForksApi,
  removeQuarantineApi,
  schemaRegistryApi,
  interceptRequestsApi,
  backupCutApi,
  backupReadApi,
  backupMetadataApi,
  restoreRecordsApi,
  restoreCredentialApi,
  describeNodeApi,
  describeTrendsApi,
  describeEventsApi,
  describeClientsApi,
}

/** A handler for each API in schemas/index.ts. */
export function clientApis(services: Services): readonly ApiHandler[] {
  return Object.values(handlers).map((create) => create(services))
}
