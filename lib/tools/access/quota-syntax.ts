/** Parses and formats the command-line syntax of quotas, such as `user app write 10MB read 50MB`. */
import type { EntityQuotas, QuotaEntity } from '../../client/admin/quotas.ts'
import { usageFailure } from '../common/failure.ts'
import { byteCount, InvalidValue, positiveNumber } from '../common/values.ts'

const example = 'Example: "user app write 10MB".'

/** Kafka's entity types, keyed by their command-line keyword. */
const entityWords: Readonly<Record<string, string>> = { user: 'user', client: 'client-id', ip: 'ip' }

interface Limit {
  /** Kafka's name for the quota. */
  readonly key: string
  parse(text: string): number
  describe(value: number): string
}

const plain = { parse: positiveNumber, describe: String }
const rate = { parse: (text: string) => byteCount(text.replace(/\/s$/, '')), describe: describeBytes }
const limits: Readonly<Record<string, Limit>> = {
  write: { key: 'producer_byte_rate', ...rate },
  read: { key: 'consumer_byte_rate', ...rate },
  time: {
    key: 'request_percentage',
    parse: (text) => positiveNumber(text.replace(/%$/, '')),
    describe: (value) => `${value}%`,
  },
  changes: { key: 'controller_mutation_rate', ...plain },
  connections: { key: 'connection_creation_rate', ...plain },
}

/** Returns the keyword for a Kafka quota key, such as `write` for `producer_byte_rate`. */
export function limitWord(key: string): string {
  return Object.keys(limits).find((word) => limits[word]?.key === key) ?? key
}

/** Formats a byte rate without rounding, so that it can be parsed back. */
function describeBytes(value: number): string {
  const [unit, size] = (
    [
      ['GB', 1e9],
      ['MB', 1e6],
      ['kB', 1e3],
    ] as const
  ).find(([, unitSize]) => value % unitSize === 0) ?? ['', 1]
  return `${value / size}${unit}`
}

/** Parses the entity at the start of the arguments, and returns the remaining ones. Throws Failure. */
function parseEntity(words: readonly string[]): { readonly entity: QuotaEntity; readonly rest: readonly string[] } {
  const entity: { entityType: string; entityName: string | null }[] = []
  let index = 0
  for (; index < words.length; index += 2) {
    const isEach = words[index] === 'each'
    const word = words[isEach ? index + 1 : index] ?? ''
    const entityType = Object.hasOwn(entityWords, word) ? entityWords[word] : undefined
    if (entityType === undefined && !isEach) break
    const entityName = isEach ? null : words[index + 1]
    if (entityType === undefined || entityName === undefined)
      throw usageFailure(`an argument is missing after "${words[index]}".`, example)
    entity.push({ entityType, entityName })
  }
  if (entity.length === 0)
    throw usageFailure(
      `"${words[0] ?? ''}" is not a quota entity.`,
      'Start with "user NAME", "client ID", "ip ADDRESS", or "each user" and so on.',
    )
  return { entity, rest: words.slice(index) }
}

function limitOf(word: string): Limit {
  const limit = Object.hasOwn(limits, word) ? limits[word] : undefined
  if (limit === undefined)
    throw usageFailure(`"${word}" is not a valid limit.`, `The limits are ${Object.keys(limits).join(', ')}.`)
  return limit
}

/** Parses `WHO LIMIT VALUE …`. Throws Failure for invalid syntax. */
export function parseQuotas(words: readonly string[]): EntityQuotas {
  const { entity, rest } = parseEntity(words)
  const values: { key: string; value: number }[] = []
  for (let index = 0; index < rest.length; index += 2) {
    const { key, parse } = limitOf(rest[index] ?? '')
    const text = rest[index + 1]
    if (text === undefined) throw usageFailure(`the value of "${rest[index]}" is missing.`, example)
    try {
      values.push({ key, value: parse(text) })
    } catch (error) {
      if (error instanceof InvalidValue) throw usageFailure(`"${text}" is not valid. ${error.message}`, example)
      throw error
    }
  }
  if (values.length === 0) throw usageFailure('the limit is missing.', example)
  return { entity, values }
}

/** Parses `WHO [LIMIT …]` into an entity and Kafka's quota keys. Throws Failure for invalid syntax. */
export function parseLimits(words: readonly string[]): { readonly entity: QuotaEntity; readonly keys: string[] } {
  const { entity, rest } = parseEntity(words)
  return { entity, keys: rest.map((word) => limitOf(word).key) }
}

/** Returns a string that identifies an entity, whatever the order of its parts. */
export function entityKey(entity: QuotaEntity): string {
  return JSON.stringify(entity.map(({ entityType, entityName }) => [entityType, entityName]).sort())
}

/** Converts quotas to JSON, using Kafka's entity types and quota keys. */
export function quotasJson({ entity, values }: EntityQuotas): object {
  return {
    entity: Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }
}

/** Sorts quotas by their entity. */
export function byEntity(one: EntityQuotas, other: EntityQuotas): number {
  return describeEntity(one.entity) < describeEntity(other.entity) ? -1 : 1
}

/** Formats an entity in command-line syntax. */
export function describeEntity(entity: QuotaEntity): string {
  return entity
    .map(({ entityType, entityName }) => {
      const word = Object.keys(entityWords).find((candidate) => entityWords[candidate] === entityType) ?? entityType
      return entityName === null ? `each ${word}` : `${word} ${entityName}`
    })
    .join(' ')
}

/** Formats quotas in the syntax that would set them. */
export function describeQuotas({ entity, values }: EntityQuotas): string {
  const described = values.map(({ key, value }) => {
    const [word, limit] = Object.entries(limits).find(([, candidate]) => candidate.key === key) ?? [key, plain]
    return `${word} ${limit.describe(value)}`
  })
  return [describeEntity(entity), ...described].join(' ')
}
