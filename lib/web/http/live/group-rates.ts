/** Computes a group's consumption rate, the production rate of its topics, and the time until it catches up. */
import type { PartitionLag } from '../../../client/admin/lag.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis } from '../../../common/ids.ts'

/** The period over which rates are averaged. It is long because clients commit every five seconds or less often. */
const ratesMs: Millis = 30_000

type Offsets = Pick<PartitionLag, 'topic' | 'partition' | 'committed' | 'end'>

interface Reading {
  readonly atMs: Millis
  readonly partitions: readonly Offsets[]
}

/** Rates in records per second. They are null until the readings cover a full period. */
export interface Rates {
  readonly consumedPerSecond: number | null
  readonly producedPerSecond: number | null
}

/** Computes rates from successive readings of one group. */
export class GroupRates {
  /** The recent readings, starting with the newest reading that is at least a full period old. */
  #readings: readonly Reading[] = []

  /** Adds a reading taken at the monotonic time `atMs`, and returns the current rates. */
  add(partitions: readonly Offsets[], atMs: Millis): Rates {
    const enough = this.#readings.findLastIndex((reading) => atMs - reading.atMs >= ratesMs)
    this.#readings = [...this.#readings.slice(Math.max(0, enough)), { atMs, partitions }]
    const [before] = this.#readings
    if (enough < 0 || before === undefined) return { consumedPerSecond: null, producedPerSecond: null }
    const then = new Map(before.partitions.map((offsets) => [partitionKey(offsets), offsets]))
    const rate = (name: 'committed' | 'end'): number => {
      // Skip offsets that are missing from either reading, for example because the leader did not respond.
      const changes = partitions.map((offsets) => {
        const [from = null, to] = [then.get(partitionKey(offsets))?.[name], offsets[name]]
        return from === null || to === null ? 0 : to - from
      })
      const change = changes.reduce((sum, delta) => sum + delta, 0)
      return Math.max(0, Math.round((change * 1000) / (atMs - before.atMs)))
    }
    return { consumedPerSecond: rate('committed'), producedPerSecond: rate('end') }
  }
}

/** Estimates the time until the lag is zero. Returns null if the lag is unknown or not shrinking. */
export function catchUpMs(lag: number | null, { consumedPerSecond, producedPerSecond }: Rates): Millis | null {
  if (lag === null) return null
  if (lag === 0) return 0
  const gain = (consumedPerSecond ?? 0) - (producedPerSecond ?? 0)
  return gain > 0 ? Math.round((lag / gain) * 1000) : null
}
