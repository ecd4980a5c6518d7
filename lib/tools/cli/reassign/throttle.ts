/**
 * Throttles reassignments as kafka-reassign-partitions does: it sets leader and follower rates, and lists the sending
 * and receiving replicas in each topic's config. Other replicas are not throttled.
 */
import type { Cluster } from '../../../client/cluster.ts'
import { alterConfigs, type ConfigResource, describeConfigs } from '../../../client/admin/configs.ts'
import { listReassignments } from '../../../client/admin/reassignments.ts'
import type { Move } from '../../../client/reassign/planner.ts'

const rates = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const
const [senders, receivers] = [
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
] as const

/** The cluster-wide default, so that the throttle also applies to brokers that start later. */
const allBrokers: ConfigResource = { type: 'broker', name: '' }

/** Throttles these moves and all reassignments in progress. The rate is per broker. */
export async function setThrottle(
  cluster: Cluster,
  bytesPerSecond: number,
  moves: readonly Move[],
  timeoutMs: number,
): Promise<void> {
  const underWay = await listReassignments(cluster, timeoutMs)
  const all = [
    ...moves.map(({ topic, partition, before, replicas }) => ({
      topic,
      partition,
      from: before,
      to: replicas.filter((id) => !before.includes(id)),
    })),
    ...underWay.map(({ topic, partition, replicas, adding }) => ({
      topic,
      partition,
      from: replicas.filter((id) => !adding.includes(id)),
      to: adding,
    })),
  ].filter(({ to }) => to.length > 0)
  const names = (partition: number, ids: readonly number[]): string[] => ids.map((id) => `${partition}:${id}`)
  for (const topic of new Set(all.map((move) => move.topic))) {
    const ours = all.filter((move) => move.topic === topic)
    const listOf = (side: 'from' | 'to'): string =>
      [...new Set(ours.flatMap((move) => names(move.partition, move[side])))].join(',')
    await alterConfigs(
      cluster,
      { type: 'topic', name: topic },
      [
        { name: senders, value: listOf('from') },
        { name: receivers, value: listOf('to') },
      ],
      timeoutMs,
    )
  }
  await setThrottleRate(cluster, bytesPerSecond, timeoutMs)
}

/** Changes the rate; null removes it. */
export async function setThrottleRate(
  cluster: Cluster,
  bytesPerSecond: number | null,
  timeoutMs: number,
): Promise<void> {
  const value = bytesPerSecond === null ? null : String(bytesPerSecond)
  await alterConfigs(
    cluster,
    allBrokers,
    rates.map((name) => ({ name, value })),
    timeoutMs,
  )
}

/** Returns the current throttle in bytes per second, or null if there is none. */
export async function throttleRate(cluster: Cluster, timeoutMs: number): Promise<number | null> {
  const configs = await describeConfigs(cluster, allBrokers, timeoutMs, rates)
  const set = configs.find(({ value, source }) => value !== null && source === 'cluster')
  return set === undefined ? null : Number(set.value)
}

/** Removes the throttle, and returns its rate, or null if there was none. */
export async function removeThrottle(cluster: Cluster, timeoutMs: number): Promise<number | null> {
  const rate = await throttleRate(cluster, timeoutMs)
  if (rate === null) return null
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  for (const { name } of topics) {
    const resource: ConfigResource = { type: 'topic', name }
    const configs = await describeConfigs(cluster, resource, timeoutMs, [senders, receivers])
    const set = configs.filter(({ source }) => source === 'topic')
    if (set.length > 0)
      await alterConfigs(
        cluster,
        resource,
        set.map((config) => ({ name: config.name, value: null })),
        timeoutMs,
      )
  }
  // Remove the rate last, so that a removal that fails halfway can be repeated.
  await setThrottleRate(cluster, null, timeoutMs)
  return rate
}
