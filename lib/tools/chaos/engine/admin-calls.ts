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
import type { WatchedBroker } from '../watcher.ts'
import type { JobContext } from '../job.ts'
import { type ChangeResults, present, type SecurityResource } from './security-resources.ts'

type Call = Pick<AdminOperation, 'resource' | 'name' | 'action' | 'value'>

const [checkedConfig, markerConfig] = ['retention.ms', 'retention.bytes']
const [topicResource, topicConfigSource] = [2, 1]
/** The broker's own timeout. It must respond before it notices that it is cut off, and disconnects its clients. */
const timeoutMs: Millis = 500
/** The number of successive controllers to which a broker is assumed to forward one request, at most. */
const maxForwards = 3

const rejections: Readonly<Partial<Record<`${Call['action']} ${Call['resource']}`, ErrorName>>> = {
  'create topic': 'TOPIC_ALREADY_EXISTS',
  'delete topic': 'UNKNOWN_TOPIC_OR_PARTITION',
  'delete acl': 'RESOURCE_NOT_FOUND',
  'delete user': 'RESOURCE_NOT_FOUND',
}

export class AdminCalls {
  readonly broker: NodeId
  readonly #client: Cluster
  readonly #context: JobContext
  /** A config value that the calls to other brokers do not use. */
  readonly #value: string
  #connection: Connection | undefined

  constructor(broker: WatchedBroker, context: JobContext) {
    this.broker = broker.id
    // The client knows only this broker, because a metadata lookup would delay the calls during a fault.
    this.#client = context.newClient([broker])
    this.#context = context
    this.#value = String(1_000_000_000 + broker.id)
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

  set(resource: SecurityResource, name: string): Promise<void> {
    const value = resource.valueFor(this.broker)
    const secret = Buffer.from(this.#client.deps.random.uuid())
    return this.#change({ resource: resource.kind, name, action: 'set', value }, (connection) =>
      resource.set(connection, name, value, secret),
    )
  }

  remove(resource: SecurityResource, name: string): Promise<void> {
    return this.#change({ resource: resource.kind, name, action: 'delete', value: null }, (connection) =>
      resource.delete(connection, name),
    )
  }

  async removeAll(resource: SecurityResource, names: readonly string[]): Promise<void> {
    const existing = await this.list(resource)
    for (const name of names) if (existing.has(name)) await this.remove(resource, name)
  }

  /** Lists resources without recording the result, which may be stale. */
  async list(resource: SecurityResource): Promise<ReadonlyMap<string, string>> {
    return resource.list(await this.#connect())
  }

  /**
   * Reads whether a topic exists. Returns true if it has also read the config, and the resource of the same name.
   * `startedAt` must precede all calls of this method for the topic, because each accepts the others' markers.
   */
  async read(name: string, resource: SecurityResource | undefined, startedAt: Millis): Promise<boolean> {
    const connection = await this.#connect()
    const error = errorName((await this.#alter(connection, name, markerConfig))[0]?.errorCode ?? -1)
    if (error !== 'NONE' && error !== 'UNKNOWN_TOPIC_OR_PARTITION') throw new Error(`read failed with ${error}`)
    this.#record({ resource: 'topic', name, action: 'read', value: error === 'NONE' ? present : null }, 'ok', startedAt)
    const configurationKeys = [checkedConfig, markerConfig]
    const resources = [{ resourceType: topicResource, resourceName: name, configurationKeys }]
    const { results } = await connection.request(describeConfigs, { resources })
    const own = results[0]?.configs.filter(({ configSource }) => configSource === topicConfigSource) ?? []
    const [value = null, marker] = configurationKeys.map((key) => own.find((config) => config.name === key)?.value)
    if (marker === undefined) return false
    this.#record({ resource: 'config', name, action: 'read', value }, 'ok', startedAt)
    if (resource !== undefined) this.#recordReads(resource.kind, [name], await resource.list(connection), startedAt)
    return true
  }

  /**
   * Reads the topics and resources with these names, and returns the existing topics. Throws unless the broker knows
   * `marker`, a topic that was created after `startedAt`.
   */
  async readAll(
    names: readonly string[],
    resources: Iterable<SecurityResource>,
    marker: string,
    startedAt: Millis,
  ): Promise<readonly string[]> {
    const connection = await this.#connect()
    const { topics } = await connection.request(metadata, { topics: null })
    const existing = new Map(topics.map(({ name }) => [name ?? '', present]))
    if (!existing.has(marker)) throw new Error(`broker ${this.broker} does not know the new topic ${marker}`)
    this.#recordReads('topic', names, existing, startedAt)
    for (const resource of resources)
      this.#recordReads(resource.kind, names, await resource.list(connection), startedAt)
    return names.filter((name) => existing.has(name))
  }

  #recordReads(
    resource: Call['resource'],
    names: readonly string[],
    values: ReadonlyMap<string, string>,
    startedAt: Millis,
  ): void {
    for (const name of names)
      this.#record({ resource, name, action: 'read', value: values.get(name) ?? null }, 'ok', startedAt)
  }

  async #connect(): Promise<Connection> {
    if (this.#connection?.isOpen !== true) this.#connection = await this.#client.anyBroker()
    return this.#connection
  }

  async #alter(connection: Connection, resourceName: string, name: string) {
    const configs = [{ name, value: this.#value, configOperation: 0 }]
    const resources = [{ resourceType: topicResource, resourceName, configs }]
    return (await connection.request(incrementalAlterConfigs, { resources, validateOnly: false })).responses
  }

  async #change(call: Call, send: (connection: Connection) => ChangeResults): Promise<void> {
    const connection = await this.#connect()
    const startedAt = this.#context.recorder.now()
    let outcome: AdminOperation['outcome'] = 'unknown'
    try {
      const error = errorName((await send(connection))[0]?.errorCode ?? -1)
      const change = `${call.action} ${call.resource}` as const
      if (error !== 'NONE' && error !== rejections[change]) throw new Error(`${change} failed with ${error}`)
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
