/**
 * The state that a group of workers shares: connector configs, source offsets and statuses. It is stored in Kafka
 * Connect's three topics and formats, so that Samsa and Kafka Connect can each take over from the other.
 */
import type { Isolation } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { BatchingProducer } from '../../client/producer/producer.ts'
import type { Logger } from '../../common/deps.ts'
import type { ConfigValues } from '../../config/define.ts'
import { formatJson, parseJson } from '../../values/json.ts'
import type { Config } from './settings.ts'
import { StateTopics } from './state-topics.ts'
import { setting, type SourceCoordinates, type SourcePosition } from './types.ts'

/** The settings for the state topics, with the names that Kafka Connect workers use. */
export const stateSettings = {
  'config.storage.topic': setting('string', 'connect-configs', 'The topic that stores connector configs.'),
  'config.storage.replication.factor': setting(
    'int',
    '-1',
    'The replication factor of the config topic. -1 uses the cluster default.',
  ),
  'offset.storage.topic': setting('string', 'connect-offsets', 'The topic that stores source offsets.'),
  'offset.storage.replication.factor': setting('int', '-1', 'The replication factor of the offset topic.'),
  'offset.storage.partitions': setting(
    'int',
    '25',
    'The partition count of the offset topic, which is also the maximum number of workers that can run tasks.',
    { min: 1 },
  ),
  'status.storage.topic': setting('string', 'connect-status', 'The topic that stores task statuses.'),
  'status.storage.replication.factor': setting('int', '-1', 'The replication factor of the status topic.'),
  'status.storage.partitions': setting('int', '5', 'The partition count of the status topic.', { min: 1 }),
} as const

/** The desired state of a connector. A stopped connector has no tasks. */
export type TargetState = 'STARTED' | 'PAUSED' | 'STOPPED'

/** A connector's stored config and target state. */
export interface StoredConnector {
  readonly config: Config
  readonly target: TargetState
}

/** The status of a task. */
export interface TaskStatus {
  readonly state: 'RUNNING' | 'PAUSED' | 'FAILED' | 'RESTARTING' | 'UNASSIGNED'
  readonly worker_id: string
  /** The error of a failed task. */
  readonly trace?: string | null
  /** A status message from the connector. */
  readonly detail?: string | null
}

/** A request to restart all of a connector's tasks, only the failed tasks, or one task. */
export interface RestartRequest {
  readonly name: string
  readonly onlyFailed: boolean
  readonly task: number | undefined
}

/** Receives the config changes and restart requests made through any worker. */
export interface StateListener {
  changed(): void
  restart(request: RestartRequest): void
}

/** The record keys that Kafka Connect uses. */
const statusKey = (name: string, task: number): string => `status-task-${name}-${task}`
const topicKey = (name: string, topic: string): string => `status-topic-${topic}:connector-${name}`
const offsetKey = (name: string, partition: SourceCoordinates): string => formatJson([name, partition])

const kinds = ['config', 'offset', 'status'] as const
type Kind = (typeof kinds)[number]
type Json = Readonly<Record<string, unknown>>

type OffsetKey = readonly [name: string, partition: SourceCoordinates]

