/**
 * A producer's batches for one partition; `batch-sender.ts` sends them.
 *
 * With idempotence, batches have consecutive sequence numbers, and the leader accepts them only in order (KIP-98). A
 * batch that may have been written keeps its sequence number until its outcome is known, because resending it with a
 * new number could duplicate it. If a batch fails permanently, the later batches can no longer be written with their
 * numbers. They are renumbered from 0 in the next producer epoch (KIP-360), which also fences requests in flight.
 */
import type { Millis, Offset, ProducerId, Timestamp } from '../../common/ids.ts'
import { baseSequence, producerEpoch, producerId, rewriteCrc, setProducer } from '../../common/record-batch.ts'
import { BatchBuilder, type BatchOptions } from '../../protocol/records/batch-builder.ts'
import type { CodecName } from '../../protocol/records/codecs.ts'
import type { Connection } from '../connection.ts'

/** Where a record was stored. */
export interface Delivery {
  readonly topic: string
  readonly partition: number
  /** The record's offset, or -1 with acks=0. */
  readonly offset: Offset
  /** Timestamp of the stored record; -1 with acks=0. */
  readonly timestamp: Timestamp
}

/** Result of one batch. */
export interface BatchOutcome {
  readonly topic: string
  readonly partition: number
  readonly records: number
  /** Size in bytes before compression. */
  readonly bytes: number
  /** The offset of the first record, or -1 if it is unknown. */
  readonly baseOffset: Offset
  /** The broker's timestamp if the topic uses LogAppendTime, and -1 otherwise. */
  readonly logAppendTime: Timestamp
  /** The delivery error, or undefined if the batch was acknowledged. */
  readonly error: Error | undefined
  /** True if the batch failed but its records may be in the log. */
  readonly mayBeStored: boolean
  /** False if the batch contains records from `append`, whose failure is reported only through this outcome. */
  readonly isObserved: boolean
}

/** The records of a batch, before they are encoded. */
export interface BatchContent {
  readonly count: number
  readonly sizeBytes: number
  /** Encodes the batch. A later call invalidates the result of an earlier one. */
  build(options: BatchOptions): Buffer
}

/** A caller that waits for consecutive records of a batch. If the batch is split, it is called once per piece. */
export interface Waiter {
  /** The index of the first of these records in the batch. */
  readonly first: number
  readonly count: number
  /** The number of the caller's records that are in earlier pieces of a split batch. */
  readonly skipped: number
  readonly done: (outcome: BatchOutcome, waiter: Waiter) => void
}

/** A batch that has not been acknowledged yet. */
export interface Batch {
  readonly builder: BatchContent
  readonly openedAt: Millis
  /** Monotonic time at which the delivery times out. */
  readonly deadline: Millis
  /** The batch's position in its queue. */
  readonly order: number
  /** The range of `order` values that this batch occupies. If it is split, each piece gets a part of that range. */
  readonly orderSpan: number
  /** Sequence number of the first record; -1 before the batch is sent and without idempotence. */
  sequence: number
  /** Whether the batch was sent, and no response has proved that it did not reach the log. */
  mayBeStored: boolean
  bytes: Buffer | undefined
  attempts: number
  /** The error from the last attempt. */
  lastError: Error | undefined
  isObserved: boolean
  /** Whether the linger time has passed. The batch still accepts records until it can be sent. */
  isDue: boolean
  /** The waiters in the order of their records. */
  readonly waiters: Waiter[]
}

/** A batch that still accepts records. */
export interface OpenBatch extends Batch {
  readonly builder: BatchBuilder
}

/** A partition's batches in send order: first `inFlight`, then `ready`, then `open`. */
export interface BatchQueue {
  readonly topic: string
  readonly partition: number
  open: OpenBatch | undefined
  ready: Batch[]
  inFlight: Batch[]
  /** The producer id and epoch that the sequence numbers belong to; undefined until the first batch is sent. */
  identity: ProducerIdentity | undefined
  nextSequence: number
  nextOrder: number
  /** Initial size of the next batch's buffer: a little more than the last batch needed. */
  sizeHint: number
  /** A size limit for batches, which is learned from the broker's rejections. */
  limitBytes: number
  /**
   * The `order` of the first batch that needs a new sequence number because an earlier batch is, or may be, missing
   * from the log. It is Infinity if there is no such batch.
   */
  renumberFrom: number
  /** The connection on which the in-flight batches were sent. */
  connection: Connection | undefined
  /** Whether the last response on `connection` was a success. */
  lastSucceeded: boolean
  /** The monotonic time at which the backoff ends. */
  notBefore: Millis
}

/** Producer id and epoch; both -1 without idempotence. */
export interface ProducerIdentity {
  readonly id: ProducerId
  readonly epoch: number
}

const lastEpoch = 0x7fff

/** The identity of a producer without idempotence. */
export const noIdentity: ProducerIdentity = { id: -1, epoch: -1 }

export function newQueue(topic: string, partition: number): BatchQueue {
  const numbering = { identity: undefined, nextSequence: 0, nextOrder: 0, sizeHint: 1024, renumberFrom: Infinity }
  return {
    topic,
    partition,
    open: undefined,
    ready: [],
    inFlight: [],
    ...numbering,
    limitBytes: Infinity,
    connection: undefined,
    lastSucceeded: false,
    notBefore: 0,
  }
}

