/** The consumer lag of the last few minutes: in total, by group and by topic. */
import { type GroupLag, isLagUnknown } from '../../../client/admin/lag.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { historyMs } from '../../../common/traffic.ts'

/** The minimum time between two samples, which bounds their number. */
const minIntervalMs: Millis = 4000

interface Sample {
  readonly at: Timestamp
  /** The lags that are not 0. A lag is null if the end offset of one of its partitions is unknown. */
  readonly groups: ReadonlyMap<string, number | null>
  readonly topics: ReadonlyMap<string, number | null>
  readonly total: number | null
}

/** A lag at one time, which is null if it is unknown. */
export type LagPoint = readonly [at: Timestamp, lag: number | null]

/** Keeps the lags that have been read. */
export class LagHistory {
  #samples: readonly Sample[] = []

  add(lags: readonly GroupLag[], at: Timestamp): void {
    const kept = this.#samples.filter((sample) => sample.at <= at && at - sample.at <= historyMs)
    if (at - (kept.at(-1)?.at ?? -Infinity) < minIntervalMs) return
    const [groups, topics] = [new Map<string, number | null>(), new Map<string, number | null>()]
    for (const { group, partitions, hiddenTopics } of lags) {
      if (hiddenTopics > 0) addLag(groups, group.groupId, null)
      for (const partition of partitions) {
        const lag = isLagUnknown(partition) ? null : (partition.lag ?? 0)
        addLag(groups, group.groupId, lag)
        addLag(topics, partition.topic, lag)
      }
    }
    const total = [...groups.values()].reduce((sum, lag) => (sum === null || lag === null ? null : sum + lag), 0)
    this.#samples = [...kept, { at, groups, topics, total }]
  }

  /** Returns the lag of one group, of all groups in one topic, or else of all groups. */
  points({ group, topic }: { readonly group?: string | undefined; readonly topic?: string | undefined }): LagPoint[] {
    const lookUp = (lags: Sample['groups'], name: string): number | null =>
      lags.has(name) ? (lags.get(name) ?? null) : 0
    return this.#samples.map(({ at, groups, topics, total }) => [
      at,
      group !== undefined ? lookUp(groups, group) : topic !== undefined ? lookUp(topics, topic) : total,
    ])
  }
}

function addLag(sums: Map<string, number | null>, name: string, lag: number | null): void {
  const sum = sums.get(name)
  if (lag !== 0 && sum !== null) sums.set(name, lag === null ? null : (sum ?? 0) + lag)
}
