/**
 * Adds replicas to internal topics that were created while too few brokers were alive (see
 * lib/config/internal-topics.ts). The leader of a topic's first partition requests them according to its own configs.
 * As with the creation of the topic, this is a broker's decision, because a controller may not have the brokers'
 * configs.
 */
import { ApiError } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import { type ManagedTopic, managedTopics, replicasOf } from '../../config/internal-topics.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { countActiveBrokers, partitionsToRaise } from '../controller/raise-replicas.ts'
import type { Quorum } from '../quorum/types.ts'

/** Delay after a metadata change, so that brokers that start together are all registered. */
const settleMs: Millis = 1000
/** The backoff after a rejection, which may mean that the active controller runs an earlier release. */
const refusedMs: Millis = 30_000

interface InternalTopicDeps {
  readonly quorum: Quorum
  readonly clock: Clock
  readonly logger: Logger
}

/** Checks the internal topics for missing replicas after every metadata change. */
export class InternalTopicReplicas {
  readonly #nodeId: NodeId
  readonly #config: BrokerConfig
  readonly #deps: InternalTopicDeps
  readonly #unsubscribe: () => void
  /** Topics whose missing replicas were logged. */
  readonly #logged = new Set<ManagedTopic>()
  #next: Timer | undefined
  #isChecking = false
  #closed = false

  constructor(nodeId: NodeId, config: BrokerConfig, deps: InternalTopicDeps) {
    this.#nodeId = nodeId
    this.#config = config
    this.#deps = deps
    this.#unsubscribe = deps.quorum.subscribe(() => this.#checkAfter(settleMs))
    this.#checkAfter(settleMs)
  }

  close(): void {
    this.#closed = true
    this.#unsubscribe()
    this.#next?.cancel()
  }

  #checkAfter(delayMs: Millis): void {
    if (this.#closed || this.#next !== undefined) return
    this.#next = this.#deps.clock.after(delayMs, () => {
      this.#next = undefined
      if (this.#isChecking) this.#checkAfter(settleMs)
      else
        void this.#check().catch((error: unknown) =>
          this.#deps.logger.error({ err: error }, 'could not check the replicas of internal topics'),
        )
    })
  }

  async #check(): Promise<void> {
    this.#isChecking = true
    try {
      for (const topic of managedTopics) if (!(await this.#addReplicas(topic))) this.#checkAfter(refusedMs)
    } finally {
      this.#isChecking = false
    }
  }

  /** Requests more replicas for a topic if it needs them. Returns false if the request was rejected. */
  async #addReplicas(name: ManagedTopic): Promise<boolean> {
    const { quorum, logger } = this.#deps
    const { image } = quorum
    const topic = image.topicsByName.get(name)
    const brokers = countActiveBrokers(image)
    const replicationFactor = replicasOf(name, this.#config, brokers)
    const lacking = topic === undefined ? [] : partitionsToRaise(image, topic, replicationFactor)
    if (lacking.length === 0) this.#logged.delete(name)
    if (lacking.length === 0 || topic?.partitions[0]?.leader !== this.#nodeId || brokers < replicationFactor)
      return true
    if (!this.#logged.has(name))
      logger.info(
        { topic: name, partitions: lacking.length, replicas: replicationFactor },
        'adding replicas to an internal topic',
      )
    this.#logged.add(name)
    try {
      await quorum.request({ kind: 'raiseReplicas', topic: name, replicationFactor })
      return true
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      logger.info(
        { topic: name, error: error.error, reason: error.message },
        'the request to add replicas to an internal topic was rejected',
      )
      return false
    }
  }
}