/** Adds an open batch to the queue. */
export function openBatch(queue: BatchQueue, now: Millis, deadline: Millis): OpenBatch {
  return (queue.open = newBatch(queue, new BatchBuilder(queue.sizeHint), now, deadline))
}

/** Closes the open batch and queues a prebuilt batch after it. */
export function addBatch(queue: BatchQueue, content: BatchContent, now: Millis, deadline: Millis): Batch {
  closeBatch(queue)
  const batch = newBatch(queue, content, now, deadline)
  queue.ready.push(batch)
  return batch
}

function newBatch<Content extends BatchContent>(
  queue: BatchQueue,
  builder: Content,
  now: Millis,
  deadline: Millis,
): Batch & { readonly builder: Content } {
  const order = queue.nextOrder++
  const state = { sequence: -1, mayBeStored: false, attempts: 0, lastError: undefined, isObserved: true, isDue: false }
  return { builder, openedAt: now, deadline, order, orderSpan: 1, bytes: undefined, ...state, waiters: [] }
}

/** Makes the open batch ready. */
export function closeBatch(queue: BatchQueue): void {
  if (queue.open === undefined) return
  queue.sizeHint = Math.ceil(queue.open.builder.sizeBytes * 1.1) + 128
  queue.ready.push(queue.open)
  queue.open = undefined
}

/** Settings for encoding batches. */
interface BatchFormat {
  readonly codec: CodecName
  readonly codecLevel: number | undefined
  /** Set for batches in a transaction. */
  readonly transaction: object | undefined
}

/**
 * Marks the first ready batch as in flight and encodes it with its sequence number. `fresh` is the identity to use if
 * the queue has none yet. If the codec throws, the batch stays in the queue.
 */
export function takeBatch(
  queue: BatchQueue,
  fresh: ProducerIdentity,
  { codec, codecLevel, transaction }: BatchFormat,
): Batch | undefined {
  const batch = queue.ready[0]
  if (batch === undefined) return undefined
  const identity = (queue.identity ??= fresh)
  const needsSequence = identity.id >= 0 && batch.sequence < 0
  const sequence = needsSequence ? queue.nextSequence : batch.sequence
  if (batch.bytes === undefined) {
    batch.bytes = batch.builder.build({
      codec,
      level: codecLevel,
      transactional: transaction !== undefined,
      producerId: identity.id,
      producerEpoch: identity.epoch,
      baseSequence: sequence,
    })
  } else stampIdentity(batch.bytes, identity, sequence)
  batch.sequence = sequence
  if (needsSequence) queue.nextSequence = wrapped(sequence + batch.builder.count)
  queue.ready.shift()
  batch.attempts++
  queue.inFlight.push(batch)
  return batch
}

/** Sequence numbers wrap from 2³¹ - 1 to 0. */
export function wrapped(sequence: number): number {
  return sequence > 0x7fffffff ? sequence - 0x80000000 : sequence
}

function stampIdentity(bytes: Buffer, identity: ProducerIdentity, sequence: number): void {
  if (producerId(bytes) === identity.id && producerEpoch(bytes) === identity.epoch && baseSequence(bytes) === sequence)
    return
  setProducer(bytes, identity.id, identity.epoch, sequence)
  rewriteCrc(bytes)
}

/** Moves a failed batch, or else the pieces that replace it, back to its position among the ready batches. */
export function requeue(queue: BatchQueue, batch: Batch, pieces: readonly Batch[] = [batch]): void {
  queue.inFlight = queue.inFlight.filter((other) => other !== batch)
  queue.ready = [...queue.ready.filter((other) => other !== batch), ...pieces].sort((a, b) => a.order - b.order)
}

/** Returns whether a failed batch may be in the log. A batch that follows a sequence gap cannot be. */
export function mayBeInLog(queue: BatchQueue, batch: Batch): boolean {
  return batch.mayBeStored && batch.order < queue.renumberFrom
}

/** Records that a batch will not be sent again with its sequence number. */
export function abandonSequence(queue: BatchQueue, batch: Batch): void {
  if (batch.sequence < 0) return
  // If this batch may have been written, so may the later batches that were already sent.
  const from = mayBeInLog(queue, batch)
    ? (queue.ready.find(({ sequence }) => sequence < 0)?.order ?? queue.open?.order ?? queue.nextOrder)
    : batch.order
  queue.renumberFrom = Math.min(queue.renumberFrom, from)
}

/** Whether the next batch needs a new sequence number and no earlier batch is in flight. */
export function mustRenumber({ ready, inFlight, renumberFrom }: BatchQueue): boolean {
  return inFlight.length === 0 && ready[0] !== undefined && ready[0].order >= renumberFrom
}

/** Returns the identity with the next epoch, or undefined after the last epoch. */
export function nextIdentity({ id, epoch }: ProducerIdentity): ProducerIdentity | undefined {
  return epoch === lastEpoch ? undefined : { id, epoch: epoch + 1 }
}

/** Renumbers all ready batches in the next producer epoch. After the last epoch, the queue needs a new producer id. */
export function renumber(queue: BatchQueue): void {
  queue.identity = queue.identity && nextIdentity(queue.identity)
  queue.nextSequence = 0
  queue.renumberFrom = Infinity
  for (const batch of queue.ready) {
    batch.sequence = -1
    batch.mayBeStored = false
  }
}
