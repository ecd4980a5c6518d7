/** Formats topics as text and JSON. */
import type { Outcome } from '../../../client/admin/changes.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'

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
export function noTopicsText({ commandConfig }: Pick<ClientFlags, 'commandConfig'>): string {
  return commandConfig === undefined
    ? 'There are no topics yet. "samsa topic create NAME" creates one.'
    : 'There are no topics, or none that this user may see.'
}

/** Changes that failed unexpectedly, as `--json` prints them. */
export function errorsJson(outcomes: readonly Outcome<unknown>[], expected: readonly Outcome<unknown>[]) {
  return outcomes.flatMap((outcome) => {
    if (outcome.error === undefined || expected.includes(outcome)) return []
    return [{ name: outcome.name, error: outcome.error.error, message: outcome.error.message }]
  })
}
