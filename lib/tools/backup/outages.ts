/** Distinguishes partitions that stay unavailable from those that are only changing their leader. */
import { ResponseError } from '../../client/errors.ts'
import type { ExportedTopic } from '../../common/backup.ts'
import type { Clock } from '../../common/deps.ts'
import { type Millis, type NodeId, partitionKey } from '../../common/ids.ts'

/** The partitions that the latest check has found missing. */
export class Outages {
  readonly #clock: Clock
  /** The time since which all checks have missed a partition, by `partitionKey`. */
  #since = new Map<string, Millis>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get exist(): boolean {
    return this.#since.size > 0
  }

  has(key: string): boolean {
    return this.#since.has(key)
  }

  /** Checks all partitions. Throws a retriable error if one has been missing for less than `maxOutageMs`. */
  update(
    topics: readonly ExportedTopic[],
    isMissing: (key: string, leader: NodeId, isInternal: boolean) => boolean,
    maxOutageMs: Millis,
  ): void {
    const now = this.#clock.monotonic()
    const outages = topics.flatMap(({ name, topicId, leaders, isInternal }) =>
      leaders.flatMap((leader, partition) => {
        const key = partitionKey({ topicId, partition })
        if (!isMissing(key, leader, isInternal)) return []
        const problem = leader === -1 ? 'has no leader' : 'is unavailable, or its leader has just changed'
        return { key, text: `${name}/${partition} ${problem}`, since: this.#since.get(key) ?? now }
      }),
    )
    this.#since = new Map(outages.map(({ key, since }) => [key, since]))
    const recent = outages.find(({ since }) => now - since < maxOutageMs)
    if (recent !== undefined) throw new ResponseError('LEADER_NOT_AVAILABLE', '', recent.text)
  }
}
