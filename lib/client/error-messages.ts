/**
 * Human-readable messages for broker errors, shared by the library and the CLI. They add the names and numbers that the
 * protocol's error codes omit. Unless noted otherwise, a message starts in lower case.
 */
import type { ErrorName } from '../common/errors.ts'
import { describeDenial } from './acl-denials.ts'
import type { Subject } from './subject.ts'

/** An error subject that is known to include a topic. */
type InTopic = Subject & { readonly topic: string }

const describePartition = ({ topic, partition }: InTopic): string =>
  partition === undefined ? `a partition of topic "${topic}"` : `partition ${partition} of topic "${topic}"`

const topicTexts: Readonly<Partial<Record<ErrorName, (about: InTopic) => string>>> = {
  UNKNOWN_TOPIC_OR_PARTITION: ({ topic, partition }) =>
    `topic "${topic}" does not exist${partition === undefined ? '' : `, or has no partition ${partition}`}.`,
  UNKNOWN_TOPIC_ID: ({ topic }) => `topic "${topic}" was deleted in the meantime.`,
  TOPIC_ALREADY_EXISTS: ({ topic }) => `topic "${topic}" already exists.`,
  INVALID_TOPIC_EXCEPTION: ({ topic }) =>
    `"${topic}" is not a valid topic name: use at most 249 ASCII letters, digits, ".", "_" and "-".`,
  MESSAGE_TOO_LARGE: ({ topic, bytes }) =>
    `a batch ${bytes === undefined ? '' : `of ${bytes} bytes `}exceeds max.message.bytes of topic "${topic}".`,
  LEADER_NOT_AVAILABLE: (about) => `${describePartition(about)} has no leader at the moment.`,
  NOT_LEADER_OR_FOLLOWER: (about) =>
    `no confirmed leader is available for ${describePartition(about)}: the leader may be isolated from the controllers, or the controllers are down.`,
  NOT_ENOUGH_REPLICAS: ({ topic }) => `topic "${topic}" has fewer in-sync replicas than min.insync.replicas.`,
  OUT_OF_ORDER_SEQUENCE_NUMBER: (about) =>
    `${describePartition(about)} has lost records that were sent before these, perhaps in an unclean election.`,
  KAFKA_STORAGE_ERROR: ({ topic }) => `a broker cannot read or write its log of topic "${topic}".`,
}

const groupTexts: Readonly<Partial<Record<ErrorName, (group: string) => string>>> = {
  GROUP_ID_NOT_FOUND: (group) => `group "${group}" does not exist.`,
  NON_EMPTY_GROUP: (group) => `group "${group}" has members: stop them first.`,
  GROUP_MAX_SIZE_REACHED: (group) => `group "${group}" has reached its maximum number of members (group.max.size).`,
  INVALID_SESSION_TIMEOUT: (group) =>
    `the session timeout in group "${group}" must be between group.min.session.timeout.ms and group.max.session.timeout.ms of the brokers.`,
  INCONSISTENT_GROUP_PROTOCOL: (group) =>
    `the members of group "${group}" use a different protocol, or have no assignor in common with this consumer.`,
  FENCED_INSTANCE_ID: (group) => `another member of group "${group}" has taken over this groupInstanceId.`,
  UNRELEASED_INSTANCE_ID: (group) =>
    `another member of group "${group}" has this groupInstanceId; if it has died, its session must expire first.`,
  GROUP_SUBSCRIBED_TO_TOPIC: (group) => `group "${group}" has members that read the topic: stop them first.`,
}

/** Returns a message for the error, or undefined if there is nothing to add to the broker's own message. */
export function errorText(error: ErrorName, about: Subject): string | undefined {
  const refusal = describeDenial(error, about)
  if (refusal !== undefined)
    return `${refusal.text} An administrator can grant the permission with: ${refusal.command ?? 'samsa acl allow'}`
  const { topic, group } = about
  if (topic !== undefined) return topicTexts[error]?.({ ...about, topic })
  return group === undefined ? undefined : groupTexts[error]?.(group)
}

const rebalanced = 'The offsets were rejected, because the consumer group has rebalanced since the records were read'
const fenced = 'The transaction has timed out, or a newer producer uses the same transactional id'

const transactionTexts: Readonly<Record<string, string>> = {
  UNKNOWN_MEMBER_ID: rebalanced,
  ILLEGAL_GENERATION: rebalanced,
  STALE_MEMBER_EPOCH: rebalanced,
  PRODUCER_FENCED: fenced,
  INVALID_PRODUCER_EPOCH: fenced,
  INVALID_TRANSACTION_TIMEOUT: 'The transaction timeout exceeds "transaction.max.timeout.ms" of the brokers',
}

/** Returns a full sentence for an error code that a broker returned in a transaction without a message. */
export function transactionErrorText(code: string): string {
  const text = transactionTexts[code]
  return text === undefined ? code : `${text} (${code}).`
}
