/** Finds the partition that receives the dead letters of a share partition, and creates its topic if necessary. */
import { type ErrorName, isRetriable } from '../../../common/errors.ts'
import type { TopicPartition } from '../../../common/ids.ts'
import type { DeadLetterProblem } from '../../../common/share-groups.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { LogConfig } from '../log-config.ts'
import type { Partition } from '../partition.ts'

/** The partition that receives dead letters. */
export interface DeadLetterTarget {
  readonly topicPartition: TopicPartition
  readonly maxBatchBytes: number
}

/** Creates a topic with the broker's defaults. Resolves with the error, if there is one. */
export type CreateTopic = (name: string) => Promise<ErrorName | undefined>

/** Dependencies of the lookup. */
export interface DeadLetterTopicDeps {
  readonly image: () => MetadataImage
  /** Returns why the configs do not allow dead letters in a topic. */
  readonly problemOf: (topicName: string, image: MetadataImage) => string | undefined
  readonly configOf: (topicName: string, image: MetadataImage) => LogConfig
  readonly createTopic: CreateTopic
}

/** The dead-letter topics of a cluster. */
export class DeadLetterTopics {
  readonly #deps: DeadLetterTopicDeps

  constructor(deps: DeadLetterTopicDeps) {
    this.#deps = deps
  }

  /** Returns the config problem that keeps the dead letters of `source` out of a topic, if there is one. */
  check(name: string, source: Partition): DeadLetterProblem | undefined {
    const message =
      name === source.topicName
        ? `The group reads its own dead-letter topic "${name}", so a failed record would circulate forever`
        : this.#deps.problemOf(name, this.#deps.image())
    return message === undefined ? undefined : { cause: 'config', message }
  }

  /** Returns where the dead letters of `source` go, or why they cannot be written now. */
  async find(name: string, source: Partition): Promise<DeadLetterTarget | DeadLetterProblem> {
    const { image, createTopic, configOf } = this.#deps
    const needsCreation = !image().topicsByName.has(name) && this.check(name, source) === undefined
    const error = needsCreation ? await createTopic(name) : undefined
    const problem = this.check(name, source)
    if (problem !== undefined) return problem
    const topic = image().topicsByName.get(name)
    if (topic === undefined)
      return {
        cause: error === undefined || isRetriable(error) ? 'unavailable' : 'config',
        message: `The topic "${name}" could not be created (${error ?? 'no response'})`,
      }
    const partition = source.topicPartition.partition % topic.partitions.length
    return {
      topicPartition: { topicId: topic.topicId, partition },
      maxBatchBytes: configOf(name, image()).maxMessageBytes,
    }
  }
}
