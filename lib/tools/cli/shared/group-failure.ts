/** Error messages for consumer group operations. */
import { ResponseError, withResource } from '../../../client/errors.ts'
import type { ErrorName } from '../../../common/errors.ts'
import { exit, Failure, failureOf, protocolError } from '../../common/failure.ts'

interface Explanation {
  readonly exitCode: number
  readonly message: (group: string) => string
  readonly advice: (group: string) => string
}

const explanations: Partial<Record<ErrorName, Explanation>> = {
  GROUP_ID_NOT_FOUND: {
    exitCode: exit.notFound,
    message: (group) => `group "${group}" does not exist.`,
    advice: () => '"samsa group list" shows all groups.',
  },
  NON_EMPTY_GROUP: {
    exitCode: exit.conflict,
    message: (group) => `group "${group}" has active members.`,
    advice: (group) => `Stop them first. "samsa group members ${group}" lists them.`,
  },
  UNKNOWN_MEMBER_ID: {
    exitCode: exit.conflict,
    message: (group) => `group "${group}" has new members, and only they can commit its offsets.`,
    advice: (group) => `Stop them first. "samsa group members ${group}" lists them.`,
  },
  GROUP_SUBSCRIBED_TO_TOPIC: {
    exitCode: exit.conflict,
    message: (group) => `group "${group}" has members that subscribe to the topic.`,
    advice: (group) => `Stop them first. "samsa group members ${group}" lists them.`,
  },
  COORDINATOR_LOAD_IN_PROGRESS: {
    exitCode: exit.unreachable,
    message: (group) => `the coordinator of group "${group}" is still loading its offsets.`,
    advice: () => 'Try again in a moment.',
  },
  NOT_COORDINATOR: {
    exitCode: exit.unreachable,
    message: (group) => `no broker acts as the coordinator of group "${group}" at the moment.`,
    advice: () => '"samsa status" shows whether the cluster has a controller.',
  },
  COORDINATOR_NOT_AVAILABLE: {
    exitCode: exit.unreachable,
    message: (group) =>
      `group "${group}" has no coordinator at the moment: __consumer_offsets needs more brokers, a leader, or more in-sync replicas.`,
    advice: () =>
      '"samsa status" shows missing brokers, and "samsa explain __consumer_offsets" shows the state of its partitions.',
  },
  UNSTABLE_OFFSET_COMMIT: {
    exitCode: exit.conflict,
    message: (group) =>
      `group "${group}" has pending offset commits in an open transaction, so its offsets are unknown until the transaction ends.`,
    advice: (group) => `"samsa group lag ${group}" shows the transaction and how to end it.`,
  },
  INVALID_GROUP_ID: {
    exitCode: exit.failed,
    message: (group) => `"${group}" is not a valid group name.`,
    advice: () => 'It must not be empty.',
  },
  GROUP_MAX_SIZE_REACHED: {
    exitCode: exit.conflict,
    message: (group) => `group "${group}" has reached its maximum number of members.`,
    advice: () => 'group.max.size or group.consumer.max.size sets that limit.',
  },
  UNRELEASED_INSTANCE_ID: {
    exitCode: exit.conflict,
    message: (group) => `another member of group "${group}" has the same instance id.`,
    advice: () => 'Stop it, or use another --instance.',
  },
  FENCED_INSTANCE_ID: {
    exitCode: exit.conflict,
    message: (group) => `a new member of group "${group}" with the same instance id has replaced this one.`,
    advice: () => 'Give every member its own --instance.',
  },
  INCONSISTENT_GROUP_PROTOCOL: {
    exitCode: exit.conflict,
    message: (group) => `the members of group "${group}" use a different protocol or different assignors.`,
    advice: (group) => `"samsa group describe ${group}" shows what they use. Select a protocol with --group-protocol.`,
  },
  OFFSET_OUT_OF_RANGE: {
    exitCode: exit.failed,
    message: (group) =>
      `group "${group}" has no valid offset: it has expired, was never committed, or is outside the log.`,
    advice: () => 'Set it with "samsa group reset".',
  },
}

/** Converts an error from a group operation to a Failure. */
export function groupFailure(error: unknown, group: string): Failure {
  const explanation = error instanceof ResponseError ? explanations[error.error] : undefined
  if (!(error instanceof ResponseError) || explanation === undefined) return failureOf(withResource(error, { group }))
  const detail = `${protocolError(error)}${error.detail === null ? '' : `\n${error.detail}`}`
  // Kafka's protocol reports a group of another type as not found, and only its message shows the difference.
  const wantedType = /is not a (consumer|share) group/.exec(error.detail ?? '')?.[1]
  if (wantedType !== undefined)
    return new Failure(exit.conflict, `group "${group}" exists, but it is not a ${wantedType} group.`, {
      advice: 'Consumer groups and share groups cannot have the same name. "samsa group list" shows the types.',
      detail,
      cause: error,
    })
  const missing = error.error === 'GROUP_ID_NOT_FOUND' ? ({ kind: 'group', name: group } as const) : undefined
  return new Failure(explanation.exitCode, explanation.message(group), {
    advice: explanation.advice(group),
    detail,
    cause: error,
    missing,
    resource: group,
  })
}
