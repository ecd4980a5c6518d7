/**
 * Reads the origin of a dead letter from the error headers that share groups, Kafka Connect, Kafka Streams and Spring
 * write.
 */
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import type { Offset, TopicId } from '../../common/ids.ts'
import { deadLetterCopiedHeader, deadLetterHeaderPrefix, deadLetterTopicIdHeader } from '../../common/share-groups.ts'

type Headers = ConsumedRecord['headers']

/** The information in the headers of a dead letter. */
export interface DeadLetter {
  /** The original record's location, or undefined if the headers do not identify one. */
  readonly source: { readonly topic: string; readonly partition: number; readonly offset: Offset } | undefined
  /** The id of the source topic. Only Samsa's share groups write it. */
  readonly sourceTopicId?: TopicId | undefined
  /** The group that gave up on the record, if the headers name one. */
  readonly group?: string | undefined
  readonly reason: string | null
  /** The headers of the original record. */
  readonly headers: Headers
  /**
   * Whether parts of the original record may be missing. Kafka's share groups never copy its headers, and by default do
   * not copy its key and value either.
   */
  readonly isPartial: boolean
}

/** The header names of one framework. */
interface Convention {
  /** The prefix of the headers that name the topic, partition and offset. */
  readonly origin: string
  readonly reason: string
  /** The prefixes of all headers that the framework adds. */
  readonly added: readonly string[]
  /** Spring writes numbers as big-endian integers, and the others write them as text. */
  readonly isBinary?: true
}

const textConvention = (prefix: string, reason: string): Convention => ({
  origin: prefix,
  reason: prefix + reason,
  added: [prefix],
})

const shareGroups = textConvention(deadLetterHeaderPrefix, 'message')
/**
 * The headers that Spring's non-blocking retries add. They are removed, because a redriven record must start again with
 * its first attempt.
 */
const springRetries = ['kafka_original-', 'kafka_exception-', 'kafka_key-exception-', 'kafka_dlt-', 'retry_topic-']

const conventions: readonly Convention[] = [
  shareGroups,
  textConvention('__connect.errors.', 'exception.message'),
  textConvention('__streams.errors.', 'message'),
  { origin: 'kafka_dlt-original-', reason: 'kafka_dlt-exception-message', added: ['kafka_dlt-'], isBinary: true },
  { origin: 'kafka_original-', reason: 'kafka_exception-message', added: springRetries, isBinary: true },
]

/**
 * Parses the headers of a dead letter. If a record has failed several times, its last headers describe the failure that
 * sent it to this topic.
 */
export function readDeadLetter({ headers }: Pick<ConsumedRecord, 'headers'>): DeadLetter {
  const topicHeader = headers.findLast(({ key }) => conventions.some(({ origin }) => key === `${origin}topic`))
  const convention = conventions.find(({ origin }) => topicHeader?.key === `${origin}topic`)
  if (convention === undefined) return { source: undefined, reason: null, headers, isPartial: false }
  const valueOf = (name: string): Buffer | null => headers.findLast(({ key }) => key === name)?.value ?? null
  const numberOf = (name: string): number => {
    const value = valueOf(convention.origin + name)
    return value === null ? -1 : convention.isBinary === true ? binaryNumber(value) : textNumber(value)
  }
  const source = {
    topic: topicHeader?.value?.toString() ?? '',
    partition: numberOf('partition'),
    offset: numberOf('offset'),
  }
  return {
    source: source.topic === '' || source.partition < 0 || source.offset < 0 ? undefined : source,
    sourceTopicId: convention === shareGroups ? valueOf(deadLetterTopicIdHeader)?.toString() : undefined,
    group: (valueOf(`${convention.origin}group`) ?? valueOf(`${convention.origin}consumer-group`))?.toString(),
    reason: valueOf(convention.reason)?.toString() ?? null,
    headers: headers.filter(({ key }) => !convention.added.some((prefix) => key.startsWith(prefix))),
    isPartial: convention === shareGroups && valueOf(deadLetterCopiedHeader) === null,
  }
}

function binaryNumber(value: Buffer): number {
  return value.length === 4 ? value.readInt32BE() : value.length === 8 ? Number(value.readBigInt64BE()) : -1
}

function textNumber(value: Buffer): number {
  return /^\d{1,15}$/.test(value.toString()) ? Number(value.toString()) : -1
}
