/** The logic that source and sink tasks share: converters, transforms and error handling. */
import type { Cluster } from '../../client/cluster.ts'
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import { BatchingProducer } from '../../client/producer/producer.ts'
import type { RecordPart } from '../../client/schemas/wire-format.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import { messageOf } from '../../common/errors.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import type { ConfigValues } from '../../config/define.ts'
import { sinkSettings } from './config.ts'
import { type Converter, makeConverter } from './converters.ts'
import { RegistryConverter } from './registry/converter.ts'
import { type ResolvedConfig, settingValues } from './settings.ts'
import type { ConnectState } from './state.ts'
import { ensureTopic } from './topics.ts'
import { transformChain } from './transforms/chain.ts'
import { isFields, type Transform } from './transforms/definition.ts'
import { keyHeader, movedHeader, typeHeader } from '../../values/headers.ts'
import { plainText } from './schema-json.ts'
import { namedKey, typeWriter, withTypes } from './type-header.ts'
import type { SinkDefinition, SinkRecord, SourceRecord, SourceRoutes } from './types.ts'

/** The parameters and dependencies of a task. */
export interface TaskSetup {
  /** The connector's name. */
  readonly name: string
  readonly task: number
  /** The resolved config, including the worker's defaults. */
  readonly texts: ResolvedConfig
  readonly logger: Logger
  readonly clock: Clock
  readonly state: ConnectState
  /** The `group.id` of the workers. */
  readonly workerGroup: string
  /** Opens a new client. The caller must close it. */
  connect(): Cluster
  report(detail: string): void
  readonly warn: (text: string) => void
  /** Called by the task once it has started to read or write. */
  started(): void
}

/** The processing stage at which a record failed, with Kafka Connect's names. */
type Stage = 'KEY_CONVERTER' | 'VALUE_CONVERTER' | 'HEADER_CONVERTER' | 'TRANSFORMATION' | 'TASK_PUT'

/** A record as it was consumed. */
type Consumed = ConsumedRecord & NamedPartition

/** The record pipeline of a task. The caller must close `cluster`. */
export class Task {
  readonly setup: TaskSetup
  readonly config: ConfigValues<typeof sinkSettings>
  readonly cluster: Cluster
  readonly topicOf: SourceRoutes['topicOf']
  readonly #converters: Readonly<Record<RecordPart, Converter | RegistryConverter> & { header: Converter }>
  readonly #transform: Transform
  readonly #writeTypes: ReturnType<typeof typeWriter> | undefined
  readonly #usesTypes: boolean
  readonly #producer: BatchingProducer
  readonly #deadLetters: Promise<unknown>[] = []

  /** @throws {ConfigError} If a converter or transform is misconfigured. */
  constructor(setup: TaskSetup, { usesTypes }: Pick<SinkDefinition, 'usesTypes'> = {}) {
    const { texts } = setup
    const converter = (part: string) => makeConverter(`${part}.converter`, texts)
    this.setup = setup
    this.config = settingValues(sinkSettings, texts)
    this.#converters = { key: converter('key'), value: converter('value'), header: converter('header') as Converter }
    const chain = transformChain(texts, setup.warn)
    this.#transform = chain.apply
    this.topicOf = chain.topicOf
    const { key, value } = this.#converters
    const writesTypes = texts.get('types.header.enable')?.trim().toLowerCase() !== 'false'
    this.#writeTypes = writesTypes ? typeWriter(key.droppedTypes, value.droppedTypes) : undefined
    this.#usesTypes = usesTypes === true
    this.cluster = setup.connect()
    this.#producer = new BatchingProducer(this.cluster, { lingerMs: 0 })
  }

