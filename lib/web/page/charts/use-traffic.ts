/** Loads the recent traffic and events of the cluster. */
import { useMemo } from 'preact/hooks'
import type { TrafficJson } from '../../http/api/traffic.ts'
import { type Mark, marksOf } from '../live/moments.ts'
import { usePolled } from '../parts/action.tsx'
import { time } from '../parts/text.ts'
import { useStore } from '../store.ts'
import { mergeTraffic, type TrafficByNode, type TrafficPoint, trafficPoints } from './traffic-series.ts'

const refreshMs = 5000
const maxCached = 20
/**
 * If a node began recording more than this long after the start of the chart, a note says that its traffic is partial.
 */
const startupMs = 60_000

/**
 * The merged responses for the most recently requested paths. They are kept across views, so that the recorded traffic
 * of a failed node is not lost.
 */
const cache = new Map<string, TrafficByNode>()

/** The data for the charts. */
export interface Traffic {
  /** Undefined until the first response. */
  readonly points: readonly TrafficPoint[] | undefined
  /** The events that the nodes have recorded, and the injected faults that this tab has seen, oldest first. */
  readonly marks: readonly Mark[]
  readonly problem: string | undefined
  /** Names the nodes whose traffic is missing from the points. It is empty if none is missing. */
  readonly gaps: string
}

/** Polls the traffic of one topic, or of all topics. */
export function useTraffic(topic?: string): Traffic {
  const { picture, moments: seen } = useStore()
  const path = `/api/traffic${topic === undefined ? '' : `?topic=${encodeURIComponent(topic)}`}`
  const { data, problem } = usePolled<TrafficJson>(path, refreshMs)
  const points = useMemo(() => data && trafficPoints(remember(path, data)), [data])
  const marks = useMemo(
    () =>
      [...marksOf(data?.events ?? []), ...seen.filter(({ mark }) => mark !== undefined)].sort((a, b) => a.at - b.at),
    [data, seen],
  )
  const gaps = (picture.cluster?.nodes ?? []).flatMap(({ id }) => {
    const [since, from] = [cache.get(path)?.get(id)?.since, points?.[0]?.at]
    if (from === undefined) return []
    if (since === undefined) return [`The traffic of node ${id} is not available.`]
    return since - from > startupMs ? [`The traffic of node ${id} is included from ${time(since)}.`] : []
  })
  return { points, marks, problem, gaps: gaps.join(' ') }
}

function remember(path: string, response: TrafficJson): TrafficByNode {
  const merged = mergeTraffic(cache.get(path) ?? new Map(), response)
  cache.delete(path)
  cache.set(path, merged)
  const [oldest = ''] = cache.keys()
  if (cache.size > maxCached) cache.delete(oldest)
  return merged
}
