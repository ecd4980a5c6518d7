/** The records that a share consumer holds on one broker, and the acknowledgements that it still has to send. */
import type { Millis } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { acknowledgeTypes } from '../../common/share-groups.ts'
import type { Delivery, SharedPartition } from './delivery.ts'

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
}

/** Identifies a partition by its topic id, because a topic can be recreated with the same name. */
export function sharedKey({ topicId, partition }: Omit<SharedPartition, 'topic'>): string {
  return `${topicId}-${partition}`
}

/** Tracks deliveries from their acquisition until they are settled. */
export class AcknowledgementQueue {
  /** Keyed by partition and first offset. */
  readonly #held = new Map<string, Delivery>()
  #decided: Delivery[] = []
  /** Renewals, and the parts of refused requests. They are sent before new verdicts. */
  readonly #urgent: { readonly isRenewal: boolean; readonly deliveries: readonly Delivery[] }[] = []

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
  hold(delivery: Delivery): void {
    const key = keyOf(delivery)
    this.#held.get(key)?.settle(false)
    this.#held.set(key, delivery)
    if (delivery.verdict !== undefined) this.decided(delivery)
  }

  /** Queues the verdict of a delivery. */
  decided(delivery: Delivery): void {
    if (!delivery.isSettled) this.#decided.push(delivery)
  }

  /** Queues a renewal of the locks. Returns the deliveries that have just used up their processing time. */
  renew(now: Millis): readonly Delivery[] {
    const renewable = [...this.#held.values()].filter(({ verdict, renewUntil }) => !verdict && renewUntil > 0)
    const overdue = renewable.filter(({ renewUntil }) => renewUntil <= now)
    for (const delivery of overdue) delivery.renewUntil = 0
    const deliveries = renewable.filter(({ renewUntil }) => renewUntil > now)
    if (deliveries.length > 0) this.#urgent.push({ isRenewal: true, deliveries })
    return overdue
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
   * A broker refuses all acknowledgements for a partition if one of the locks has expired. This method queues the two
   * halves separately, so that only the expired records are delivered again.
   */
  bisect(deliveries: readonly Delivery[], isRenewal: boolean): void {
    const middle = deliveries.length >> 1
    for (const half of [deliveries.slice(0, middle), deliveries.slice(middle)])
      this.#urgent.push({ isRenewal, deliveries: half })
  }

  settle(deliveries: readonly Delivery[], isConfirmed: boolean): void {
    for (const delivery of deliveries) {
      if (!delivery.isSettled) this.#held.delete(keyOf(delivery))
      delivery.settle(isConfirmed)
    }
  }

  /** Gives up all deliveries, because the broker releases them when the session ends. */
  loseAll(): void {
    this.settle([...this.#held.values()], false)
    this.#decided = []
    this.#urgent.length = 0
  }
}

/** Merges consecutive offsets that have the same verdict. */
export function batchesOf(deliveries: readonly Delivery[], isRenewal: boolean): AcknowledgementBatch[] {
  const batches: AcknowledgementBatch[] = []
  for (const { offsets, verdict } of deliveries) {
    const { firstOffset, lastOffset } = offsets
    const type = acknowledgeTypes.indexOf(isRenewal || verdict === undefined ? 'renew' : verdict.type)
    const reason = isRenewal ? null : (verdict?.reason ?? null)
    const last = batches.at(-1)
    if (last?.lastOffset === firstOffset - 1 && last.acknowledgeTypes[0] === type && last.reason === reason)
      last.lastOffset = lastOffset
    else batches.push({ firstOffset, lastOffset, acknowledgeTypes: [type], reason })
  }
  return batches
}

function keyOf({ partition, offsets }: Delivery): string {
  return `${sharedKey(partition)}-${offsets.firstOffset}`
}
