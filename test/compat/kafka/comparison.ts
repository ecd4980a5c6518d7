/** Compares the responses of two brokers field by field. */
import { isControl } from '../../../lib/common/record-batch.ts'
import { readRecords } from '../../../lib/protocol/records/batch-reader.ts'
import { splitBatches } from '../../../lib/protocol/records/split.ts'

/** The values of a response by their path, such as `topics[orders].errorCode`. */
export type Fields = ReadonlyMap<string, string>

/** The response of each step. */
export type Transcript = Map<string, Fields>

/** A field whose value differs, or that only one broker has returned. */
export interface Difference {
  readonly step: string
  readonly field: string
  readonly samsa: string | undefined
  readonly kafka: string | undefined
}

/** Fields that identify the elements of an array. The order of such elements has no meaning. */
const identifiers = ['apiKey', 'name', 'resourceName', 'topic', 'topicName', 'groupId', 'topicId']

/** Fields whose values differ between any two clusters. Only whether they are set is compared. */
const generated = new Set([
  ...['port', 'clusterId', 'topicId', 'memberId', 'leader', 'producerId', 'replicaDirectoryId'],
  ...['logDir', 'totalBytes', 'usableBytes'],
  ...['lastFetchTimestamp', 'lastCaughtUpTimestamp', 'transactionStartTimeMs', 'finalizedFeaturesEpoch'],
])

const isUnset = (value: unknown): boolean => value === null || value === '' || value === -1

function describeRecords(records: Buffer): string[] {
  return splitBatches(records).batches.flatMap((batch) =>
    readRecords(batch).map(({ offset, timestamp, key, value, headers }) =>
      isControl(batch)
        ? `${offset}: marker ${key?.toString('hex')}`
        : `${offset}: ${JSON.stringify([timestamp, key?.toString(), value?.toString(), headers])}`,
    ),
  )
}

/** Flattens a decoded response. Values that have an alias are replaced by it. */
export function flatten(response: unknown, aliases: ReadonlyMap<unknown, string>): Fields {
  const fields = new Map<string, string>()
  const identify = (element: unknown, index: number): string => {
    const entries = new Map<string, unknown>(Object.entries(element ?? {}))
    const id = identifiers.map((name) => entries.get(name)).find((value) => value !== undefined && !isUnset(value))
    const type = entries.get('resourceType')
    return `${typeof type === 'number' ? `${type}:` : ''}${aliases.get(id) ?? (typeof id === 'string' || typeof id === 'number' ? id : index)}`
  }
  const visit = (path: string, name: string, value: unknown): void => {
    if (Buffer.isBuffer(value)) visit(path, '', name === 'records' ? describeRecords(value) : value.toString('hex'))
    else if (Array.isArray(value) && value.length > 0) {
      const seen = new Map<string, number>()
      for (const [index, element] of value.entries()) {
        const id = identify(element, index)
        const repeats = seen.get(id) ?? 0
        seen.set(id, repeats + 1)
        visit(`${path}[${id}${"'".repeat(repeats)}]`, name, element)
      }
    } else if (typeof value === 'object' && value !== null && !Array.isArray(value))
      for (const [key, inner] of Object.entries(value)) visit(path === '' ? key : `${path}.${key}`, key, inner)
    else if (aliases.has(value)) fields.set(path, `<${aliases.get(value)}>`)
    else if (generated.has(name) && !isUnset(value)) fields.set(path, '<set>')
    else fields.set(path, typeof value === 'bigint' ? String(value) : JSON.stringify(value))
  }
  visit('', '', response)
  return fields
}

export function compare(samsa: Transcript, kafka: Transcript): Difference[] {
  return [...new Set([...samsa.keys(), ...kafka.keys()])].flatMap((step) => {
    const [ours, theirs] = [samsa.get(step), kafka.get(step)]
    return [...new Set([...(ours?.keys() ?? []), ...(theirs?.keys() ?? [])])]
      .map((field) => ({ step, field, samsa: ours?.get(field), kafka: theirs?.get(field) }))
      .filter((difference) => difference.samsa !== difference.kafka)
  })
}
