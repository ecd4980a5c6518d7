/**
 * Throttles the replication of replicas that are catching up (KIP-73). In-sync replicas are not throttled, because
 * acknowledgements wait for them. Unlike in Kafka, their traffic does not count against the rate either, because writes
 * that exceed the rate would otherwise leave no bandwidth for the other replicas.
 */
import type { Millis, NodeId, TopicPartition } from '../../../common/ids.ts'

/** The minimum wait. A shorter wait would allow too few bytes to be worth a response. */
const minWaitMs: Millis = 20

/** A token bucket of bytes. Its capacity is one window's worth of the rate, and may be overdrawn. */
export class ByteBucket {
  #bytesPerSecond = Infinity
  #windowMs: Millis = 1000
  #level = Infinity
  #filledAt: Millis = 0

  /** Changes the rate. An overdrawn bucket stays overdrawn. */
  configure(bytesPerSecond: number, windowMs: Millis, now: Millis): void {
    this.#fill(now)
    this.#bytesPerSecond = bytesPerSecond
    this.#windowMs = windowMs
  }

  /** Returns the number of bytes that may be sent now, or Infinity if there is no limit. */
  available(now: Millis): number {
    this.#fill(now)
    return Math.max(0, Math.floor(this.#level))
  }

  /** Deducts bytes that were sent. This may overdraw the bucket, because batches are sent whole. */
  take(bytes: number, now: Millis): void {
    this.#fill(now)
    this.#level -= bytes
  }

  /** Returns the time until bytes are available again. It is at most one window, even if the rate is 0. */
  waitMs(now: Millis): Millis {
    this.#fill(now)
    if (this.#level >= 1) return 0
    const missing = ((1 - this.#level) / this.#bytesPerSecond) * 1000
    return Math.max(minWaitMs, Math.min(missing, this.#windowMs))
  }

  get #capacity(): number {
    return (this.#bytesPerSecond * this.#windowMs) / 1000
  }

  #fill(now: Millis): void {
    const passed = Math.max(0, now - this.#filledAt)
    this.#filledAt = now
    this.#level =
      this.#bytesPerSecond === Infinity
        ? Infinity
        : Math.min(this.#capacity, this.#level + (this.#bytesPerSecond * passed) / 1000)
  }
}

/** The value of `leader.` or `follower.replication.throttled.replicas` of one topic. */
export interface ThrottledReplicas {
  has(partition: number, broker: NodeId): boolean
}

const allReplicas: ThrottledReplicas = { has: () => true }

/** Parses `*`, or a comma-separated list of partition:broker. Invalid entries match nothing. */
export function parseThrottledReplicas(text: string): ThrottledReplicas {
  const entries = new Set(text.split(',').map((entry) => entry.trim()))
  if (entries.has('*')) return allReplicas
  return { has: (partition, broker) => entries.has(`${partition}:${broker}`) }
}

/** The leader or follower throttle, which consists of a rate and the local replicas that the rate applies to. */
export class ReplicaThrottle {
  readonly bucket = new ByteBucket()
  readonly #nodeId: NodeId
  /** The throttled replicas, keyed by topic name. Topics without the config are absent. */
  #lists: ReadonlyMap<string, ThrottledReplicas> = new Map()

  constructor(nodeId: NodeId) {
    this.#nodeId = nodeId
  }

  /** Replaces the throttled replica lists, which are keyed by topic name. */
  configure(texts: ReadonlyMap<string, string>): void {
    this.#lists = new Map([...texts].map(([topicName, text]) => [topicName, parseThrottledReplicas(text)]))
  }

  /** Whether any topic has throttled replicas. */
  get isInUse(): boolean {
    return this.#lists.size > 0
  }

  /** Whether this node's replica is throttled. */
  appliesTo(topicName: string, { partition }: TopicPartition): boolean {
    return this.#lists.get(topicName)?.has(partition, this.#nodeId) === true
  }
}
