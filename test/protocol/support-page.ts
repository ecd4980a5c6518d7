/** Generates docs/reference/protocol-support.md from the schemas and the list of missing APIs here. */
import { advertised, apis, ownApis } from '../../lib/protocol/apis.ts'
import type { ApiSchema, VersionRange } from '../../lib/protocol/schema.ts'

/** Limitations of supported APIs, by API key. APIs without an entry behave as in Kafka. */
const limits: Readonly<Record<number, string>> = {
  0: 'Versions 0–2 are advertised because older versions of librdkafka disable compression otherwise, but as in Kafka they are not supported. Batches with magic 0 or 1 are rejected with INVALID_RECORD. A batch that exceeds the [limit on its decompressed size](kafka-differences.md#limits) is rejected with MESSAGE_TOO_LARGE.',
  1: 'Follower fetches are rejected with NOT_LEADER_OR_FOLLOWER, because nodes replicate over a separate listener.',
  2: 'Tiered storage is not supported: the earliest local offset is the log start offset, and the latest tiered offset is -1.',
  22: 'Version 6 (two-phase commit) is not advertised, as in Kafka.',
  35: 'A node has only one log directory.',
  78: '`BatchSize` is ignored. A large uncompressed batch is sent without the records that the member has not acquired.',
  80: 'The response is sent only after the change is committed, even if a version 1 request does not ask for that.',
  93: 'The response is always UNSUPPORTED_VERSION, as in Kafka without a plugin for topology descriptions.',
}

interface Missing {
  readonly area: string
  /** Key and name, as in Kafka 4.3. */
  readonly apis: readonly (readonly [number, string])[]
  /** The effect on users. */
  readonly without: string
}

/** APIs of Kafka 4.3, including inter-node APIs, that Samsa does not implement. */
export const missing: readonly Missing[] = [
  {
    area: 'Delegation tokens',
    apis: [
      [38, 'CreateDelegationToken'],
      [39, 'RenewDelegationToken'],
      [40, 'ExpireDelegationToken'],
      [41, 'DescribeDelegationToken'],
    ],
    without: 'Clients authenticate with passwords, certificates or OAuth tokens.',
  },
  {
    area: 'Client telemetry',
    apis: [
      [71, 'GetTelemetrySubscriptions'],
      [72, 'PushTelemetry'],
    ],
    without: 'Clients send no metrics, as with a Kafka broker that has no telemetry plugin.',
  },
  {
    area: 'Controller registrations',
    apis: [[94, 'UnregisterController']],
    without: 'Controllers do not register, so there is no registration to remove.',
  },
  {
    area: 'Inter-node APIs',
    apis: [
      [52, 'Vote'],
      [53, 'BeginQuorumEpoch'],
      [54, 'EndQuorumEpoch'],
      [56, 'AlterPartition'],
      [58, 'Envelope'],
      [59, 'FetchSnapshot'],
      [62, 'BrokerRegistration'],
      [63, 'BrokerHeartbeat'],
      [67, 'AllocateProducerIds'],
      [70, 'ControllerRegistration'],
      [73, 'AssignReplicasToDirs'],
      [82, 'UpdateRaftVoter'],
    ],
    without:
      "Samsa's nodes use their own protocol, so a Kafka node cannot join a Samsa cluster. Clients never send these requests.",
  },
]

function rangeText({ min, max }: VersionRange): string {
  return min === max ? `${min}` : `${min}–${max}`
}

function servedRow(api: ApiSchema): string {
  const range = advertised(api)
  const advertisedNote =
    range.min === api.versions.min && range.max === api.versions.max ? '' : `; advertised as ${rangeText(range)}`
  return `| ${api.key} | ${api.name} | ${rangeText(api.versions)}${advertisedNote} |`
}

function limitRows(api: ApiSchema): readonly string[] {
  const limit = limits[api.key]
  return limit === undefined ? [] : [`| ${api.name} | ${limit} |`]
}

