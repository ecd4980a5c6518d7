/** The accepted failures of Kafka's tests. Each cites its row of docs/reference/kafka-differences.md. */
import { type Explanation, internals } from './results.ts'

/** Matches two responses that differ only in the value of one field. */
const onlyIn = (field: string): RegExp =>
  new RegExp(`expected: <(.*${field}=)(?:null|'[^']*')(.*)> but was: <\\1'[^']*'\\2>$`)

const entries: readonly (readonly [row: string, test: RegExp, failure: RegExp])[] = [
  ['wording of messages', /./, onlyIn('errorMessage')],
  ['wording of messages', /NonEmptyUserData/, /but was: <Group grp cannot switch/],
  ['wording of messages', /AssignorNameGroupConfig/, /Unexpected error message/],
  ['feature levels', /^ApiVersionsRequestTest/, /^line (58|59|60|62|69)</],
  ['Kerberos and delegation tokens', /^ApiVersionsRequestTest/, /<77> but was: <72>|API key 38 /],
  ['unstable API versions', /^ApiVersionsRequestTest/, /max version for API key 22/],
  ['`--bootstrap-controller`', /ThroughControllerListener/, /API key/],
  ['Java plugins', /^StreamsGroupTopologyDescriptionRequestTest/, /topology description|was: <35>|^line 291/],
  ['Java plugins', /StreamsAssignorName/, /Invalid value custom|expected: <custom>/],
  ['first leader epoch of a partition', /^ListOffsetsRequestTest/, /<\((\d+),0\)> but was: <\(\1,\d+\)>/],
  ['first leader epoch of a partition', /^WriteTxnMarkersRequestTest/, /was: <52>|unexpected txn commit offset/],
  ['subscription by regular expression', /HeartbeatWithRegularExpression/, /<1> but was: <2>|<2> but was: <4>/],
  ['rejected JoinGroup', /^ConsumerProtocolMigrationTest/, onlyIn('errorCode=23.*memberId')],
  ['internal topic and group configs', /./, /Unknown \w+ config name: (internal\.segment|streams\.(task|num\.warmup))/],
  ['`BatchSize` of ShareFetch', /MaxRecordsAndBatchSize/, /was: <\[AcquiredRecords\(firstOffset=0, lastOffset=4,/],
  // These tests resize the buffers of Kafka's coordinators.
  [internals, /testDynamic(Group|Share)CoordinatorConfigChange/, /cached\.buffer|^line 506/],
  // These tests read or corrupt the files in a log directory.
  [internals, /^LogRecoveryTest\.testHWCheckpoint/, /but was: <0>$/],
  [internals, /^ServerShutdownTest\.test(CleanShutdown#|NoCleanShutdown)/, /^line (111|112|153)</],
]

export const explanations: readonly Explanation[] = entries.map(([row, test, failure]) => ({ row, test, failure }))
