/** Creates the internal topics of streams groups in the background, so that no heartbeat waits for the controller. */
import { ApiError, errorName } from '../../../../common/errors.ts'
import type { Millis } from '../../../../common/ids.ts'
import type { InternalTopic } from '../../../coordinator/groups/records.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { contextForSideEffect } from '../../security/authorization.ts'
import { createTopicsFor } from '../19-create-topics.ts'
import { controllerTimeoutMs } from './controller-timeout.ts'

const retryBackoffMs: Millis = 2000
const maxGroups = 1000
const maxProblemLength = 1000

/** The creation that is in flight for a group, or that has failed. */
interface Attempt {
  retryAt: Millis
  problem: string | undefined
}

/** The creations of one broker. */
export class StreamsTopicCreation {
  readonly #services: Services
  /** The attempts by group id, oldest first. */
  readonly #attempts = new Map<string, Attempt>()

  constructor(services: Services) {
    this.#services = services
  }

  /** Starts to create the topics as the member would with CreateTopics. Returns why the last attempt has failed. */
  request(groupId: string, topics: readonly InternalTopic[], context: RequestContext): string | undefined {
    const { clock, logger } = this.#services
    const last = this.#attempts.get(groupId)
    if (topics.length > 0 && last !== undefined && clock.monotonic() < last.retryAt) return last.problem
    this.#attempts.delete(groupId)
    if (topics.length === 0) return undefined
    const [oldest = ''] = this.#attempts.keys()
    if (this.#attempts.size >= maxGroups) this.#attempts.delete(oldest)
    const attempt: Attempt = { retryAt: Infinity, problem: last?.problem }
    this.#attempts.set(groupId, attempt)
    void this.#create(topics, context).then((problem) => {
      if (problem !== undefined && problem !== attempt.problem)
        logger.warn({ groupId, problem }, 'could not create the internal topics of a streams group')
      attempt.problem = problem
      attempt.retryAt = clock.monotonic() + retryBackoffMs
    })
    return attempt.problem
  }

  async #create(missing: readonly InternalTopic[], context: RequestContext): Promise<string | undefined> {
    const creator = contextForSideEffect(context)
    const topics = missing.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor: replicationFactor === 0 ? -1 : replicationFactor,
      assignments: [],
      configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
    }))
    try {
      const request = { topics, timeoutMs: controllerTimeoutMs, validateOnly: false }
      // In the newest version, the mutation quota rejects topics instead of delaying a response.
      const response = await createTopicsFor(this.#services, request, { ...creator, apiVersion: 7 })
      const failed = response.topics.find(
        ({ errorCode }) => errorCode !== 0 && errorName(errorCode) !== 'TOPIC_ALREADY_EXISTS',
      )
      return failed && `${failed.name} could not be created: ${failed.errorMessage ?? ''}`.slice(0, maxProblemLength)
    } catch (error) {
      if (error instanceof ApiError) return error.message
      this.#services.logger.error({ err: error }, 'unexpected error while creating topics')
      return 'the broker has had an internal error'
    }
  }
}
