/** The registry of all APIs that nodes serve and clients can call. */
import { type ApiSchema, type VersionRange, versionRange } from './schema.ts'
import * as schemas from './schemas/index.ts'

/** The names under which schemas/index.ts exports the schemas. */
export type ApiName = keyof typeof schemas

const all = Object.values<ApiSchema>(schemas).sort((a, b) => a.key - b.key)
const byKey = new Map(all.map((api) => [api.key, api]))

/** Keys from this value on are Samsa's extensions. Lower keys belong to Kafka. */
const firstOwnKey = 10_000

/** Kafka's APIs, by ascending key. */
export const apis: readonly ApiSchema[] = all.filter(({ key }) => key < firstOwnKey)

/** Samsa's extension APIs, by ascending key. Nodes serve them but do not advertise them. */
export const ownApis: readonly ApiSchema[] = all.filter(({ key }) => key >= firstOwnKey)

/** The API with this key, or undefined. */
export function apiByKey(key: number): ApiSchema | undefined {
  return byKey.get(key)
}

/**
 * Returns the versions that ApiVersions advertises. These are the supported versions, except that Produce starts at 0:
 * older librdkafka disables compression otherwise, and no client prefers version 0 over version 3 (KAFKA-18659).
 */
export function advertised(schema: ApiSchema): VersionRange {
  return schema.key === schemas.produce.key ? produceAdvertised : schema.versions
}

const produceAdvertised = versionRange(`0-${schemas.produce.versions.max}`)
