/** Compares Samsa's schemas with the definitions in Kafka's published jars, for every field and version. */
import t from 'tap'
import { errorTable, errorName, isRetriable } from '../../lib/common/errors.ts'
import { apis } from '../../lib/protocol/apis.ts'
import * as coordinatorRecords from '../../lib/protocol/coordinator-records.ts'
import * as transactionRecords from '../../lib/protocol/transaction-records.ts'
import * as shareRecords from '../../lib/protocol/share-records.ts'
import { firstOwnTag } from '../../lib/protocol/schemas/share-fields.ts'
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../lib/protocol/schemas/consumer-protocol.ts'
import {
  type Field,
  type Fields,
  type FieldType,
  inRange,
  type MessageSchema,
  type VersionRange,
  versionRange,
} from '../../lib/protocol/schema.ts'
import { defaultOf } from './arbitrary-message.ts'
import { readKafkaDefinitions } from './kafka-definitions.ts'
import { missing } from './support-page.ts'

const definitions = await readKafkaDefinitions()
const skip = definitions === undefined && 'Java or Maven is not installed'

interface TheirField {
  readonly name: string
  readonly type: string
  /** Omitted if it equals `taggedVersions`. */
  readonly versions?: string
  readonly nullableVersions?: string
  readonly taggedVersions?: string
  readonly tag?: number
  readonly default?: string | number | boolean | null
  readonly fields?: readonly TheirField[]
}

interface TheirMessage {
  readonly flexibleVersions: string
  readonly fields: readonly TheirField[]
  readonly commonStructs?: readonly { readonly name: string; readonly fields: readonly TheirField[] }[]
}

interface TheirApi {
  readonly apiKey: number
  readonly name: string
  readonly validVersions: string
  readonly latestVersionUnstable: boolean
  readonly request: TheirMessage
  readonly response: TheirMessage
}

interface TheirError {
  readonly code: number
  readonly name: string
  readonly retriable: boolean
}

function ourName(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1)
}

/** Describes one version of a field, in a format that can be compared with `theirFacts`. */
function ourFacts(field: Field, version: number, flexible: boolean): string {
  const isTagged = flexible && inRange(field.tagged, version)
  return [
    typeName(field.type),
    inRange(field.nullable, version) ? 'nullable' : '',
    isTagged ? `tag ${field.tag}` : '',
    isStructOnly(field.type) && field.fallback === undefined
      ? ''
      : `default ${JSON.stringify(field.type.kind === 'bits64' ? Number(defaultOf(field)) : defaultOf(field))}`,
  ].join(' ')
}

function isStructOnly(type: FieldType): boolean {
  return type.kind === 'struct'
}

function typeName(type: FieldType): string {
  if (type.kind === 'bits64') return 'int64' // the same on the wire
  return type.kind === 'array' ? `[]${typeName(type.element)}` : type.kind
}

const scalars = new Set([
  'bool',
  'int8',
  'int16',
  'uint16',
  'int32',
  'uint32',
  'int64',
  'bits64',
  'float64',
  'uuid',
  'string',
  'bytes',
  'records',
])

function theirTypeName(type: string): string {
  if (type.startsWith('[]')) return `[]${theirTypeName(type.slice(2))}`
  return scalars.has(type) ? type : 'struct'
}

function theirFacts(field: TheirField, version: number, flexible: boolean): string {
  const isTagged =
    flexible && field.taggedVersions !== undefined && inRange(versionRange(field.taggedVersions), version)
  const type = theirTypeName(field.type)
  return [
    type,
    field.nullableVersions !== undefined && inRange(versionRange(field.nullableVersions), version) ? 'nullable' : '',
    isTagged ? `tag ${field.tag}` : '',
    type === 'struct' && field.default === undefined ? '' : `default ${JSON.stringify(theirDefault(field, type))}`,
  ].join(' ')
}

function theirDefault(field: TheirField, type: string): unknown {
  const { default: given } = field
  if (given === 'null' || given === null) return null
  if (type.startsWith('[]')) return []
  if (type === 'string') return given ?? ''
  if (type === 'bytes' || type === 'records') return Buffer.alloc(0)
  if (type === 'uuid') return 'AAAAAAAAAAAAAAAAAAAAAA'
  if (type === 'bool') return given === true || given === 'true'
  const number = Number(given ?? 0)
  return number > Number.MAX_SAFE_INTEGER ? Number.MAX_SAFE_INTEGER : number
}

function structFields(type: FieldType): Fields | undefined {
  if (type.kind === 'array') return structFields(type.element)
  return type.kind === 'struct' ? type.fields : undefined
}