  /**
   * Converts a consumed record for a sink. Resolves with undefined if a transform drops it or if it is skipped. A
   * failure of the schema registry is not the fault of the record, so it always rejects.
   */
  async decode({ topic, partition }: NamedPartition, consumed: ConsumedRecord): Promise<SinkRecord | undefined> {
    if (consumed.value === null && consumed.headers.some(({ key }) => key === movedHeader)) return undefined
    const { key: keys, value: values, header } = this.#converters
    const decodeKey =
      keys instanceof RegistryConverter
        ? await keys.prepareDecode(this.cluster, topic, consumed)
        : () => keys.decode(consumed.key)
    const decodeValue =
      values instanceof RegistryConverter
        ? await values.prepareDecode(this.cluster, topic, consumed)
        : () => values.decode(consumed.value)
    let stage: Stage = 'KEY_CONVERTER'
    try {
      let key = decodeKey()
      stage = 'VALUE_CONVERTER'
      let value = decodeValue()
      stage = 'HEADER_CONVERTER'
      const headers = []
      let types: Buffer | undefined, keyNames: Buffer | undefined
      for (const { key: name, value: bytes } of consumed.headers)
        if (name === typeHeader) types = bytes ?? undefined
        else if (name === keyHeader) keyNames = bytes ?? undefined
        else headers.push({ key: name, ...header.decode(bytes) })
      if (this.#usesTypes && types !== undefined) [key, value] = withTypes(types, key, value)
      const named = this.#usesTypes && keyNames !== undefined ? namedKey(keyNames, types, value) : undefined
      stage = 'TRANSFORMATION'
      const { offset, timestamp } = consumed
      const record = this.#transform({ topic, partition, offset, timestamp, key, value, headers })
      return named === undefined || record?.key !== key ? record : { ...record, namedKey: named }
    } catch (error) {
      return this.reject(error, stage, { topic, partition, ...consumed }).then(() => undefined)
    }
  }

  /** Returns the values of a stored key as text, which is the same after a change of their names, types or schema. */
  async identityOf(topic: string, consumed: ConsumedRecord): Promise<string> {
    const { key: keys } = this.#converters
    const decode =
      keys instanceof RegistryConverter
        ? await keys.prepareDecode(this.cluster, topic, consumed)
        : () => keys.decode(consumed.key)
    try {
      const { data } = decode()
      return JSON.stringify((isFields(data) ? Object.values(data) : [data]).map((value) => plainText(value)))
    } catch {
      // An earlier config has written the key with another converter.
      return String(consumed.key)
    }
  }

  /** Converts a source record for the producer. It resolves and rejects as `decode` does. */
  async encode(record: SourceRecord) {
    const { key: keys, value: values, header } = this.#converters
    let changed: SourceRecord | undefined
    try {
      changed = this.#transform(record)
    } catch (error) {
      await this.reject(error)
    }
    if (changed === undefined) return undefined
    const { topic, key, value, timestamp, partition, headers = [] } = changed
    const encodeKey =
      keys instanceof RegistryConverter ? await keys.prepareEncode(this.cluster, topic, key) : () => keys.encode(key)
    const encodeValue =
      values instanceof RegistryConverter
        ? await values.prepareEncode(this.cluster, topic, value)
        : () => values.encode(value)
    try {
      const encoded = headers.map((recordHeader) => ({ key: recordHeader.key, value: header.encode(recordHeader) }))
      const types = this.#writeTypes?.(key, value)
      if (types !== undefined) encoded.push({ key: typeHeader, value: types })
      return {
        topic,
        key: encodeKey(this.setup.warn),
        value: encodeValue(this.setup.warn),
        headers: encoded,
        ...(timestamp !== undefined && { timestamp }),
        ...(partition !== undefined && { partition }),
      }
    } catch (error) {
      return this.reject(error).then(() => undefined)
    }
  }

  /**
   * Skips a bad record, or throws with `errors.tolerance=none`. Only consumed records can go to the dead-letter topic.
   */
  async reject(error: unknown, stage?: Stage, record?: Consumed): Promise<void> {
    const { config } = this
    const location = record && `${record.topic}/${record.partition}/${record.offset}`
    const reason = messageOf(error)
    if (config['errors.tolerance'] === 'none') {
      const advice = 'Set errors.tolerance=all to skip such records.'
      throw new Error(`Bad record${location === undefined ? '' : ` ${location}`}: ${reason}\n${advice}`, {
        cause: error,
      })
    }
    this.setup.logger.warn({ record: location, stage, reason }, 'skipped a bad record')
    this.setup.warn(
      `bad records${record === undefined ? '' : ` of ${record.topic}`} were skipped, and the log lists them`,
    )
    const name = config['errors.deadletterqueue.topic.name']
    if (name === '' || record === undefined) return
    if (this.cluster.knownTopic(name) === undefined) {
      const replicationFactor = config['errors.deadletterqueue.topic.replication.factor']
      await ensureTopic(this.cluster, { name, partitions: -1, replicationFactor, configs: {} })
    }
    const hasReason = config['errors.deadletterqueue.context.headers.enable']
    const headers = hasReason ? [...record.headers, ...this.#headers(error, stage, record)] : record.headers
    const { key, value, timestamp } = record
    const sent = this.#producer.send(name, { key, value, timestamp, headers })
    sent.catch(() => undefined)
    this.#deadLetters.push(sent)
  }

  /** Resolves once all dead-letter records are acknowledged. Call it before committing offsets. Throws KafkaError. */
  async flush(): Promise<void> {
    await Promise.all(this.#deadLetters.splice(0))
  }

  /** Builds the error headers of a dead-letter record, with Kafka Connect's names. */
  #headers(error: unknown, stage: Stage | undefined, { topic, partition, offset }: Consumed) {
    const { name, task, texts } = this.setup
    const { name: errorName, message, stack } = error instanceof Error ? error : new Error(String(error))
    const values = {
      topic,
      partition,
      offset,
      'connector.name': name,
      'task.id': task,
      stage,
      'class.name': texts.get('connector.class'),
      'exception.class.name': errorName,
      'exception.message': message,
      'exception.stacktrace': stack ?? message,
    }
    return Object.entries(values).map(([key, value]) => ({
      key: `__connect.errors.${key}`,
      value: Buffer.from(String(value)),
    }))
  }
}