/** An in-memory view of the state topics, with methods that write to them. `start` must be called first. */
export class ConnectState {
  readonly #names: ConfigValues<typeof stateSettings>
  readonly #listener: StateListener
  readonly #log: StateTopics
  readonly #producer: BatchingProducer
  /** The latest value of each key in each topic. */
  readonly #values: Readonly<Record<Kind, Map<string, Json>>> = {
    config: new Map(),
    offset: new Map(),
    status: new Map(),
  }
  #isStarted = false

  constructor(cluster: Cluster, names: ConfigValues<typeof stateSettings>, listener: StateListener, logger: Logger) {
    this.#names = names
    this.#listener = listener
    this.#producer = new BatchingProducer(cluster, { lingerMs: 0 })
    const topics = kinds.map((kind) => ({
      name: names[`${kind}.storage.topic`],
      partitions: kind === 'config' ? 1 : names[`${kind}.storage.partitions`],
      replicationFactor: names[`${kind}.storage.replication.factor`],
      configs: { 'cleanup.policy': 'compact' },
    }))
    this.#log = new StateTopics(cluster, topics, (topic, key, value) => this.#take(topic, key, value as Json), logger)
  }

  /** Loads the state. Throws KafkaError. */
  async start(): Promise<void> {
    await this.#log.start()
    this.#isStarted = true
  }

  /**
   * Resolves once all previously committed state has been read. Records after an open transaction become visible only
   * when it finishes; pass `readUncommitted` to wait for that. Throws KafkaError.
   */
  refresh(isolation: Isolation = 'readCommitted'): Promise<void> {
    return this.#log.readToEnd(isolation)
  }

  /** Resolves after `close`. Rejects with a KafkaError if the state can no longer be read. */
  ended(): Promise<void> {
    return this.#log.ended()
  }

  close(): void {
    this.#log.close()
  }

  /** The partition count of the source offset topic. */
  get offsetPartitions(): number {
    return this.#log.count(this.#names['offset.storage.topic'])
  }

  /** All connectors, keyed by name. */
  get connectors(): ReadonlyMap<string, StoredConnector> {
    const { config: values } = this.#values
    const connectors = new Map<string, StoredConnector>()
    for (const [key, { properties }] of values) {
      if (!key.startsWith('connector-') || properties === undefined) continue
      const name = key.slice('connector-'.length)
      const { state, 'state.v2': target = state } = values.get(`target-state-${name}`) ?? {}
      connectors.set(name, { config: properties as Config, target: (target as TargetState | undefined) ?? 'STARTED' })
    }
    return connectors
  }

  async putConnector(name: string, config: Config): Promise<void> {
    await this.#put('config', `connector-${name}`, { properties: config })
  }

  async putTarget(name: string, target: TargetState): Promise<void> {
    // Workers older than Kafka 3.5 understand only the `state` field.
    const state = target === 'STARTED' ? target : 'PAUSED'
    await this.#put('config', `target-state-${name}`, { state, 'state.v2': target })
  }

  async deleteConnector(name: string): Promise<void> {
    await this.#put('config', `connector-${name}`, null)
    // Delete the target state second, because a connector without one would start running.
    await this.#put('config', `target-state-${name}`, null)
    for (let task = 0; this.status(name, task) !== undefined; task++)
      await this.#put('status', statusKey(name, task), null)
  }

  async requestRestart({ name, onlyFailed, task }: RestartRequest): Promise<void> {
    await this.#put('config', `restart-connector-${name}`, { 'include-tasks': true, 'only-failed': onlyFailed, task })
  }

  status(name: string, task: number): TaskStatus | undefined {
    return this.#values.status.get(statusKey(name, task)) as TaskStatus | undefined
  }

  async putStatus(name: string, task: number, status: TaskStatus): Promise<void> {
    await this.#put('status', statusKey(name, task), { trace: null, ...status, generation: 0 })
  }

  /** Returns the topics that a connector has used. */
  topics(name: string): readonly string[] {
    return Array.from(this.#values.status.values()).flatMap(({ topic }) => {
      const used = topic as { readonly name: string; readonly connector: string } | undefined
      return used?.connector === name ? used.name : []
    })
  }

  /** Returns the `offsetsId` that `putTopic` has stored. */
  offsetsIdOf(name: string, topic: string): unknown {
    return (this.#values.status.get(topicKey(name, topic))?.['topic'] as Json | undefined)?.['offsetsId']
  }

  /** Records that a connector uses a topic. A sink adds `offsetsId`, which identifies its offsets in that topic. */
  async putTopic(name: string, task: number, topic: string, offsetsId?: string): Promise<void> {
    if (this.#values.status.has(topicKey(name, topic)) && this.offsetsIdOf(name, topic) === offsetsId) return
    const value = { topic: { name: topic, connector: name, task, discoverTimestamp: 0, offsetsId } }
    await this.#put('status', topicKey(name, topic), value)
  }

  /** Replaces the warnings that a source publishes for the readers of a topic. */
  async putWarnings(name: string, topic: string, warnings: readonly string[]): Promise<void> {
    const stored = this.#values.status.get(topicKey(name, topic))?.['topic'] as Json | undefined
    const value = { topic: { name: topic, connector: name, task: 0, discoverTimestamp: 0, ...stored, warnings } }
    await this.#put('status', topicKey(name, topic), value)
  }

  /** Returns the warnings that `putWarnings` has stored. */
  warningsOf(name: string, topic: string): unknown {
    return (this.#values.status.get(topicKey(name, topic))?.['topic'] as Json | undefined)?.['warnings'] ?? []
  }

  /** Returns the other sources that have written to a topic. Only a source has offsets here. */
  otherWriters(name: string, topic: string): readonly string[] {
    const writes = (other: string): boolean =>
      this.#values.status.has(topicKey(other, topic)) && this.offsets(other).length > 0
    return [...this.connectors.keys()].filter((other) => other !== name && writes(other))
  }

  async resetTopics(name: string): Promise<void> {
    await Promise.all(this.topics(name).map((topic) => this.#put('status', topicKey(name, topic), null)))
  }

  /** Returns the source offsets of a connector. The main position, which has the fewest keys, comes first. */
  offsets(name: string): readonly SourcePosition[] {
    const prefix = `[${formatJson(name)},`
    return [...this.#values.offset]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, offset]) => ({ partition: (parseJson(key) as OffsetKey)[1], offset: offset as SourceCoordinates }))
      .sort((a, b) => Object.keys(a.partition).length - Object.keys(b.partition).length)
  }

  offset(name: string, partition: SourceCoordinates): SourceCoordinates | undefined {
    return this.#values.offset.get(offsetKey(name, partition)) as SourceCoordinates | undefined
  }

  /** Stores a source offset outside of the task's transactions. */
  async putOffset(name: string, { partition, offset }: SourcePosition): Promise<void> {
    await this.#put('offset', offsetKey(name, partition), offset)
  }

  /** Builds the record that stores a source offset, or deletes it if `offset` is null. */
  offsetRecord(name: string, partition: SourceCoordinates, offset: SourceCoordinates | null) {
    const key = Buffer.from(offsetKey(name, partition))
    return { topic: this.#names['offset.storage.topic'], key, value: offset && Buffer.from(formatJson(offset)) }
  }

  async #put(kind: Kind, key: string, value: object | null): Promise<void> {
    const record = { key: Buffer.from(key), value: value && Buffer.from(formatJson(value)) }
    await this.#producer.send(this.#names[`${kind}.storage.topic`], record)
  }

  #take(topic: string, key: string, value: Json | null): void {
    const kind = kinds.find((candidate) => this.#names[`${candidate}.storage.topic`] === topic) ?? 'config'
    const values = this.#values[kind]
    // Normalize the key, because other implementations may put whitespace into its JSON.
    const name = kind === 'offset' ? offsetKey(...(parseJson(key) as OffsetKey)) : key
    if (value === null) values.delete(name)
    else values.set(name, value)
    if (!this.#isStarted || kind !== 'config') return
    const restarted = /^restart-connector-(.*)$/s.exec(key)?.[1]
    if (restarted === undefined) this.#listener.changed()
    else if (value !== null) {
      const { 'only-failed': onlyFailed, task } = value
      this.#listener.restart({
        name: restarted,
        onlyFailed: onlyFailed === true,
        task: typeof task === 'number' ? task : undefined,
      })
    }
  }
}
