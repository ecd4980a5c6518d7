/**
 * Writes batches that can be repeated safely, even by another process. Each batch is the only one of its producer id in
 * its partition, so the leader discards a second copy, and a scan for that id shows whether the batch was written.
 * Transactions would not do: consumers with `read_uncommitted`, such as share groups, also receive aborted records.
 */
import { scanRanges } from '../../client/admin/scan-ranges.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { FetchedBatch } from '../../client/consumer/fetched-batches.ts'
import { wholeRanges } from '../../client/consumer/ranges.ts'
import { checkCode, ResponseError, withOperation, withResource } from '../../client/errors.ts'
import type { ProducerIdentity } from '../../client/producer/batch-queue.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import { type ErrorName, errorName } from '../../common/errors.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { producerId } from '../../common/record-batch.ts'
import { type BatchOptions, buildBatch, type RecordInput } from '../../protocol/records/batch-builder.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { produce } from '../../protocol/schemas/00-produce.ts'
import { initProducerId } from '../../protocol/schemas/22-init-producer-id.ts'

/** The last version of Produce that identifies topics by name instead of by id. */
const produceByName = 12
/** A larger batch is compressed from the start, because the request might exceed the broker's size limit. */
const maxPlainBytes = 16 * 1024 * 1024
/** A record may have fit into its topic only because its producer compressed it. These encodings are tried in order. */
const encodings: readonly BatchOptions[] = [{}, { codec: 'gzip', level: 9 }, { codec: 'zstd', level: 19 }]

/** These errors mean that the partition already has a batch of this producer. */
const duplicateErrors: ReadonlySet<ErrorName> = new Set(['DUPLICATE_SEQUENCE_NUMBER', 'OUT_OF_ORDER_SEQUENCE_NUMBER'])
const sizeErrors: ReadonlySet<ErrorName> = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE'])

/** Returns an unused producer id. Throws KafkaError. */
export function newProducer(cluster: Cluster, timeoutMs: Millis): Promise<ProducerIdentity> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const response = await connection.request(initProducerId, {
      transactionalId: null,
      transactionTimeoutMs: timeoutMs,
    })
    checkCode(response.errorCode, connection.address, null, { operation: 'idempotentWrite' })
    return { id: response.producerId, epoch: response.producerEpoch }
  })
}

/**
 * Writes records as one batch, with the current time because retention could otherwise delete them immediately. Returns
 * the reason if the topic rejects their contents. Throws KafkaError.
 */
export async function writeBatch(
  cluster: Cluster,
  target: NamedPartition & { readonly producer: ProducerIdentity },
  records: readonly RecordInput[],
  timeoutMs: Millis,
): Promise<string | undefined> {
  const { topic, producer } = target
  const timestamp = cluster.deps.clock.now()
  const stamped = records.map((record) => ({ ...record, timestamp }))
  const header = { producerId: producer.id, producerEpoch: producer.epoch, baseSequence: 0 }
  for (const encoding of records.length === 1 ? encodings : encodings.slice(0, 1)) {
    if (encoding.codec !== undefined) await loadCodecs()
    const batch = buildBatch(stamped, { ...header, ...encoding })
    if (encoding.codec === undefined && batch.length > maxPlainBytes) continue
    try {
      await cluster.retry(timeoutMs, () => send(cluster, target, batch))
      return undefined
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error
      if (error.error === 'INVALID_RECORD') return `topic "${topic}" rejects it: ${error.message.replace(/\.$/, '')}`
      if (!sizeErrors.has(error.error)) throw error
    }
  }
  return `it is too large for its topic, even when compressed. Raise the limit with "samsa config set topic ${topic} max.message.bytes=BYTES"`
}

async function send(cluster: Cluster, { topic, partition }: NamedPartition, records: Buffer): Promise<void> {
  try {
    const connection = await cluster.broker(await cluster.leaderOf(topic, partition))
    const timeoutMs = Math.floor(cluster.options.requestTimeoutMs / 2)
    const input = { acks: -1, timeoutMs, topicData: [{ name: topic, partitionData: [{ index: partition, records }] }] }
    const { responses } = await connection.request(produce, input, { maxVersion: produceByName })
    const { errorCode = -1, errorMessage = null, recordErrors = [] } = responses[0]?.partitionResponses[0] ?? {}
    const message = recordErrors[0]?.batchIndexErrorMessage ?? errorMessage
    if (!duplicateErrors.has(errorName(errorCode)))
      checkCode(errorCode, connection.address, message, { topic, operation: 'write' })
  } catch (error) {
    cluster.markStale(topic)
    throw error
  }
}

/**
 * Returns whether the partition has a batch of the producer at or above the offset `from`, or `deleted` if retention
 * may have removed that batch. Throws KafkaError.
 */
export async function hasBatch(
  cluster: Cluster,
  { topic, partition, from }: NamedPartition & { readonly from: Offset },
  producer: ProducerIdentity,
  timeoutMs: Millis,
): Promise<boolean | 'deleted'> {
  let isFound = false
  const visit = ({ bytes }: FetchedBatch): boolean => !(isFound ||= producerId(bytes) === producer.id)
  const ranges = await wholeRanges(cluster, [{ topic, partition }], timeoutMs, 'readUncommitted')
  const scans = ranges.map((range) => ({ ...range, from: Math.max(from, range.from), visit }))
  const { failed, error } = await scanRanges(cluster, scans, timeoutMs, 'readUncommitted')
  if (failed.size > 0) throw withOperation('read', withResource(error, { topic }))
  return !isFound && ranges.some((range) => range.from > from) ? 'deleted' : isFound
}