/** Descriptions of Samsa's extension APIs, by API key. */
const purposes: Readonly<Record<number, string>> = {
  10000: 'Transfers leadership of the metadata quorum (`samsa quorum transfer`).',
  10001: 'Adds, removes and lists injected faults (`samsa chaos`). Needs `chaos.enabled=true`.',
  10002: 'Returns the changes of leaders and in-sync replicas, with their reasons (`samsa explain`).',
  10003: 'Returns the batches of a replica, including uncommitted ones (`samsa storage dump`).',
  10004: 'Verifies a replica on disk (`samsa storage verify`).',
  10005: "Returns the recent activity of a group's members and clients (`samsa explain group`).",
  10006: 'Lists the clients that a quota is throttling (`samsa quota list`).',
  10007: 'Lists quarantined logs (`samsa status`).',
  10008: 'Lists followers that are behind and not advancing (`samsa explain`).',
  10009: 'Describes the store format and the progress of a migration (`samsa status`).',
  10010: 'Returns recent traffic and cluster events, for the charts of the web UI.',
  10011: 'Returns the verdicts of a broker about itself and its peers (`samsa status`).',
  10017:
    'Lists the [forked nodes](../operate/recovery.md#forked-nodes), which cannot join the cluster (`samsa status`).',
  10018: 'Deletes quarantined logs (`samsa storage quarantine remove`).',
  10020: 'Carries a request of the [schema registry](../develop/schema-registry.md) to the broker that serves it.',
  10030: 'Observes and holds the requests of other clients (`samsa chaos app`). Needs `chaos.enabled=true`.',
  10040: 'Performs one step of choosing a consistent set of offsets for a [backup](../operate/backup.md).',
  10041: 'Reads the committed records below the offsets that BackupCut has chosen.',
  10042: 'Returns the topics, configs, users, ACLs and quotas for a backup.',
  10043: 'Appends batches at their original offsets to a topic that is being restored.',
  10044: 'Restores the SCRAM credential of a user.',
  10050: 'Returns the versions, configs, metrics, elections and log of a node (`samsa debug bundle`).',
  10051: 'Returns the growth of the replicas, and for how long brokers have been fenced (`samsa status`).',
  10052: 'Returns the events or the records of the metadata log (`samsa events`).',
  10053: 'Returns the clients of a broker, and the last users of topics (`samsa clients`).',
}

function ownRow(api: ApiSchema): string {
  return `| ${api.key} | ${api.name} | ${rangeText(api.versions)} | ${purposes[api.key] ?? ''} |`
}

function missingRows({ area, apis: absent, without }: Missing): string {
  return `| ${area} | ${absent.map(([key, name]) => `${name} (${key})`).join(', ')} | ${without} |`
}

/** Returns the Markdown source of the page. */
export function supportPage(): string {
  return `# Protocol support

Samsa implements the client protocol of Apache Kafka 4.4.
It does not support UnregisterController (94), which is new in that version.
This page is generated from the schemas in lib/protocol/schemas.

## Supported APIs

| Key | API | Versions |
|---:|---|---|
${apis.map(servedRow).join('\n')}

## Limitations

| API | Limitation |
|---|---|
${apis.flatMap(limitRows).join('\n')}

Records use message format v2, either uncompressed or compressed with gzip, snappy (raw, or with the framing of the Java client), lz4 or zstd.
[Differences from Apache Kafka](kafka-differences.md) lists further limits and differences in behaviour.

## Samsa extensions

Only Samsa's own tools and client send these requests, and ApiVersions does not advertise them.
They also use tagged fields of DescribeCluster, OffsetFetch and DescribeShareGroupOffsets to [count hidden topics](command-conventions.md#incomplete-views).

| Key | API | Versions | Description |
|---:|---|---|---|
${ownApis.map(ownRow).join('\n')}

## Unsupported APIs

Like Kafka, a node closes the connection if a client sends an unknown API key or version.
The exception is ApiVersions: a request with an unsupported version receives error 35 and the list of supported versions.

| Area | APIs (key) | Effect |
|---|---|---|
${missing.map(missingRows).join('\n')}

## Request limits

| Condition | Limit | Result |
|---|---|---|
| The request is too large | \`socket.request.max.bytes\` | The connection is closed before the request body is read. |
| The length prefix is zero or negative | | The connection is closed. |
| The request has too many array elements | 500,000 across all arrays | The connection is closed. Kafka has no such limit; Samsa needs one because a decoded element uses far more memory than its encoded form. |
| The request has trailing bytes, invalid UTF-8 or unknown tags | | The request is accepted, as in Kafka. |
`
}
