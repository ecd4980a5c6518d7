/** Polls the leaders and in-sync replicas of partitions for the fault injector. */
import type { Cluster, PartitionInfo } from '../../client/cluster.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { delay } from '../../io/delay.ts'

const pollMs: Millis = 300

/** Polls the metadata of some topics until it is stopped. */
export class TopicWatch {
  readonly #cluster: Cluster
  readonly #names: readonly string[] | null
  readonly #now: () => Millis
  #partitions: readonly PartitionInfo[] = []
  #inSyncAt: Millis = -Infinity
  #hasStopped = false

  /** `names` are the topics to watch, or null for all topics. */
  constructor(cluster: Cluster, names: readonly string[] | null, now: () => Millis) {
    this.#cluster = cluster
    this.#names = names
    this.#now = now
  }

  /** Polls until `stop` is called. */
  async run(): Promise<void> {
    while (!this.#hasStopped) {
      const view = await this.#cluster.metadata(this.#names).catch(() => undefined)
      if (view !== undefined) {
        this.#partitions = view.topics.flatMap(({ partitions }) => partitions)
        const isInSync = this.#partitions.every(
          ({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length,
        )
        this.#inSyncAt = isInSync ? this.#now() : -Infinity
      }
      await delay(this.#cluster.deps.clock, pollMs)
    }
  }

  stop(): void {
    this.#hasStopped = true
  }

  /** Returns the leader of the partition at this index among all watched partitions. */
  leaderOf(index: number): NodeId | undefined {
    return this.#partitions[index % Math.max(1, this.#partitions.length)]?.leader
  }

  /** Whether all replicas were seen in sync after this time. */
  isWholeSince(sinceMs: Millis): boolean {
    return this.#inSyncAt > sinceMs
  }
}
