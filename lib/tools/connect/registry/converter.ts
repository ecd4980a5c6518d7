/** The converters that use a schema registry, with the names and settings of Confluent's converters. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import type { SchemaType } from '../../../schema/types.ts'
import type { DroppedTypes } from '../../../values/types.ts'
import { ConfigError, type Part } from '../types.ts'
import type { RegistrySession, RegistrySettings } from './session.ts'

/** The schema types by the class names of their converters. */
export const registryConverters: ReadonlyMap<string, SchemaType> = new Map([
  ['AvroConverter', 'AVRO'],
  ['ProtobufConverter', 'PROTOBUF'],
  ['JsonSchemaConverter', 'JSON'],
])

/** SQL reads the logical types of an Avro schema, but not the annotations of a JSON Schema. */
const droppedTypes = { AVRO: 'none', PROTOBUF: 'debezium', JSON: 'all' } as const

/**
 * A converter for keys or values. Its `prepare` methods use the registry, and a failure there stops the task. The
 * functions that they return convert one record, and a failure there is a bad record.
 */
export class RegistryConverter {
  readonly droppedTypes: DroppedTypes
  readonly options: readonly string[] = [
    'schema.registry.url',
    'basic.auth.user.info',
    'schema.registry.basic.auth.user.info',
    'basic.auth.credentials.source=user_info',
    'basic.auth.credentials.source=url',
    'auto.register.schemas',
    'use.latest.version',
    'key.subject.name.strategy',
    'value.subject.name.strategy',
  ]
  readonly #settings: RegistrySettings
  #session: RegistrySession | undefined

  /** `name` is the setting, such as `value.converter`. Throws ConfigError. */
  constructor(name: string, type: SchemaType, texts: ReadonlyMap<string, string>) {
    const setting = (key: string): string | undefined => texts.get(`${name}.${key}`)?.trim() || undefined
    const [part] = (['key', 'value'] as const).filter((candidate) => name.startsWith(candidate))
    if (part === undefined) throw new ConfigError(`${name}: headers cannot use a schema registry. Omit the setting.`)
    const strategy = setting(`${part}.subject.name.strategy`)
    if (strategy !== undefined && !/(?:^|\.)TopicNameStrategy$/.test(strategy))
      throw new ConfigError(`${name}.${part}.subject.name.strategy: only TopicNameStrategy is supported.`)
    const registers = setting('auto.register.schemas')?.toLowerCase() !== 'false'
    const usesLatest = setting('use.latest.version')?.toLowerCase() === 'true'
    const url = registryUrl(
      name,
      setting('schema.registry.url'),
      setting('basic.auth.user.info') ?? setting('schema.registry.basic.auth.user.info'),
    )
    this.droppedTypes = registers || !usesLatest ? droppedTypes[type] : 'none'
    this.#settings = { type, part, url, choice: registers ? 'register' : usesLatest ? 'latest' : 'lookUp' }
  }

  async prepareDecode(cluster: Cluster, topic: string, record: ConsumedRecord): Promise<() => Part> {
    return (this.#session ?? (await this.#open(cluster))).prepareDecode(topic, record)
  }

  async prepareEncode(
    cluster: Cluster,
    topic: string,
    part: Part,
  ): Promise<(warn?: (text: string) => void) => Buffer | null> {
    return (this.#session ?? (await this.#open(cluster))).prepareEncode(topic, part)
  }

  /** Returns the registry session. The schema libraries are imported only when the first record needs them. */
  async #open(cluster: Cluster): Promise<RegistrySession> {
    const { RegistrySession } = await import('./session.ts')
    return (this.#session ??= new RegistrySession(cluster, this.#settings))
  }
}

/** Returns the first URL of the list, with the credentials. The error does not repeat the URL, which may be secret. */
function registryUrl(name: string, list: string | undefined, userInfo: string | undefined): string | undefined {
  const first = list?.split(',')[0]?.trim()
  if (first === undefined) return undefined
  if (!/^https?:\/\//i.test(first) || !URL.canParse(first))
    throw new ConfigError(
      `${name}.schema.registry.url must start with http:// or https://. Omit it to use the cluster's registry.`,
    )
  const url = new URL(first)
  const [, user, password = ''] = /^([^:]*):?(.*)$/s.exec(userInfo ?? '') ?? []
  if (user) Object.assign(url, { username: encodeURIComponent(user), password: encodeURIComponent(password) })
  return url.href
}
