/**
 * Checks that peer messages and metadata log entries are still encoded as in messages.jsonl, which release 8f688c2
 * wrote. Nodes of several releases can run in one cluster, and logs outlive releases.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import * as replica from '../../../../lib/node/broker/replication/replica-codec.ts'
import type { TopicPartition } from '../../../../lib/common/ids.ts'
import type { ControllerRequest } from '../../../../lib/node/controller/requests.ts'
import type { MetadataRecord } from '../../../../lib/node/metadata/records.ts'
import * as controller from '../../../../lib/node/quorum/controller-codec.ts'
import { decodeMessage, encodeMessage } from '../../../../lib/node/quorum/raft-codec.ts'
import { decodeEntry, encodeRecords } from '../../../../lib/node/quorum/record-codec.ts'
import * as handshake from '../../../../lib/node/rpc/handshake.ts'
import type { SessionRequest, SessionResponse } from '../../../../lib/node/replication/fetch-messages.ts'
import type { LocalPeer } from '../../../../lib/node/rpc/deps.ts'
import type { Destination, Message } from '../../../../raft/messages.ts'

interface Sample {
  readonly message: string
  readonly value: unknown
  readonly bytes: string
  /** The kind of request that a response belongs to. */
  readonly to: ControllerRequest['kind']
  readonly timestamp?: number
  readonly attachments: readonly string[]
}

interface Result {
  readonly encoded: Uint8Array
  readonly decoded: unknown
}

type Keyed<T> = T extends { readonly key: TopicPartition } ? Omit<T, 'key'> & { readonly key: replica.OfPartition } : T
const keyed = <T>(list: readonly T[]): Keyed<T>[] =>
  list.map((one) => ({ ...one, key: { topicPartition: (one as { readonly key: TopicPartition }).key } }) as Keyed<T>)

const codecs: Readonly<Record<string, (bytes: Buffer, sample: Sample) => Result>> = {
  request(bytes, { value }) {
    const { request, timeoutMs } = controller.decodeRequest(bytes)
    return { encoded: controller.encodeRequest(value as ControllerRequest, timeoutMs), decoded: request }
  },
  response: (bytes, { value, to }) => ({
    encoded: controller.encodeOutcome(to, value as controller.RequestOutcome),
    decoded: controller.decodeOutcome(to, bytes),
  }),
  entry: (bytes, { value, timestamp }) => ({
    encoded: encodeRecords(value as MetadataRecord[], timestamp),
    decoded: decodeEntry(bytes).records,
  }),
  raft(bytes, { value, attachments }) {
    const { to, message } = value as { readonly to: Destination; readonly message: Message }
    const received = decodeMessage({ header: bytes, attachments: attachments.map((each) => Buffer.from(each, 'hex')) })
    return {
      encoded: encodeMessage(to, message, received.attached).header,
      decoded: { to: received.to, message: received.message },
    }
  },
  replicaRequest(bytes, { value }) {
    const { request, limits } = replica.decodeRequest({ header: bytes, attachments: [] })
    const sent = value as replica.ReceivedRequest & { readonly request: SessionRequest<replica.OfPartition> }
    const forgotten = request.forgotten.map((topicPartition) => ({ topicPartition }))
    return {
      encoded: replica.encodeRequest(sent.request, sent.limits).header,
      decoded: { request: { ...request, changed: keyed(request.changed), forgotten }, limits },
    }
  },
  replicaResponse(bytes, { value }) {
    const { response } = replica.decodeResponse({ header: bytes, attachments: [] })
    return {
      encoded: replica.encodeResponse(value as SessionResponse<replica.OfPartition>, () => []).header,
      decoded: { ...response, partitions: keyed(response.partitions) },
    }
  },
  hello(bytes, { value }) {
    const { local, wanted } = value as { readonly local: LocalPeer; readonly wanted?: number }
    const hello = handshake.decodeHello(bytes)
    const {
      metadataVersion: _,
      hasShareGroups,
      hasStreamsGroups,
      hasSegmentFiles,
      checksAccess,
      ...peer
    } = hello?.peer ?? {}
    const encoded = Buffer.from(handshake.encodeHello(local, wanted, { services: [] }))
    t.equal(hello?.services, undefined, 'the release lists no services')
    t.equal(hasSegmentFiles, false, 'the release does not support store format 4')
    t.equal(checksAccess, false, 'the release does not authorize a change again')
    t.equal(hasStreamsGroups, false, 'the release does not support streams groups')
    t.equal(hasShareGroups, false, 'the release does not support share groups')
    t.equal(
      encoded.subarray(-9).toString('hex'),
      '600170017801800101',
      'fields 12, 14, 15 and 16 are appended, which the release ignores',
    )
    return {
      encoded: encoded.subarray(0, -9),
      decoded: {
        local: { clusterId: hello?.clusterId, ...peer, release: hello?.release },
        wanted: hello?.wantedNodeId,
      },
    }
  },
  rejection: (bytes, { value }) => ({
    encoded: handshake.encodeRejection(value as handshake.Rejected),
    decoded: handshake.decodeRejection(bytes),
  }),
  refusal: (bytes, { value }) => ({
    encoded: handshake.encodeRefusal(value as handshake.Refused),
    decoded: handshake.decodeRefusal(bytes),
  }),
}

for (const line of readFileSync('test/node/rpc/released/messages.jsonl', 'utf8').trimEnd().split('\n')) {
  const sample = JSON.parse(line) as Sample
  const codec = codecs[sample.message]
  if (codec === undefined) throw new Error(`no codec for ${sample.message}`)
  const { encoded, decoded } = codec(Buffer.from(sample.bytes, 'hex'), sample)
  const name = `${sample.message} ${JSON.stringify(sample.value).slice(0, 80)}`
  t.equal(Buffer.from(encoded).toString('hex'), sample.bytes, `${name} is encoded as before`)
  // JSON has no undefined fields.
  t.strictSame(JSON.parse(JSON.stringify(decoded)), sample.value, `${name} is decoded`)
}
