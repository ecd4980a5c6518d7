/** Distinguishes partitions that stay unavailable from those that are only changing their leader. */
import { ResponseError } from '../../client/errors.ts'
import type { ExportedTopic } from '../../common/backup.ts'
import type { Clock } from '../../common/deps.ts'
import { type Millis, partitionKey } from '../../common/ids.ts'

/** The partitions that the latest cut has lacked. */
export class Outages {
  readonly #clock: Clock
  /** The time since which all cuts have lacked a partition, by `partitionKey`. */
  #since = new Map<string, Millis>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get exist(): boolean {
    return this.#since.size > 0
  }

  /** Checks a cut. Throws a retriable error if a partition has been missing for less than `maxOutageMs`. */
  update(topics: readonly ExportedTopic[], cut: ReadonlyMap<string, unknown>, maxOutageMs: Millis): void {
    const now = this.#clock.monotonic()
    const outages = topics.flatMap(({ name, topicId, leaders }) =>
      leaders.flatMap((leader, partition) => {
        const key = partitionKey({ topicId, partition })
        if (cut.has(key)) return []
        const problem = leader === -1 ? 'has no leader' : 'is unavailable, or its leader has just changed'
        return { key, text: `${name}/${partition} ${problem}`, since: this.#since.get(key) ?? now }
      }),
    )
    this.#since = new Map(outages.map(({ key, since }) => [key, since]))
    const recent = outages.find(({ since }) => now - since < maxOutageMs)
    if (recent !== undefined) throw new ResponseError('LEADER_NOT_AVAILABLE', '', recent.text)
  }
}
