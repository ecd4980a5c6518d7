/**
 * Sends admin requests to one broker, without retries, and records them for the linearizability checker. A broker may
 * describe stale metadata during a fault, so a read counts only if it includes a marker that was written just before.
 */
import type { Cluster } from '../../../client/cluster.ts'
import type { Connection } from '../../../client/connection.ts'
import { type ErrorName, errorName } from '../../../common/errors.ts'
import { type Millis, type NodeId, zeroUuid } from '../../../common/ids.ts'
import { metadata } from '../../../protocol/schemas/03-metadata.ts'
import { createTopics } from '../../../protocol/schemas/19-create-topics.ts'
import { deleteTopics } from '../../../protocol/schemas/20-delete-topics.ts'
import { describeConfigs } from '../../../protocol/schemas/32-describe-configs.ts'
import { incrementalAlterConfigs } from '../../../protocol/schemas/44-incremental-alter-configs.ts'
import type { AdminOperation } from '../core/admin/operations.ts'
import type { JobContext } from './job.ts'

type Call = Pick<AdminOperation, 'resource' | 'name' | 'action' | 'value'>

const present = 'present'
const [checkedConfig, markerConfig] = ['retention.ms', 'retention.bytes']
const [topicResource, topicConfigSource] = [2, 1]
/** The broker's own timeout. It must respond before it notices that it is cut off, and disconnects its clients. */
const timeoutMs: Millis = 700
/** The number of successive controllers to which a broker is assumed to forward one request, at most. */
const maxForwards = 3

const rejections: Readonly<Partial<Record<Call['action'], ErrorName>>> = {
  create: 'TOPIC_ALREADY_EXISTS',
  delete: 'UNKNOWN_TOPIC_OR_PARTITION',
}

export class AdminCalls {
  readonly #broker: NodeId
  readonly #client: Cluster
  readonly #context: JobContext
  /** A config value that the calls to other brokers do not use. */
  readonly #value: string
  #connection: Connection | undefined

  constructor(broker: NodeId, context: JobContext) {
    this.#broker = broker
    this.#client = context.newClient()
    this.#context = context
    this.#value = String(1_000_000_000 + broker)
  }

  create(name: string): Promise<void> {
    const topics = [{ name, numPartitions: 1, replicationFactor: this.#context.replicas, assignments: [], configs: [] }]
    return this.#change(
      { resource: 'topic', name, action: 'create', value: present },
      async (connection) => (await connection.request(createTopics, { topics, timeoutMs, validateOnly: false })).topics,
    )
  }

  delete(name: string): Promise<void> {
    const input = { topics: [{ name, topicId: zeroUuid }], topicNames: [name], timeoutMs }
    return this.#change(
      { resource: 'topic', name, action: 'delete', value: null },
      async (connection) => (await connection.request(deleteTopics, input)).responses,
    )
  }

  setConfig(name: string): Promise<void> {
    return this.#change({ resource: 'config', name, action: 'set', value: this.#value }, (connection) =>
      this.#alter(connection, name, checkedConfig),
    )
  }

  /**
   * Reads whether a topic exists, and its config. `startedAt` must precede all calls of this method for the topic,
   * because each accepts the others' markers.
   */
  async read(name: string, startedAt: Millis): Promise<void> {
    const connection = await this.#connect()
    const error = errorName((await this.#alter(connection, name, markerConfig))[0]?.errorCode ?? -1)
    if (error !== 'NONE' && error !== 'UNKNOWN_TOPIC_OR_PARTITION') throw new Error(`read failed with ${error}`)
    this.#record({ resource: 'topic', name, action: 'read', value: error === 'NONE' ? present : null }, 'ok', startedAt)
    const configurationKeys = [checkedConfig, markerConfig]
    const resources = [{ resourceType: topicResource, resourceName: name, configurationKeys }]
    const { results } = await connection.request(describeConfigs, { resources })
    const own = results[0]?.configs.filter(({ configSource }) => configSource === topicConfigSource) ?? []
    const [value = null, marker] = configurationKeys.map((key) => own.find((config) => config.name === key)?.value)
    if (marker !== undefined) this.#record({ resource: 'config', name, action: 'read', value }, 'ok', startedAt)
  }

  /** Reads which topics exist. Throws unless the broker knows `marker`, a topic that was created after `startedAt`. */
  async readTopics(names: readonly string[], marker: string, startedAt: Millis): Promise<readonly string[]> {
    const { topics } = await (await this.#connect()).request(metadata, { topics: null })
    const existing = new Set(topics.map(({ name }) => name))
    if (!existing.has(marker)) throw new Error(`broker ${this.#broker} does not know the new topic ${marker}`)
    for (const name of names) {
      const value = existing.has(name) ? present : null
      this.#record({ resource: 'topic', name, action: 'read', value }, 'ok', startedAt)
    }
    return names.filter((name) => existing.has(name))
  }

  async #connect(): Promise<Connection> {
    if (this.#connection?.isOpen !== true) this.#connection = await this.#client.broker(this.#broker)
    return this.#connection
  }

  async #alter(connection: Connection, resourceName: string, name: string) {
    const configs = [{ name, value: this.#value, configOperation: 0 }]
    const resources = [{ resourceType: topicResource, resourceName, configs }]
    return (await connection.request(incrementalAlterConfigs, { resources, validateOnly: false })).responses
  }

  async #change(
    call: Call,
    send: (connection: Connection) => Promise<readonly { readonly errorCode: number }[]>,
  ): Promise<void> {
    const connection = await this.#connect()
    const startedAt = this.#context.recorder.now()
    let outcome: AdminOperation['outcome'] = 'unknown'
    try {
      const error = errorName((await send(connection))[0]?.errorCode ?? -1)
      if (error !== 'NONE' && error !== rejections[call.action]) throw new Error(`${call.action} failed with ${error}`)
      outcome = error === 'NONE' ? 'ok' : 'rejected'
    } finally {
      this.#record(call, outcome, startedAt)
    }
  }

  #record(call: Call, outcome: AdminOperation['outcome'], startedAt: Millis): void {
    const { recorder } = this.#context
    const t = recorder.now()
    // A broker recognizes its own earlier creation by the topic id, so only one of several creations may succeed.
    const isExact = call.action === 'read' || (call.action === 'create' && outcome === 'ok')
    const attempts = isExact ? 1 : maxForwards
    recorder.add({ e: 'admin', t, operation: { ...call, outcome, attempts, startedAt, endedAt: t } })
  }
}
