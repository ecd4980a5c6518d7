/**
 * Checks the arguments of the public methods, for JavaScript callers. Each TypeError names the argument and the fix,
 * and recognizes the calls that other Kafka clients expect. Messages never show keys, values or headers.
 */
import type { Committable, Position, ProducerRecord, TopicPartition } from './records.ts'

/** Describes a value for an error message. Strings and numbers are shown, and other values only by their type. */
export function describeValue(value: unknown): string {
  if (typeof value === 'string') return `the string ${JSON.stringify(value.slice(0, 60))}`
  if (typeof value === 'number' || typeof value === 'boolean' || value === null || value === undefined)
    return String(value)
  if (Array.isArray(value)) return 'an array'
  if (value instanceof Date) return 'a Date'
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`
}

/** Creates the error for an argument that is not what `expected` describes. */
export function wrongArgument(name: string, expected: string, actual: unknown, fix = ''): TypeError {
  return new TypeError(`${name}: expected ${expected}, not ${describeValue(actual)}.${fix === '' ? '' : ` ${fix}`}`)
}

/** Whether a value is an object other than null. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
}

/** Throws unless `value` is a string. `usage` shows the correct call. */
export function checkName(name: string, value: unknown, usage: string): void {
  if (typeof value !== 'string') throw wrongArgument(name, 'a string', value, `Call ${usage}.`)
}

/** Throws unless `value` is an array. */
export function checkList(name: string, value: unknown): void {
  if (Array.isArray(value)) return
  const isElement = typeof value === 'string' || typeof value === 'number' || isObject(value)
  throw wrongArgument(name, 'an array', value, isElement ? 'Put a single element in square brackets.' : '')
}

/** Throws unless `value` is an integer of at least `min`. */
export function checkInteger(name: string, value: unknown, min: number, expected = 'an integer'): void {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min) return
  const isNumeric = typeof value === 'bigint' || (typeof value === 'string' && /^-?\d+$/.test(value))
  const fix = isNumeric ? 'Convert it with Number().' : value instanceof Date ? 'Convert it with getTime().' : ''
  const isTooLow = typeof value === 'number' && value < min
  throw wrongArgument(name, isTooLow ? `${expected} of at least ${min}` : expected, value, fix)
}

/** Checks the shape of a record to send. The codecs check its key, value and headers. */
export function checkRecord(record: ProducerRecord<unknown, unknown, unknown>): void {
  if (!isObject(record) || record instanceof Uint8Array)
    throw new TypeError('record: expected an object such as { key, value }. Pass a plain value as { value }.')
  const { value, headers, timestamp, partition } = record
  if (value === undefined)
    throw new TypeError(
      'messages' in record
        ? 'record: "messages" is not a field of a record. Call send(topic, records).'
        : 'value: the record has no value. For a tombstone, pass value: null.',
    )
  if (headers !== undefined && typeof headers !== 'object')
    throw new TypeError('headers: expected an object, a Map, or an array of [name, value] pairs.')
  if (timestamp !== undefined && timestamp !== null)
    checkInteger('timestamp', timestamp, -Infinity, 'an integer number of milliseconds')
  if (partition !== undefined && partition !== null) checkInteger('partition', partition, 0)
}

/** Throws unless `value` names a partition. */
export function checkPartition(name: string, value: TopicPartition): void {
  if (!isObject(value) || typeof value.topic !== 'string')
    throw wrongArgument(name, '{ topic, partition }', isObject(value) ? value.topic : value)
  if (value.partition === undefined)
    throw new TypeError(`${name}: "partition" is missing. Pass one { topic, partition } for each partition.`)
  checkInteger(`${name}.partition`, value.partition, 0)
}

/** Throws unless `partitions` is an array of partitions. */
export function checkPartitions(partitions: readonly TopicPartition[]): void {
  checkList('partitions', partitions)
  partitions.forEach((partition, index) => checkPartition(`partitions[${index}]`, partition))
}

/** Throws unless `position` is a partition with a `nextOffset`. It may be -1, which `listOffsets` can return. */
export function checkPosition(name: string, position: Position): void {
  checkPartition(name, position)
  if (position.nextOffset === undefined && 'offset' in position)
    throw new TypeError(`${name}: pass the offset as a number in "nextOffset", not in "offset".`)
  checkInteger(`${name}.nextOffset`, position.nextOffset, -1)
}

/** Throws unless `upTo` is a record, a batch or a position. */
export function checkCommittable(upTo: Committable): void {
  if (isObject(upTo) && 'consumerGroupId' in upTo)
    throw new TypeError(
      'upTo: expected a record, a batch or a position. Call sendOffsets(upTo, consumer.groupMetadata).',
    )
  checkPartition('upTo', upTo)
  if ('nextOffset' in upTo) return checkInteger('upTo.nextOffset', upTo.nextOffset, -1)
  // Other clients commit the offset of the next record as a string. Here `offset` is the last processed record, so
  // accepting that string as a number would skip one record.
  if (typeof upTo.offset !== 'number')
    throw wrongArgument(
      'upTo.offset',
      'the offset of a processed record',
      upTo.offset,
      'To commit the offset of the next record, pass it as a number in "nextOffset".',
    )
  checkInteger('upTo.offset', upTo.offset, -1)
}
