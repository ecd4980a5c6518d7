/** The implementation of `schemaCodec`, which is loaded on first use. */
import { systemClock, warn } from '../../common/system-deps.ts'
import { jsonOfValue } from '../../values/json-tree.ts'
import { ValueError } from '../../schema/errors.ts'
import type { ClientOptions } from '../api/client-options.ts'
import { Lifetime } from '../api/lifetime.ts'
import { openCluster } from '../api/open-cluster.ts'
import { watchId } from './id-watch.ts'
import { openRegistry, registryTimeoutMs } from './open-registry.ts'
import { RegistryClient, type SchemaJson, subjectPath, type VersionJson } from './registry-client.ts'
import { SchemaDecoder } from './schema-decoder.ts'
import { openEncoder, type SchemaChoice } from './schema-encoder.ts'
import { schemaReader, type SchemaReader } from './schema-reader.ts'
import { urlTransport } from './transport.ts'
import { type RecordBytes, type SchemaId, schemaIdOf } from './wire-format.ts'
import { exactNumbers, type NumberRule } from '../../values/json.ts'
import { jsonParser } from '../api/json-parser.ts'
import { schemaHeaders } from '../../values/headers.ts'

/** The options of `schemaCodec`, which documents them. */
interface CodecSettings
  extends Partial<Pick<ClientOptions, 'bootstrapServers' | 'ssl' | 'sasl'>>, Pick<SchemaChoice, 'version' | 'message'> {
  readonly exact?: boolean | undefined
  readonly url?: string | undefined
  readonly subject?: string | undefined
  readonly schema?: string | object | undefined
  readonly schemaType?: SchemaJson['schemaType'] | undefined
  readonly references?: SchemaJson['references'] | undefined
}

/** The number of a subject's newest versions that are loaded in advance. */
const maxPreloadedVersions = 100

/** The Protobuf message of each decoded value, so that every codec encodes that value as the same message. */
const messages = new WeakMap<object, string>()

const bigIntegers: NumberRule = (literal) => (/^-?\d{1,100}$/.test(literal) ? exactNumbers(literal) : undefined)

/** Opens a codec. Rejects with TypeError, KafkaError, RegistryResponseError or SchemaError. */
export async function openCodec(settings: CodecSettings) {
  const { subject, schema, schemaType = 'AVRO', references = [], version, message } = settings
  if (subject === undefined && (schema ?? version) !== undefined)
    throw new TypeError('The options "schema" and "version" require "subject".')
  const registry = registryOf(settings)
  const decoder = new SchemaDecoder(registry, systemClock)
  // The connections do not keep the process alive, so a `Lifetime` does that while requests are pending.
  const lifetime = new Lifetime(undefined, () => Promise.resolve())
  const register =
    schema === undefined
      ? undefined
      : { schema: typeof schema === 'string' ? schema : JSON.stringify(schema), schemaType, references }
  const encoder = await lifetime.during(async () => {
    if (subject === undefined) return undefined
    const opened = await openEncoder(registry, { subject, version, register, message })
    await decoder.load([opened.id, ...(await versionIds(registry, subject))], subject)
    return opened
  })
  const requireSameId =
    encoder && (await lifetime.during(() => watchId(registry, encoder.id, subject ?? '', systemClock)))
  // Without a chosen version, the program may also expect the fields of other versions.
  const reading = encoder && { schema: encoder.schema, keepsWritten: (schema ?? version) === undefined }
  const parse = jsonParser(settings.exact, 'schemaCodec({ exact: true })', bigIntegers)
  const reader: SchemaReader = {
    load: (records, part) => {
      const missing = decoder.missing(records, part, subject ?? '')
      return missing.length === 0 ? undefined : lifetime.during(() => decoder.load(missing, subject ?? ''))
    },
    decode: (record, part) => {
      const decoded = decoder.decodeLoaded(record, part, subject ?? '', reading)
      if (decoded?.json === undefined)
        throw new ValueError(decoded?.problem ?? 'The data does not start with a schema id.')
      const value = parse(decoded.json.toString())
      if (decoded.message !== undefined && typeof value === 'object' && value !== null)
        messages.set(value, decoded.message)
      return value
    },
  }
  return {
    [schemaReader]: reader,
    encode(value: unknown): Buffer {
      if (encoder === undefined) throw new TypeError('A schema codec needs the option "subject" to encode values.')
      requireSameId?.()
      const decodedAs = messages.get(value as object)
      const own = decodedAs !== undefined && encoder.schema.hasMessage?.(decodedAs) === true ? decodedAs : undefined
      return encoder.encode(jsonOfValue(value), (text) => warn(`Subject "${subject}": ${text}`), own)
    },
    messageOf: (value: unknown): string | undefined => messages.get(value as object),
    decode: (bytes: Buffer): unknown => reader.decode(asRecord(bytes), 'value'),
    async decodeAsync(bytes: Buffer): Promise<unknown> {
      await reader.load([asRecord(bytes)], 'value')
      return reader.decode(asRecord(bytes), 'value')
    },
  }
}

/** A table stores a row together with the GUID from its header, and only a header may contain a GUID. */
function asRecord(bytes: Buffer): RecordBytes {
  if (typeof schemaIdOf(bytes, 'header') !== 'string') return { key: null, value: bytes, headers: [] }
  return { key: null, value: Buffer.alloc(0), headers: [{ key: schemaHeaders.value, value: bytes }] }
}

function registryOf({ url, bootstrapServers, ssl, sasl }: CodecSettings): RegistryClient {
  if (url !== undefined) return new RegistryClient(urlTransport(url, registryTimeoutMs))
  if (bootstrapServers === undefined)
    throw new TypeError('A schema codec needs the option "url" or "bootstrapServers".')
  return openRegistry(
    openCluster({ bootstrapServers, ...(ssl === undefined ? {} : { ssl }), ...(sasl === undefined ? {} : { sasl }) }),
  )
}

/**
 * Returns the schema ids of a subject's newest versions, so that they can be preloaded. Stream programs need this,
 * because their tables decode rows from local state without a fetch that would load the schemas.
 */
async function versionIds(registry: RegistryClient, subject: string): Promise<SchemaId[]> {
  const path = `${subjectPath(subject)}/versions`
  const versions = (await registry.request<number[]>('GET', `${path}?deleted=true`)).slice(-maxPreloadedVersions)
  const all = await Promise.all(
    versions.map((version) =>
      registry.request<VersionJson & { readonly guid?: string }>('GET', `${path}/${version}?deleted=true`),
    ),
  )
  return all.flatMap(({ id, guid }) => [id, guid ?? []].flat())
}
