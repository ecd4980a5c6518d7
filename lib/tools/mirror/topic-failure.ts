/** Failures that concern one topic, and leave the other topics of a mirror running. */
import { isTransient, KafkaError } from '../../client/errors.ts'
import { exit, Failure, failureOf } from '../common/failure.ts'

/** The way out of a failure. The command line turns it into advice that names the user's clusters. */
export type Remedy =
  | 'retry'
  | 'reset'
  | 'reset-or-resend'
  | 'upgrade-and-reset'
  | 'roll-back'
  | 'append-rest'
  | 'rename'
  | 'rename-or-reset'
  | 'keep-offsets'
  | 'renumber'
  | 'use-original'
  | 'clear-timestamps'
  | 'remove-batch'

export class TopicFailure extends Failure {
  /** The name in the source. */
  readonly topic: string
  readonly remedy: Remedy

  constructor(topic: string, remedy: Remedy, { exitCode, message, advice, detail, cause }: Failure) {
    super(exitCode, message, { advice, detail, cause })
    this.topic = topic
    this.remedy = remedy
  }
}

export function topicConflict(topic: string, remedy: Remedy, message: string): TopicFailure {
  return new TopicFailure(topic, remedy, new Failure(exit.conflict, message))
}

/** Attributes any error to a topic. */
export function failureIn(topic: string, error: unknown): TopicFailure {
  return error instanceof TopicFailure ? error : new TopicFailure(topic, 'retry', failureOf(error, topic))
}

/** Whether an error is in the command line or the credentials, so that every other topic would get it too. */
export function affectsAllTopics(error: unknown): boolean {
  const { exitCode, cause } = failureOf(error)
  const codes = ['SASL_AUTHENTICATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED', 'GROUP_AUTHORIZATION_FAILED']
  return exitCode === exit.usage || (cause instanceof KafkaError && codes.includes(cause.code))
}

/** Whether a later attempt may succeed without an operator. */
export function isTemporary(error: unknown): boolean {
  const { exitCode, cause } = failureOf(error)
  return exitCode === exit.unreachable || isTransient(cause)
}

/** Runs idempotent work for all topics together, and bisects them if it fails. Returns the failures by topic. */
export async function isolateFailures(
  topics: readonly string[],
  work: (topics: readonly string[]) => Promise<void>,
): Promise<readonly TopicFailure[]> {
  if (topics[0] === undefined) return []
  try {
    await work(topics)
    return []
  } catch (error) {
    if (affectsAllTopics(error) || isTemporary(error)) throw error
    if (topics.length === 1) return [failureIn(topics[0], error)]
    const half = topics.length >> 1
    return [
      ...(await isolateFailures(topics.slice(0, half), work)),
      ...(await isolateFailures(topics.slice(half), work)),
    ]
  }
}
