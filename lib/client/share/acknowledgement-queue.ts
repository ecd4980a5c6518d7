/** The records that a share consumer holds on one broker, and the acknowledgements that it still has to send. */
import type { Millis } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { acknowledgeTypes } from '../../common/share-groups.ts'
import { KafkaError } from '../errors.ts'
import { type Delivery, describe, type SharedPartition } from './delivery.ts'

/** Verdicts or lock renewals for one request. The two are never mixed, because a group can have renewals disabled. */
export interface Acknowledgements {
  readonly isRenewal: boolean
  /** The deliveries of each partition in offset order, keyed by `sharedKey`. */
  readonly partitions: ReadonlyMap<string, readonly Delivery[]>
}

/** A range of offsets with one acknowledgement type, as in a request. */
export interface AcknowledgementBatch {
  readonly firstOffset: number
  lastOffset: number
  readonly acknowledgeTypes: number[]
  readonly reason: string | null
  readonly deliveryCount: number
}

/** Identifies a partition by its topic id, because a topic can be recreated with the same name. */
export function sharedKey({ topicId, partition }: Omit<SharedPartition, 'topic'>): string {
  return `${topicId}-${partition}`
}

const expiredText =
  'It expired, for example because a handler blocked the event loop for longer than the lock duration.'

/** Tracks deliveries from their acquisition until they are settled. */
export class AcknowledgementQueue {
  /** Keyed by partition and first offset. */
  readonly #held = new Map<string, Delivery>()
  #decided: Delivery[] = []
  /** Lock renewals, and the halves of refused requests (see `bisect`). They are sent before new verdicts. */
  readonly #urgent: { readonly isRenewal: boolean; readonly deliveries: readonly Delivery[] }[] = []
  readonly #onLockLost: (error: Error) => void
  /** No lock expires before this time. */
  nextExpiryAt: Millis = Infinity

  constructor(onLockLost: (error: Error) => void) {
    this.#onLockLost = onLockLost
  }

  get heldCount(): number {
    return this.#held.size
  }

  get hasPending(): boolean {
    return this.#decided.length > 0 || this.#urgent.length > 0
  }

  get hasRenewal(): boolean {
    return this.#urgent.some(({ isRenewal }) => isRenewal)
  }

  /** Adds a delivery. If the same record is still held, its earlier lock must have expired. */
  hold(delivery: Delivery, expiresAt: Millis): void {
    const key = keyOf(delivery)
    const previous = this.#held.get(key)
    if (previous !== undefined) this.lose([previous], expiredText)
    delivery.expiresAt = expiresAt
    this.nextExpiryAt = Math.min(this.nextExpiryAt, expiresAt)
    this.#held.set(key, delivery)
    if (delivery.verdict !== undefined) this.decided(delivery)
  }

  /** Queues the verdict of a delivery. */
  decided(delivery: Delivery): void {
    if (!delivery.isSettled) this.#decided.push(delivery)
  }

  /** Queues a renewal of the locks. */
  renew(): void {
    const deliveries = [...this.#held.values()].filter(({ verdict, isRenewable }) => !verdict && isRenewable)
    if (deliveries.length > 0) this.#urgent.push({ isRenewal: true, deliveries })
  }

  /**
   * Gives up the deliveries whose locks have certainly expired. They are not acknowledged, because Apache Kafka might
   * report success although the lock was lost.
   */
  dropExpired(now: Millis): void {
    if (now < this.nextExpiryAt) return
    const expired = [...this.#held.values()].filter(({ expiresAt }) => expiresAt <= now)
    this.lose(expired, expiredText)
    this.nextExpiryAt = [...this.#held.values()].reduce((min, { expiresAt }) => Math.min(min, expiresAt), Infinity)
  }

  /** Removes and returns the acknowledgements for the next request. */
  take(): Acknowledgements {
    const { isRenewal, deliveries } = this.#urgent.shift() ?? { isRenewal: false, deliveries: this.#decided.splice(0) }
    const partitions = new Map<string, Delivery[]>()
    for (const delivery of deliveries.toSorted((a, b) => a.offsets.firstOffset - b.offsets.firstOffset))
      if (!delivery.isSettled) addTo(partitions, sharedKey(delivery.partition), delivery)
    return { isRenewal, partitions }
  }

  /**
   * A broker refuses all acknowledgements for a partition if one of the locks has expired. This method splits the
   * refused deliveries in half and queues each half as its own request, so that only the expired records are delivered
   * again.
   */
  bisect(deliveries: readonly Delivery[], isRenewal: boolean): void {
    const middle = deliveries.length >> 1
    for (const half of [deliveries.slice(0, middle), deliveries.slice(middle)])
      this.#urgent.push({ isRenewal, deliveries: half })
  }

  confirm(deliveries: readonly Delivery[]): void {
    for (const delivery of deliveries) this.#settle(delivery, true)
  }

  /** Gives up deliveries, aborts their handlers and reports the loss. Every lost lock goes through this method. */
  lose(deliveries: readonly Delivery[], explanation: string): void {
    const records = deliveries.filter(({ isSettled, record }) => !isSettled && record !== undefined)
    for (const delivery of deliveries) this.#settle(delivery, false)
    if (records.length === 0) return
    const message = `Lost the lock of ${describe(records)}, which may be delivered again or become a dead letter. ${explanation}`
    const error = new KafkaError('INVALID_RECORD_STATE', false, message)
    for (const delivery of records) delivery.abort(error)
    this.#onLockLost(error)
  }

  #settle(delivery: Delivery, isConfirmed: boolean): void {
    if (!delivery.isSettled) this.#held.delete(keyOf(delivery))
    delivery.settle(isConfirmed)
  }

  /** Gives up all deliveries, because the broker releases them when the session ends. */
  loseAll(explanation: string): void {
    this.lose([...this.#held.values()], explanation)
    this.#decided = []
    this.#urgent.length = 0
  }
}

/** Merges consecutive offsets that have the same verdict. */
export function batchesOf(deliveries: readonly Delivery[], isRenewal: boolean): AcknowledgementBatch[] {
  const batches: AcknowledgementBatch[] = []
  for (const { offsets, verdict } of deliveries) {
    const { firstOffset, lastOffset, deliveryCount } = offsets
    const type = acknowledgeTypes.indexOf(isRenewal || verdict === undefined ? 'renew' : verdict.type)
    const reason = isRenewal ? null : (verdict?.reason ?? null)
    const last = batches.at(-1)
    if (
      last?.lastOffset === firstOffset - 1 &&
      last.acknowledgeTypes[0] === type &&
      last.reason === reason &&
      last.deliveryCount === deliveryCount
    )
      last.lastOffset = lastOffset
    else batches.push({ firstOffset, lastOffset, acknowledgeTypes: [type], reason, deliveryCount })
  }
  return batches
}

function keyOf({ partition, offsets }: Delivery): string {
  return `${sharedKey(partition)}-${offsets.firstOffset}`
}
