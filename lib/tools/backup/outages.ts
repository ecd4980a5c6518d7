/** Distinguishes partitions that stay offline from those that are only changing their leader. */
import { ResponseError } from '../../client/errors.ts'
import type { ExportedTopic } from '../../common/backup.ts'
import type { Clock } from '../../common/deps.ts'
import { type Millis, type NodeId, partitionKey } from '../../common/ids.ts'

/** The partitions that have one kind of problem. */
export class Outages {
  readonly #clock: Clock
  readonly #problem: string
  /** The time since which each check has found the problem, by `partitionKey`. */
  #since = new Map<string, Millis>()

  constructor(clock: Clock, problem: string) {
    this.#clock = clock
    this.#problem = problem
  }

  get exist(): boolean {
    return this.#since.size > 0
  }

  has(key: string): boolean {
    return this.#since.has(key)
  }

  /** Checks all partitions. Throws a retriable error if one has had the problem for less than `maxOutageMs`. */
  update(
    topics: readonly ExportedTopic[],
    hasProblem: (key: string, leader: NodeId) => boolean,
    maxOutageMs: Millis,
  ): void {
    const now = this.#clock.monotonic()
    const outages = topics.flatMap(({ name, topicId, leaders }) =>
      leaders.flatMap((leader, partition) => {
        const key = partitionKey({ topicId, partition })
        return hasProblem(key, leader) ? { key, name: `${name}/${partition}`, since: this.#since.get(key) ?? now } : []
      }),
    )
    this.#since = new Map(outages.map(({ key, since }) => [key, since]))
    const recent = outages.find(({ since }) => now - since < maxOutageMs)
    if (recent !== undefined) throw new ResponseError('LEADER_NOT_AVAILABLE', '', `${recent.name} ${this.#problem}`)
  }
}
