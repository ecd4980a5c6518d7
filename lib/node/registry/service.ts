/**
 * The schema registry of a broker. The leader of `_schemas` serves all requests, which makes it the single writer and
 * lets every read see every acknowledged write. The first write creates the topic.
 */
import type { Random } from '../../common/deps.ts'
import { ApiError } from '../../common/errors.ts'
import type { Millis, NodeId, Offset, Uuid } from '../../common/ids.ts'
import { schemasTopic } from '../../common/topic-names.ts'
import { brokerLayers, topicConfig } from '../../config/effective.ts'
import { replicasOf } from '../../config/internal-topics.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { Sandbox } from '../../platform/sandbox.ts'
import { SchemaError } from '../../schema/errors.ts'
import { configKey } from '../metadata/image.ts'
import type { Quorum } from '../quorum/types.ts'
import { Catalog, type RunJob } from './catalog.ts'
import { RegistryError } from './errors.ts'
import type { RestRequest } from './request.ts'
import { decide, type Decision, rejection } from './router.ts'
import type { schemaJobs } from './schema-jobs.ts'
import { SchemaLog, type SchemaLogDeps } from './schema-log.ts'

const controllerTimeoutMs: Millis = 5000
const maxPendingWrites = 1000
/** The topic's `max.message.bytes`. Escaping can make a record several times as large as its schema. */
const maxRecordBytes = 8 * 1024 * 1024
/** The maximum size of a request's body, in which the quotes and line breaks of a schema are escaped. */
const maxBodyBytes = 4 * 1024 * 1024

/** All nodes in a process share the sandbox, which holds no state of a registry. */
const sandbox = new Sandbox<typeof schemaJobs>('registry', { SchemaError })

/** A decision, and the log's end when its evaluation began. It is appended only if the log still ends there. */
interface Evaluation {
  readonly position: Offset
  readonly decision: Decision
}

/** Dependencies of the registry. */
export interface RegistryDeps extends SchemaLogDeps {
  readonly nodeId: NodeId
  readonly clusterId: Uuid
  readonly config: BrokerConfig
  readonly quorum: Quorum
  readonly random: Random
}

/** Serves the requests of the REST API. */
export class RegistryService {
  readonly #deps: RegistryDeps
  #log: SchemaLog | undefined
  #writing: Promise<unknown> = Promise.resolve()
  #pendingWrites = 0

  constructor(deps: RegistryDeps) {
    this.#deps = deps
    // Free the catalog when this broker loses the leadership. The subscription lasts for the lifetime of the node.
    deps.quorum.subscribe(() => this.#dropStaleLog())
  }

  /** The broker that serves the registry, or -1. */
  get leaderId(): NodeId {
    return this.#topic()?.partitions[0]?.leader ?? -1
  }

  /** Handles a request. Rejects with ApiError if the client should retry, possibly on another broker. */
  async handle(
    { body, ...rest }: Omit<RestRequest, 'run' | 'body'> & { readonly body: Buffer },
    abandoned: AbortSignal,
  ): Promise<Decision> {
    if (body.length > maxBodyBytes)
      return rejection(new RegistryError('tooLarge', `The request is larger than ${maxBodyBytes} bytes.`))
    const run: RunJob = (job, input) => sandbox.run(job, input, abandoned)
    const request = { ...rest, body: body.toString(), run }
    if (this.#topic() === undefined) return this.#handleWithoutTopic(request)
    const log = this.#currentLog()
    const evaluate = async (earlier?: Evaluation): Promise<Evaluation> => {
      await log.catchUp()
      const { position } = log
      if (earlier?.position === position) return earlier
      return { position, decision: await decide(request, log.catalog, this.#deps.clusterId) }
    }
    const first = await evaluate()
    if (first.decision.records.length === 0) return first.decision
    if (this.#pendingWrites >= maxPendingWrites)
      throw new ApiError('THROTTLING_QUOTA_EXCEEDED', `The schema registry has ${maxPendingWrites} pending changes.`)
    // Writes run one at a time, and reads do not wait for them.
    const written = this.#writing.then(async () => {
      if (abandoned.aborted) throw new ApiError('REQUEST_TIMED_OUT')
      return this.#write(log, await evaluate(first))
    })
    this.#pendingWrites++
    this.#writing = written.catch(() => undefined).finally(() => this.#pendingWrites--)
    return written
  }

  async #write(log: SchemaLog, { position, decision }: Evaluation): Promise<Decision> {
    if (decision.records.length === 0) return decision
    const problem = this.#topicProblem()
    if (problem !== undefined) return rejection(new RegistryError('storeFailed', problem))
    try {
      await log.append(decision.records, position)
      return decision
    } catch (error) {
      if (!(error instanceof ApiError) || !['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE'].includes(error.error))
        throw error
      return rejection(
        new RegistryError('tooLarge', `The change exceeds "max.message.bytes" of the topic "${schemasTopic}".`),
      )
    }
  }

  /** Returns the reason why the existing topic is unsafe for schemas, if any. A user or client may have created it. */
  #topicProblem(): string | undefined {
    const policy = this.#topicPolicy()
    if (policy !== 'compact')
      return `The topic "${schemasTopic}" has "cleanup.policy=${policy}", so retention would delete schemas. Set "cleanup.policy" to "compact".`
    const partitions = this.#topic()?.partitions.length
    return partitions === 1 ? undefined : `The topic "${schemasTopic}" must have one partition, but has ${partitions}.`
  }

  #topicPolicy(): string {
    const { quorum, nodeId, config } = this.#deps
    const { configs } = quorum.image
    return topicConfig(configs.get(configKey('topic', schemasTopic)), brokerLayers(configs, nodeId, config))[
      'cleanup.policy'
    ].join()
  }

