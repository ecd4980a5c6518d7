/**
 * Automatic topic creation (`auto.create.topics.enable`). Concurrent requests for a topic share one creation, because
 * clients keep retrying while there is no controller.
 */
import { ApiError, type ErrorName } from '../../../../common/errors.ts'
import type { Millis } from '../../../../common/ids.ts'
import { deadLetterOptInConfig, isCreatedForDeadLetters } from '../../../../config/dead-letter-topics.ts'
import { brokerLayers, effectiveBrokerConfig } from '../../../../config/effective.ts'
import {
  isManagedTopic,
  type ManagedTopic,
  replicasOf,
  replicasSetting,
  initialSettings,
} from '../../../../config/internal-topics.ts'
import type { TopicToCreate } from '../../../controller/requests.ts'
import type { ChangeOrigin } from '../../../quorum/types.ts'
import type { Services, RequestContext } from '../../handler.ts'
import { topicDefaults } from './configs.ts'
import { controllerTimeoutMs } from './controller-timeout.ts'

/** The topic creation error, or undefined if the topic now exists. */
type CreationError = ErrorName | undefined

type CreationServices = Pick<Services, 'config' | 'quorum' | 'clock' | 'random' | 'logger'>

/** How long after startup a node assumes that voters will also register as brokers. */
const registrationGraceMs: Millis = 10_000

/** The topic creations that are in progress on a node. */
export class AutoCreation {
  readonly #services: CreationServices
  readonly #pending = new Map<string, Promise<CreationError>>()
  readonly #startedMs: Millis
  /** Internal topics for which the wait for more brokers has already been logged. */
  readonly #waiting = new Set<ManagedTopic>()

  constructor(services: CreationServices) {
    this.#services = services
    this.#startedMs = services.clock.monotonic()
  }

  /**
   * Creates topics with the default partition count and replication factor, or with the settings for internal topics.
   * Resolves with the errors by topic, and never rejects. The creation needs the permissions of `requester`.
   */
  async create(names: readonly string[], requester?: RequestContext): Promise<ReadonlyMap<string, ErrorName>> {
    const fresh = names.filter((name) => !this.#pending.has(name))
    if (fresh.length > 0) {
      const request = this.#createIfEnoughBrokers(fresh, requester)
      request.catch((error: unknown) =>
        this.#services.logger.error({ err: error, topics: fresh }, 'unexpected error while creating topics'),
      )
      for (const name of fresh) {
        const creation = request.then(
          (errors) => errors.get(name),
          (): ErrorName => 'UNKNOWN_SERVER_ERROR',
        )
        this.#pending.set(name, creation)
        void creation.then((error) => {
          this.#pending.delete(name)
          if (error === undefined && requester !== undefined) this.#audit(name, requester)
        })
      }
    }
    const errors = new Map<string, ErrorName>()
    await Promise.all(
      names.map(async (name) => {
        const error = await this.#pending.get(name)
        if (error !== undefined) errors.set(name, error)
      }),
    )
    return errors
  }

  #audit(what: string, { principal, remote, clientId }: RequestContext): void {
    const fields = { principal, remote, clientId, api: 'Metadata', result: 'allowed', what: `create ${what}` }
    this.#services.logger.child({ name: 'audit' }).info(fields, `Metadata: ${fields.what}`)
  }

  async #createIfEnoughBrokers(
    names: readonly string[],
    origin: ChangeOrigin | undefined,
  ): Promise<ReadonlyMap<string, ErrorName>> {
    const early = names.filter((name) => isManagedTopic(name) && this.#awaitsBrokers(name))
    if (early.length === 0) return this.#create(names, origin)
    const errors = new Map<string, ErrorName>(early.map((name) => [name, 'INVALID_REPLICATION_FACTOR']))
    const others = names.filter((name) => !errors.has(name))
    if (others.length > 0) for (const [name, error] of await this.#create(others, origin)) errors.set(name, error)
    return errors
  }

  /** Whether the topic needs more replicas than there are brokers. Logged once per topic. */
  #awaitsBrokers(name: ManagedTopic): boolean {
    const brokers = [...this.#services.quorum.image.brokers.keys()].sort((a, b) => a - b)
    const replicas = this.#replicasOf(name)
    if (brokers.length >= replicas) return false
    if (!this.#waiting.has(name)) {
      this.#services.logger.warn(
        { topic: name, replicas, brokers },
        `waiting for more brokers before creating ${name}: too few for ${replicasSetting(name)}`,
      )
    }
    this.#waiting.add(name)
    return true
  }

  /**
   * Returns the replication factor of an internal topic. Most voters are also brokers, so shortly after startup, voters
   * that have not registered as brokers yet are counted as brokers. Later, they are treated as dedicated controllers.
   */
  #replicasOf(name: ManagedTopic): number {
    const {
      config,
      quorum: {
        image: { brokers, voters },
      },
      clock,
    } = this.#services
    const hasJustStarted = clock.monotonic() - this.#startedMs < registrationGraceMs
    return replicasOf(name, config, hasJustStarted ? Math.max(brokers.size, voters.voters.length) : brokers.size)
  }

  #topic(name: string): Omit<TopicToCreate, 'topicId'> {
    const { config, quorum, logger } = this.#services
    if (!isManagedTopic(name)) {
      const broker = effectiveBrokerConfig(brokerLayers(quorum.image.configs, -1, config))
      const configs = isCreatedForDeadLetters(name, quorum.image, broker)
        ? [{ name: deadLetterOptInConfig, value: 'true' }]
        : []
      return { name, ...topicDefaults(config), assignments: [], configs }
    }
    const replicas = this.#replicasOf(name)
    if (replicas < replicasOf(name, config, quorum.image.voters.voters.length))
      logger.warn(
        { topic: name, replicas },
        'creating an internal topic with fewer replicas until more brokers register',
      )
    return {
      name,
      replicationFactor: replicas,
      assignments: [],
      ...initialSettings(name, config),
    }
  }

  async #create(names: readonly string[], origin: ChangeOrigin | undefined): Promise<ReadonlyMap<string, ErrorName>> {
    const { quorum, random, logger } = this.#services
    const topics = names.map((name): TopicToCreate => ({ ...this.#topic(name), topicId: random.uuid() }))
    const errors = new Map<string, ErrorName>()
    try {
      const created = await quorum.request(
        { kind: 'createTopics', topics, validateOnly: false },
        controllerTimeoutMs,
        origin,
      )
      for (const { name, failed } of created.topics)
        if (failed !== undefined && failed.error !== 'TOPIC_ALREADY_EXISTS') errors.set(name, failed.error)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // All clients retry after this error.
      for (const name of names) errors.set(name, 'LEADER_NOT_AVAILABLE')
      logger.info({ topics: names, error: error.error, reason: error.message }, 'could not auto-create topics')
      return errors
    }
    for (const [topic, error] of errors) logger.info({ topic, error }, 'could not auto-create topic')
    return errors
  }
}
