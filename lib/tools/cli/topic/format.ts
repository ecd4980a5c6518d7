/** Formats topics as text and JSON. */
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { type Failure, kafkaErrorOf } from '../../common/failure.ts'
import { messageOf } from '../../../common/errors.ts'

interface TopicShape {
  readonly name: string
  readonly id: string
  readonly internal: boolean
  readonly partitions: readonly { readonly replicas: readonly number[] }[]
}

/** A topic, as `--json` prints it. */
export function topicJson(topic: TopicShape) {
  return {
    name: topic.name,
    id: topic.id,
    partitions: topic.partitions.length,
    replicationFactor: replicationFactorOf(topic),
    internal: isHiddenTopic(topic),
  }
}

/** The highest number of replicas of any partition. */
export function replicationFactorOf({ partitions }: Pick<TopicShape, 'partitions'>): number {
  return Math.max(0, ...partitions.map(({ replicas }) => replicas.length))
}

/** Returns the message to print when there are no topics to list. */
export function noTopicsText(incomplete: string | undefined): string {
  return incomplete === undefined
    ? 'There are no topics yet. "samsa topic create NAME" creates one.'
    : 'There are no topics, or none that this user may see.'
}

/** Changes that failed unexpectedly, as `--json` prints them. */
export function errorsJson(failures: readonly (readonly [name: string, Failure])[]) {
  return failures.map(([name, failure]) => ({
    name,
    error: kafkaErrorOf(failure),
    message: messageOf(failure.cause ?? failure),
  }))
}