  /**
   * Returns the replication factor of `_schemas`, by the same rule as for `__consumer_offsets`. If this node is a
   * voter, all voters are assumed to be brokers too.
   */
  #replicationFactor(): number {
    const { quorum, config } = this.#deps
    const { brokers, voters } = quorum.image
    const expected = config['process.roles'].includes('controller') ? voters.voters.length : 0
    return replicasOf('__consumer_offsets', config, Math.max(brokers.size, expected))
  }

  #topic() {
    return this.#deps.quorum.image.topicsByName.get(schemasTopic)
  }

  #dropStaleLog(): void {
    const topic = this.#topic()
    const isCurrent =
      topic?.topicId === this.#log?.topicPartition.topicId &&
      topic?.partitions[0]?.leaderEpoch === this.#log?.leaderEpoch
    if (!isCurrent) this.#log = undefined
  }

  /** Each leader epoch starts with an empty catalog, because the log may have been truncated in between. */
  #currentLog(): SchemaLog {
    const topic = this.#topic()
    const partition = topic?.partitions[0]
    if (topic === undefined || partition?.leader !== this.#deps.nodeId)
      throw new ApiError(
        'NOT_LEADER_OR_FOLLOWER',
        `Broker ${this.#deps.nodeId} is not the leader of the topic "${schemasTopic}".`,
      )
    this.#dropStaleLog()
    return (this.#log ??= new SchemaLog({ topicId: topic.topicId, partition: 0 }, partition.leaderEpoch, this.#deps))
  }

  /**
   * Serves an empty registry. This broker's metadata may be behind, so the controller must confirm that the topic does
   * not exist. A write creates the topic, and the client then retries on its leader.
   */
  async #handleWithoutTopic(request: RestRequest): Promise<Decision> {
    const { quorum, random, clusterId } = this.#deps
    const decision = await decide(request, new Catalog(), clusterId)
    if (decision.status === 403) return decision
    const validateOnly = decision.records.length === 0
    const configs = {
      'cleanup.policy': 'compact',
      'max.message.bytes': String(maxRecordBytes),
      'unclean.leader.election.enable': 'false',
    }
    const topic = {
      name: schemasTopic,
      topicId: random.uuid(),
      partitions: 1,
      replicationFactor: this.#replicationFactor(),
      assignments: [],
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    }
    const { topics } = await quorum.request(
      { kind: 'createTopics', topics: [topic], validateOnly },
      controllerTimeoutMs,
    )
    const failure = topics[0]?.failed
    if (validateOnly && failure?.error !== 'TOPIC_ALREADY_EXISTS') return decision
    if (failure !== undefined && failure.error !== 'TOPIC_ALREADY_EXISTS')
      return rejection(
        new RegistryError('storeFailed', `The topic "${schemasTopic}" cannot be created. ${failure.message}`),
      )
    throw new ApiError('NOT_LEADER_OR_FOLLOWER', `The topic "${schemasTopic}" has just been created.`)
  }
}
