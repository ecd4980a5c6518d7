/**
 * Chooses partitions like Kafka's clients. Records with a key are partitioned by its hash. Records without a key go to
 * a sticky partition that changes with each batch (KIP-480), which produces large batches and still uses all
 * partitions.
 */
import type { Random } from '../../common/deps.ts'
import { partitionForKey } from '../../protocol/murmur2.ts'
import type { TopicInfo } from '../cluster.ts'

/** Tracks the sticky partition of each topic. */
export class Partitioner {
  readonly #random: Random
  readonly #sticky = new Map<string, number>()

  constructor(random: Random) {
    this.#random = random
  }

  /** Returns the partition for a record. */
  partition(topic: TopicInfo, key: Uint8Array | null | undefined): number {
    if (key !== null && key !== undefined) return partitionForKey(key, topic.partitions.length)
    const sticky = this.#sticky.get(topic.name)
    if (sticky !== undefined && sticky < topic.partitions.length) return sticky
    return this.#choose(topic, undefined)
  }

  /** Switches to a new sticky partition if the closed batch belonged to the current one. */
  batchClosed(topic: TopicInfo, partition: number): void {
    if (this.#sticky.get(topic.name) === partition) this.#choose(topic, partition)
  }

  forget(topic: string): void {
    this.#sticky.delete(topic)
  }

  #choose(topic: TopicInfo, previous: number | undefined): number {
    const led = topic.partitions.filter(({ leader, partition }) => leader >= 0 && partition !== previous)
    const chosen =
      led.length === 0
        ? (previous ?? this.#random.below(topic.partitions.length))
        : (led[this.#random.below(led.length)]?.partition ?? 0)
    this.#sticky.set(topic.name, chosen)
    return chosen
  }
}
