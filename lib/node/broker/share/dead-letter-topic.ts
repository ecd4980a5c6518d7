/** Decides whether a topic may receive the dead letters of share groups, and creates it if necessary. */
import { type ErrorName, isRetriable } from '../../../common/errors.ts'
import type { TopicPartition } from '../../../common/ids.ts'
import { configKey, type MetadataImage } from '../../metadata/image.ts'
import type { LogConfig } from '../log-config.ts'

/** The partition that receives dead letters. */
export interface DeadLetterTarget {
  readonly topicPartition: TopicPartition
  readonly maxBatchBytes: number
}

/** Returns where the dead letters of a source partition go, or why they cannot be written now or at all. */
export type FindDeadLetterTarget = (
  topic: string,
  sourcePartition: number,
) => Promise<DeadLetterTarget | { readonly problem: string; readonly isFinal: boolean }>

/** Creates a topic with the broker's defaults and the given configs. Resolves with the error, if there is one. */
export type CreateTopic = (name: string, configs: Readonly<Record<string, string>>) => Promise<ErrorName | undefined>

/** The broker configs for dead-letter topics. */
export interface DeadLetterOptions {
  /** `errors.deadletterqueue.topic.name.prefix` */
  readonly prefix: string
  /** `errors.deadletterqueue.auto.create.topics.enable` */
  readonly createsTopics: boolean
}

/** Dependencies of the lookup. */
export interface DeadLetterTopicDeps {
  readonly image: () => MetadataImage
  readonly options: () => DeadLetterOptions
  readonly configOf: (topicName: string, image: MetadataImage) => LogConfig
  readonly createTopic: CreateTopic
}

const enableConfig = 'errors.deadletterqueue.group.enable'

/**
 * Brokers write dead letters without checking ACLs. The prefix and the topic's own opt-in therefore keep the owner of
 * a group from writing to arbitrary topics.
 */
export function deadLetterTargets(deps: DeadLetterTopicDeps): FindDeadLetterTarget {
  const final = (problem: string) => ({ problem, isFinal: true })
  return async (name, sourcePartition) => {
    const { prefix, createsTopics } = deps.options()
    if (name === '') return final('errors.deadletterqueue.topic.name is not set for the group')
    if (!name.startsWith(prefix))
      return final(`the name of the dead-letter topic ${name} does not start with "${prefix}"`)
    if (!deps.image().topicsByName.has(name)) {
      if (!createsTopics) return final(`the dead-letter topic ${name} does not exist`)
      const error = await deps.createTopic(name, { [enableConfig]: 'true' })
      // The replication factor is also reported as invalid while too few brokers are alive.
      const isTemporary = error === undefined || isRetriable(error) || error === 'INVALID_REPLICATION_FACTOR'
      if (!deps.image().topicsByName.has(name))
        return {
          problem: `could not create the dead-letter topic ${name}: ${error ?? 'no response'}`,
          isFinal: !isTemporary,
        }
    }
    const image = deps.image()
    const topic = image.topicsByName.get(name)
    if (
      topic === undefined ||
      image.configs.get(configKey('topic', name))?.get(enableConfig)?.trim().toLowerCase() !== 'true'
    )
      return final(`${enableConfig} is not true for the dead-letter topic ${name}`)
    const topicPartition = { topicId: topic.topicId, partition: sourcePartition % topic.partitions.length }
    return { topicPartition, maxBatchBytes: deps.configOf(name, image).maxMessageBytes }
  }
}
