/** The reasons for which a broker rejects a client, with their remedies. Errors that clients expect are not listed. */
import type { Millis } from './ids.ts'
import { printable } from './printable.ts'
import { plural } from './quantities.ts'

interface Reason {
  readonly text: string
  readonly remedy: string
  /** Whether the cause is a problem of the cluster, which `samsa status` already reports. */
  readonly isSymptom?: true
}

const aclRemedy = 'Grant the permission with "samsa acl allow", or correct the name in the client.'
const denial: Reason = { text: 'an ACL denies it', remedy: aclRemedy }
const statusRemedy = '"samsa status" names the problem of the cluster.'

/** The keys in capitals are Kafka's errors. With the others, the broker closes the connection. */
export const rejectionReasons = {
  unsupportedVersion: {
    text: 'the broker does not support that version, and neither does Kafka 4',
    remedy: 'Upgrade the client library. In Sarama, also raise Config.Version.',
  },
  invalidRequest: {
    text: 'the request is malformed',
    remedy: 'Upgrade the client library, and check any proxy in between.',
  },
  oversizedRequest: {
    text: 'the request exceeds socket.request.max.bytes, or is not a Kafka request',
    remedy: 'Send smaller requests, or raise socket.request.max.bytes.',
  },
  wrongProtocol: {
    text: 'the client speaks another protocol',
    remedy: "Check the client's port and security.protocol.",
  },
  tlsHandshake: {
    text: 'the TLS handshake failed',
    remedy: "Check the client's security.protocol, truststore and certificate.",
  },
  failedAuthentication: {
    text: 'the authentication failed',
    remedy: "Check the client's security.protocol, sasl.mechanism, user and password.",
  },
  connectionLimit: { text: 'a limit on connections was reached', remedy: 'Reuse connections, or raise the limit.' },
  stalledClient: {
    text: 'the client was stalled, and held memory that others needed',
    remedy: 'Check the network of the client, and whether its process is paused.',
  },
  TOPIC_AUTHORIZATION_FAILED: denial,
  GROUP_AUTHORIZATION_FAILED: denial,
  CLUSTER_AUTHORIZATION_FAILED: denial,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: denial,
  MESSAGE_TOO_LARGE: {
    text: 'a batch is too large',
    remedy: "Send smaller records, or raise the topic's max.message.bytes.",
  },
  INVALID_RECORD: {
    text: 'a record is invalid',
    remedy: "The producer's error names the record. A compacted topic needs keys.",
  },
  CORRUPT_MESSAGE: {
    text: 'a batch is corrupt or invalid',
    remedy: 'Check the producer\'s error, and run "samsa storage verify".',
  },
  INVALID_TIMESTAMP: {
    text: 'a timestamp is out of range',
    remedy: "Check the producer's clock, and the topic's message.timestamp.*.max.ms.",
  },
  UNSUPPORTED_COMPRESSION_TYPE: {
    text: 'this version of the request cannot carry zstd',
    remedy: 'Upgrade the client library, or use another codec.',
  },
  INVALID_REQUIRED_ACKS: { text: 'the value of acks is invalid', remedy: 'Set acks to all, 1 or 0.' },
  POLICY_VIOLATION: { text: 'the topic is reserved', remedy: "Finish the topic's migration or restore." },
  INVALID_TRANSACTION_TIMEOUT: {
    text: 'transaction.timeout.ms is too long',
    remedy: 'Lower it, or raise transaction.max.timeout.ms on the brokers.',
  },
  INCONSISTENT_GROUP_PROTOCOL: {
    text: 'the other members have another assignor or another type of group',
    remedy: 'Give all members a common partition.assignment.strategy, or use another group id.',
  },
  UNSUPPORTED_ASSIGNOR: {
    text: 'the brokers do not have that assignor',
    remedy: 'Set group.remote.assignor to uniform or range.',
  },
  INVALID_SESSION_TIMEOUT: {
    text: 'session.timeout.ms is out of range',
    remedy: 'Keep it between group.min.session.timeout.ms and group.max.session.timeout.ms.',
  },
  GROUP_MAX_SIZE_REACHED: {
    text: 'the group is full',
    remedy: "Stop some members, or raise the limit on the group's size.",
  },
  FENCED_INSTANCE_ID: {
    text: 'another member has the same group.instance.id',
    remedy: 'Give each member its own group.instance.id.',
  },
  UNRELEASED_INSTANCE_ID: {
    text: 'another member still has that group.instance.id',
    remedy: 'Give each member its own group.instance.id.',
  },
  INVALID_REGULAR_EXPRESSION: { text: 'the pattern of its subscription is invalid', remedy: 'Use the syntax of RE2.' },
  OFFSET_METADATA_TOO_LARGE: {
    text: 'the metadata of a commit is too large',
    remedy: 'Commit less metadata, or raise offset.metadata.max.bytes.',
  },
  NOT_ENOUGH_REPLICAS: { text: 'too few replicas are in sync', remedy: statusRemedy, isSymptom: true },
  KAFKA_STORAGE_ERROR: {
    text: 'the log is corrupt, or its disk is full or failing',
    remedy: statusRemedy,
    isSymptom: true,
  },
} as const satisfies Readonly<Record<string, Reason>>

/** The name of a reason. */
export type RejectionReason = keyof typeof rejectionReasons

/** Returns whether a name, such as an error name, is a reason. */
export function isRejectionReason(name: string): name is RejectionReason {
  return Object.hasOwn(rejectionReasons, name)
}

/** The requests of one client that a broker has rejected for the same reason. */
export interface Rejection {
  /** A `RejectionReason`, or a reason of a later release. */
  readonly reason: string
  /** The API, or the empty string if the connection failed before a request. */
  readonly api: string
  /** The topic, group or other resource. Both are empty if there is none, or if ACLs hide it. */
  readonly resourceType: string
  readonly resourceName: string
  /** The denied operation, the version of the request, or another detail. */
  readonly detail: string
  readonly count: number
  /** The times since the first and the last of these rejections. */
  readonly firstAgoMs: Millis
  readonly agoMs: Millis
}

/** A rejection with its client. */
export interface ClientRejection extends Rejection {
  readonly clientId: string
  readonly host: string
  readonly principal: string
}

/** Whether a client keeps being rejected, unlike one that probes a version, or a user who mistypes a password once. */
export function isRepeated({ reason, count, firstAgoMs, agoMs }: Rejection): boolean {
  return count >= 5 && firstAgoMs - agoMs >= 1000 && agoMs < 60_000 && reasonOf(reason).isSymptom !== true
}

/** Returns the description and the remedy of a reason. */
export function reasonOf(name: string): Reason {
  return isRejectionReason(name) ? rejectionReasons[name] : { text: name, remedy: "See the client's log." }
}

/** Describes a rejection, as in `3 Produce requests for topic "orders" were rejected: a batch is too large`. */
export function rejectionText({ reason, api, resourceType, resourceName, detail, count }: Rejection): string {
  const subject = plural(count, api === '' ? 'connection' : `${api} request`)
  const resource =
    resourceName === ''
      ? ''
      : ` for ${resourceType === 'transactionalId' ? 'transactional id' : resourceType} "${resourceName}"`
  const text = `${subject}${resource} ${count === 1 ? 'was' : 'were'} rejected: ${reasonOf(reason).text}${detail === '' ? '' : ` (${detail})`}`
  return printable(text)
}
