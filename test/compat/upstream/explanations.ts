/** The accepted failures of Kafka's tests, by their rows in docs/reference/kafka-differences.md. */
import { type Explanation, internals } from './results.ts'

type Matcher = Explanation['failure']

/** Matches a failed comparison whose two sides are equal once they are normalized. */
const equalAfter = (normalize: (text: string) => string): Matcher => ({
  test(failure) {
    const sides = /expected: ?<(.*)> but was: ?<(.*)>$/.exec(failure)
    return sides !== null && normalize(sides[1]) === normalize(sides[2])
  },
})
const onlyIn = (part: RegExp): Matcher => equalAfter((text) => text.replaceAll(part, ''))
const onlyInOrder = equalAfter((text) => text.split(/\W/).sort().join())
/** Matches the assertions in these lines of Kafka 4.4.0's source, for messages that show nothing else. */
const lines = (...numbers: number[]): Matcher => new RegExp(`^line (${numbers.join('|')})\\b`)

const entries: Record<string, readonly (readonly [test: RegExp, failure: Matcher])[]> = {
  'wording of messages': [
    [/./, onlyIn(/errorMessage=(null|'[^']*')/g)],
    [/WithInternalTopicCreateAcl/, onlyIn(/statusDetail='[^']*'/g)],
    [/DescribeGroupConfigs/, /but was: <consumer.session.timeout.ms must be greater/],
    [/ProduceWithTimestampToo/, /but was: <the batch has records with invalid timestamps>/],
    [/OverlyLargeCreateTopics/, /but was: <Excessively large number of partitions per request: /],
    [/PutBrokersInBootstrapControllers/, /but was: <The request was sent to a broker/],
    [/NonEmptyUserData/, /but was: <Group grp cannot switch/],
    [/AssignorNameGroupConfig/, /Unexpected error message/],
    [/WhenNoPluginConfigured/, /but was: <This broker does not store/],
    [/QuotasInvalidFilterCombination/, /ip cannot be combined/],
    [/^ConfigCommand.*AlterStreamsGroup/, lines(322, 330, 353, 361, 406)],
  ],
  'feature levels': [
    [/^ApiVersionsRequestTest/, lines(58, 59, 60, 62, 69)],
    [/^FeatureCommandTest/, /(metadata|kraft)\.version|^line (835|315|321|375|390|398)\b/],
    [/FailsOnOlderMetadataVersion/, lines(1471)],
    [/testUpdateMetadataVersion/, lines(1219)],
    [/^BootstrapControllers.*DescribeFeatures/, /but was: <FinalizedVersionRange\[min_version_level:30,/],
    [/DescribeQuorumStatusSuccessful/, /^line 119<.*CurrentVoters: \[\{"id": \d+, "directoryId"/],
    [/NonReconfigurableCluster/, lines(62)],
  ],
  'Kerberos and delegation tokens': [[/ApiVersions/, /<77> but was: <72>|API key 38 |Token\(\d+\): UNSUPPORTED/]],
  UnregisterController: [
    [/ApiVersions/, /\(94\): UNSUPPORTED/],
    [/UnregisterController/, /UnsupportedVersionException/],
  ],
  'unstable API versions': [[/ApiVersions/, /max version for API key 22|was: < InitProducerId\(22\): 0 to 5/]],
  '`--bootstrap-controller`': [
    [/^ControllerMutationQuota|WithDeletionDisabled/, /^line 91<112<120: EOFException/],
    [/UpdateFeaturesByControllers/, /does not support UPDATE_FEATURES/],
    // This variant sends its request to a controller, and ignores the error.
    [/^KRaftClusterTest.testUnregisterBroker#1/, lines(677)],
    [/OutputUsingController/, lines(268)],
    [/ThroughControllerListener/, /API key/],
    [/^AclCommand.*AndBootstrapController/, /Exiting command/],
    [/BootstrapController|WithOfflineBroker|CliWithGroupDescribe/, /UnsupportedVersionException/],
  ],
  'Java plugins': [
    [/^StreamsGroupTopologyDescriptionRequestTest/, /topology description|was: <35>|^line 291/],
    // The last step of this test waits for a topology description.
    [/testDescribeStreamsGroups#/, /timed out after 60|<249<|^line 249/],
    [/^EndToEndClusterId/, lines(133)],
    [/StreamsAssignorName/, /Invalid value custom|expected: <custom>/],
  ],
  'client telemetry': [
    [/./, /resource type 16/],
    [/^ConfigCommand.*(AlterClientMetrics|IntervalMsParser)/, /AssertionFailedError/],
  ],
  'log levels for each class': [
    [/Logger|Log4j/, /Invalid broker logger|Logger kafka does not exist|^line (3789|3806|3945):/],
    [/SetLog4jConfigurations/, /^line 1047<1003:/],
  ],
  'dynamic listener, TLS and SASL configs': [
    [/Config/, /\.ssl\.\S+ can only be set in the config file/],
    [/testDescribeAndAlterConfigs/, lines(923, 929)],
  ],
  'described broker configs': [[/testDescribeAndAlterConfigs/, lines(916, 938)]],
  'misspelled dynamic broker configs': [[/NotAffectedByInvalidConfig/, /did you mean/]],
  'internal topic and group configs': [
    [/./, /Unknown \w+ config name: (internal\.segment|streams\.(task|num\.warmup))/],
    [/^ConfigCommand.*(TaskOffsetInterval|NumWarmupReplicas)/, lines(425, 428, 461, 464)],
  ],
  'first leader epoch of a partition': [
    [/^ListOffsetsRequestTest/, /<\((\d+),0\)> but was: <\(\1,\d+\)>/],
    [/IncreaseLeaderEpochBetweenLeaderRestarts/, lines(178, 183, 184, 191, 203, 206, 209, 210, 226, 229, 232)],
    [/^WriteTxnMarkersRequestTest/, /was: <52>|unexpected txn commit offset/],
  ],
  'subscription by regular expression': [
    [/HeartbeatWithRegularExpression/, /<1> but was: <2>|<2> but was: <3>/],
    [/HeartbeatWithRegex(WithDifferentMemberAcls)?$/, /^line 4095\b.*<0> but was: <1>/],
  ],
  'first assignment in a share group': [
    [/^ShareGroupHeartbeat.*BatchingDisabled/, lines(151, 285, 304, 334, 420, 457, 556, 602, 644, 697, 1032, 1056)],
  ],
  'several log directories (JBOD)': [
    [/LogDir|LongTopicNames/, /LogDirNotFoundException/],
    [/LogDirReassignment/, lines(705)],
    [/AlterReplicaLogDirs/, lines(765, 772)],
  ],
  'order of groups and members': [[/^(ListGroups|ConsumerGroupDescribe)RequestTest/, onlyInOrder]],
  'group requests before the offsets topic exists': [
    [/When(FeatureFlagNotEnabled|OffsetTopicNotExist)/, /errorCode=15/],
  ],
  'rejected JoinGroup': [[/^ConsumerProtocolMigrationTest/, onlyIn(/(?<=errorCode=23.*)memberId='[^']*'/g)]],
  // The other member of these tests never rejoins, so the rebalance lasts until its session has expired.
  'downgrade of a group by a static member': [
    [/OnlineMigration.*StaticMembers/, /^line (1122|1403)<|timed out after 60/],
  ],
  'first record of a classic group': [[/GroupMetadataMessageFormatter/, lines(403, 404, 405, 406, 407)]],
  'failed creation of an internal streams topic': [[/WithoutInternalTopicCreateAcl/, onlyIn(/statusDetail='[^']*'/g)]],
  '`BatchSize` of ShareFetch': [[/MaxRecordsAndBatchSize/, /was: <\[AcquiredRecords\(firstOffset=0, lastOffset=4,/]],
  "requests of Kafka's followers": [
    [/FetchFollowerRequest/, /Found error NOT_LEADER_OR_FOLLOWER/],
    [/LeaderEpochClusterPermission/, /should be allowed/],
  ],
  'other requests during a SASL exchange': [[/AfterSaslHandshakeRequest/, /EOFException/]],
  'cluster id': [[/ClusterId/, /must be 22 characters/]],
  'end of a Fetch response': [[/PartitionsOrderAndSizeLimits/, /<190> but was: <98>|<760> but was: <784>/]],
  'self-signed client certificates': [[/^SslEndToEnd/, /Consumed 0 records before timeout/]],
  'topic auto-creation with Metadata up to version 6': [[/testAutoTopicCreation#/, /^line 117<207:/]],
  'authorization of forwarded requests': [[/testDescribeNotAuthorized/, /TopicAuthorizationException/]],
  'groups of a disabled protocol': [[/DeleteAllGroupsAfterVersionDowngrade/, lines(388, 389, 391, 392, 400)]],
  [internals]: [
    // These tests delete Kafka's marker file of a clean shutdown.
    [/^EligibleLeaderReplicas/, lines(266, 267, 325, 326)],
    // These tests read in-process metrics.
    [/./, /Unable to find metric/],
    [/testAuthentications/, /No successful authentications/],
    [/CorruptLz4/, lines(191, 196)],
    [/./, /the return value of "(Broker|Controller)Server\.\w+\(\)" is null/],
    // These tests inspect the snapshot files, the threads or the event queue of Kafka's controller.
    [/testSnapshotCount/, lines(1345, 1349)],
    [/NonDefaultKControllerDynamicConfiguration/, lines(1500)],
    [/testTimedOutHeartbeats|testControllerFailover/, /cannot be cast to class QuorumController/],
    // These tests expect the directory ids that they have written to meta.properties.
    [/AutoJoinStandaloneVoter|NewVoterAutoRemovesAndAdds/, lines(210, 248)],
  ],
}

export const explanations: readonly Explanation[] = Object.entries(entries).flatMap(([row, pairs]) =>
  pairs.map(([test, failure]) => ({ row, test, failure })),
)