/** Lists the differences between the two definitions at one version. `path` identifies the struct. */
function differences(
  path: string,
  ours: Fields,
  theirs: readonly TheirField[],
  message: TheirMessage,
  version: number,
): string[] {
  const flexible = inRange(versionRange(message.flexibleVersions), version)
  const here = Object.entries(ours).filter(
    ([, field]) => inRange(field.versions, version) && (field.tag ?? 0) < firstOwnTag,
  )
  const there = theirs.filter((field) => inRange(versionRange(field.versions ?? field.taggedVersions ?? ''), version))
  const ourOrder = here.map(([name]) => name).join(' ')
  const theirOrder = there.map((field) => ourName(field.name)).join(' ')
  if (ourOrder !== theirOrder) return [`${path}: ours [${ourOrder}], Kafka's [${theirOrder}]`]
  return here.flatMap(([name, field], i) => {
    const their = there[i] as TheirField
    const place = `${path}.${name}`
    const [our, kafka] = [ourFacts(field, version, flexible), theirFacts(their, version, flexible)]
    if (our !== kafka) return [`${place}: ours ${our}, Kafka's ${kafka}`]
    const inner = structFields(field.type)
    if (inner === undefined) return []
    const struct =
      their.fields ??
      message.commonStructs?.find((common) => common.name === their.type.replace('[]', ''))?.fields ??
      []
    return differences(place, inner, struct, message, version)
  })
}

function numbers(range: VersionRange): number[] {
  return Array.from({ length: range.max - range.min + 1 }, (_, i) => range.min + i)
}

t.test("every field of every version matches Kafka's definition", { skip }, async (t) => {
  const theirs: readonly TheirApi[] = definitions.apis
  for (const api of apis) {
    const their = theirs.find((candidate) => candidate.apiKey === api.key)
    if (their === undefined) {
      t.fail(`Kafka has no API ${api.key}`)
      continue
    }
    t.equal(api.name, their.name)
    const valid = versionRange(their.validVersions)
    const max = their.latestVersionUnstable ? valid.max - 1 : valid.max
    t.strictSame(api.versions, { min: valid.min, max }, `${api.name}: all of Kafka's stable versions`)
    const sides: readonly [MessageSchema, TheirMessage][] = [
      [api.request, their.request],
      [api.response, their.response],
    ]
    for (const [ours, message] of sides) {
      for (const version of numbers(api.versions)) {
        t.equal(
          inRange(ours.flexible, version),
          inRange(versionRange(message.flexibleVersions), version),
          `${ours.name} v${version} flexible`,
        )
        t.strictSame(differences(`${ours.name} v${version}`, ours.fields, message.fields, message, version), [])
      }
    }
  }
})

t.test("the coordinator records and the consumer protocol match Kafka's definitions", { skip }, async (t) => {
  // Samsa uses one schema for keys that have the same shape.
  const others = [
    ['LegacyOffsetCommitKey', coordinatorRecords.offsetCommitKey],
    ['ConsumerGroupTargetAssignmentMetadataKey', coordinatorRecords.consumerGroupKey],
    ['ConsumerGroupTargetAssignmentMemberKey', coordinatorRecords.consumerMemberKey],
    ['ConsumerGroupCurrentMemberAssignmentKey', coordinatorRecords.consumerMemberKey],
  ] as const
  const named = [
    ...Object.values(coordinatorRecords),
    ...Object.values(transactionRecords),
    ...Object.values(shareRecords),
    consumerProtocolAssignment,
    consumerProtocolSubscription,
  ].map((schema) => [schema.name, schema] as const)
  for (const [name, ours] of [...named, ...others]) {
    const their = definitions.messages.find((candidate) => candidate.name === name)
    if (!their) {
      t.fail(`Kafka has no ${name}`)
      continue
    }
    t.strictSame(ours.versions, versionRange(their.validVersions), `${name}: versions`)
    for (const version of numbers(ours.versions)) {
      t.equal(
        inRange(ours.flexible, version),
        inRange(versionRange(their.flexibleVersions), version),
        `${name} v${version} flexible`,
      )
      t.strictSame(differences(`${name} v${version}`, ours.fields, their.fields, their, version), [])
    }
  }
})

t.test("every error code matches Kafka's definition", { skip }, async (t) => {
  const theirs = definitions.errors
  const simple = ({ code, name, retriable }: TheirError) => `${code} ${name}${retriable ? ' retriable' : ''}`
  t.strictSame(errorTable().map(simple), theirs.map(simple))
  for (const { code, name, retriable } of errorTable()) {
    t.equal(errorName(code), name)
    t.equal(isRetriable(name), retriable)
  }
})

t.test('every Kafka API is either supported or listed as missing', { skip }, async (t) => {
  const live = definitions.apis.filter((api) => api.validVersions !== 'none').map((api) => `${api.apiKey} ${api.name}`)
  const ours = [
    ...apis.map((api) => `${api.key} ${api.name}`),
    ...missing.flatMap((area) => area.apis.map(([key, name]) => `${key} ${name}`)),
  ]
  t.strictSame(ours.sort(), live.sort())
})
