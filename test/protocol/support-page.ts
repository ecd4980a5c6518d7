/** Generates docs/protocol-support.md from the schemas and the list of missing APIs here. */
import { advertised, apis, ownApis } from '../../lib/protocol/apis.ts'
import type { ApiSchema, VersionRange } from '../../lib/protocol/schema.ts'

/** Limitations of supported APIs, by API key. APIs without an entry behave as in Kafka. */
const limits: Readonly<Record<number, string>> = {
  0: 'Batches with magic 0 or 1 are rejected with INVALID_RECORD, as in Kafka 4. A compressed batch is rejected with MESSAGE_TOO_LARGE if its decompressed size exceeds both 8 MiB and `max.message.bytes`, or exceeds 100 MiB. Kafka limits only the size of each record, with `max.decompressed.message.bytes`, which Samsa also enforces.',
  1: 'Follower fetches are rejected with NOT_LEADER_OR_FOLLOWER, because nodes replicate over a separate listener. Tiered storage is not supported.',
  2: 'Tiered storage is not supported: the earliest local offset is the log start offset, and the latest tiered offset is -1.',
  22: 'Version 6 (two-phase commit) is not advertised, as in Kafka.',
  35: 'A node has only one log directory.',
  57: 'The feature for streams groups is reported as unsupported, so that clients do not use it.',
  78: '`BatchSize` is ignored. A large uncompressed batch is sent without the records that the member has not acquired.',
  80: 'The response is sent only after the change is committed, even if a version 1 request does not ask for that.',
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
    area: 'Streams groups',
    apis: [
      [88, 'StreamsGroupHeartbeat'],
      [89, 'StreamsGroupDescribe'],
    ],
    without: 'The streams rebalance protocol cannot be used.',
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
  const { flexible } = api.request
  const firstFlexible = Math.max(flexible.min, api.versions.min)
  // An API without flexible versions has an empty range, whose maximum is below its minimum.
  const compact = firstFlexible > Math.min(flexible.max, api.versions.max) ? 'none' : `${firstFlexible}+`
  return `| ${api.key} | ${api.name} | ${rangeText(api.versions)}${advertisedNote} | ${compact} | ${limits[api.key] ?? ''} |`
}

/** Descriptions of Samsa's extension APIs, by API key. */
const purposes: Readonly<Record<number, string>> = {
  10000:
    'Transfers leadership of the metadata quorum to the given voter (`samsa quorum transfer`). Responds once a new leader is known.',
  10001:
    'Adds, removes and lists injected faults on the receiving node (`samsa chaos isolate` and others). Rejected unless `chaos.enabled=true`.',
  10002:
    "Returns the history of a topic's partitions: their leaders and in-sync replicas, and the reason for each change (`samsa explain`).",
  10003:
    "Returns the batches in the receiving node's replica of a partition, including uncommitted ones, whether it is the leader or a follower (`samsa storage dump`).",
  10004: "Verifies the receiving node's replica of a partition on disk (`samsa storage verify`).",
  10005:
    "Returns the recent activity of a group's members and clients, as seen by the receiving node (`samsa explain group`).",
  10006: 'Lists the clients that the receiving node is throttling because of a quota (`samsa quota list`).',
  10007: 'Lists the logs that the receiving node has quarantined (`samsa status`, `samsa explain`).',
  10010: 'Returns the recent traffic of the receiving node, and recent cluster events (the charts of the web UI).',
  10020: 'Carries a request of the [schema registry](schema-registry.md) to the broker that serves it.',
  10030:
    'Observes and holds the requests of other clients (`samsa chaos app`, `samsa chaos at`). Rejected unless `chaos.enabled=true`.',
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
It does not support the two APIs that are new in that version, StreamsGroupTopologyDescriptionUpdate (93) and UnregisterController (94).
This page is generated from the schemas in lib/protocol/schemas.

## Supported APIs

Samsa supports exactly the versions in this table.
"Flexible versions" are the versions that use compact encodings and tagged fields.

| Key | API | Versions | Flexible versions | Limitations |
|---:|---|---|---|---|
${apis.map(servedRow).join('\n')}

Produce is advertised from version 0, because older versions of librdkafka disable compression otherwise.
As in Kafka, versions 0–2 are not actually supported; no client uses them when the broker offers newer versions.

Records use message format v2, either uncompressed or compressed with gzip, snappy (raw, or with the framing of the Java client), lz4 or zstd.
64-bit integers are exact up to 2⁵³ (9,007,199,254,740,992); larger offsets, timestamps and producer ids are rounded.

## Samsa extensions

These APIs have no equivalent in the Kafka protocol.
Only Samsa's client sends them, and ApiVersions does not advertise them.

| Key | API | Versions | Description |
|---:|---|---|---|
${ownApis.map(ownRow).join('\n')}

## Unsupported APIs

Clients discover the supported APIs with ApiVersions, and either work without the others or report that the broker is too old.
Like Kafka, a node closes the connection if a client sends an unknown API key or version.
The exception is ApiVersions: a request with an unsupported version receives error 35 and the list of supported versions.

| Area | APIs (key) | Effect |
|---|---|---|
${missing.map(missingRows).join('\n')}

API keys 4–7 were also removed in Kafka 4.

With \`--bootstrap-controller\`, Kafka's tools can only describe the quorum and the features.
For everything else, use \`--bootstrap-server\`; every broker forwards requests to the active controller.

## Request limits

| Condition | Limit | Result |
|---|---|---|
| The request is too large | \`socket.request.max.bytes\` | The connection is closed before the request body is read. |
| The length prefix is zero or negative | | The connection is closed. |
| The request has too many array elements | 500,000 across all arrays | The connection is closed. Kafka has no such limit; Samsa needs one because a decoded element uses far more memory than its encoded form. |
| The request has trailing bytes, invalid UTF-8 or unknown tags | | They are ignored, as in Kafka. |
`
}
