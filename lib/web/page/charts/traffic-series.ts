/** Adds up the traffic that the nodes have recorded. */
import { addTraffic, historyMs, noTraffic, type RecentTraffic, type TrafficCounts } from '../../../common/traffic.ts'
import type { TrafficJson } from '../../http/api/traffic.ts'

/** After a node has not responded for this long, the series continues without its data. */
const silentMs = 15_000

/** The traffic of each node, keyed by node id. */
export type TrafficByNode = ReadonlyMap<number, RecentTraffic>

/** Merges a response into the earlier ones, because a node that fails or restarts loses what it has recorded. */
export function mergeTraffic(before: TrafficByNode, { nodes }: Pick<TrafficJson, 'nodes'>): TrafficByNode {
  const merged = new Map(before)
  for (const { id, ...traffic } of nodes) {
    const { since = Infinity, intervals = [] } = before.get(id) ?? {}
    const restartedIn = traffic.since - (traffic.since % traffic.intervalMs)
    const older = intervals.filter(({ start }) => start < restartedIn && start >= traffic.until - historyMs)
    merged.set(id, { ...traffic, since: Math.min(since, traffic.since), intervals: [...older, ...traffic.intervals] })
  }
  return merged
}

/** The traffic of the whole cluster in one interval. `counts` is null if a node did not keep its counts. */
export interface TrafficPoint {
  /** The end of the interval. */
  readonly at: number
  readonly seconds: number
  readonly counts: TrafficCounts | null
}

/** Returns one point for each interval that all responding nodes have completed. */
export function trafficPoints(byNode: TrafficByNode): readonly TrafficPoint[] {
  const nodes = [...byNode.values()]
  const intervalMs = nodes[0]?.intervalMs
  if (intervalMs === undefined) return []
  const newest = Math.max(...nodes.map(({ until }) => until))
  const end = Math.min(...nodes.map(({ until }) => until).filter((until) => newest - until < silentMs))
  const first = Math.max(end - historyMs, Math.min(...nodes.map(({ since }) => since - (since % intervalMs))))
  const sums = new Map<number, TrafficCounts | null>()
  for (let start = first; start < end; start += intervalMs) sums.set(start, noTraffic())
  for (const interval of nodes.flatMap(({ intervals }) => intervals)) {
    const sum = sums.get(interval.start)
    if (sum === undefined || sum === null) continue
    if (interval.isKnown) addTraffic(sum, interval)
    else sums.set(interval.start, null)
  }
  return Array.from(sums, ([start, counts]) => ({ at: start + intervalMs, seconds: intervalMs / 1000, counts }))
}
