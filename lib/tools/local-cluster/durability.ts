/** Describes the durability that a cluster guarantees for acknowledged records. */
import { describeConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { ClusterState } from './cluster-state.ts'
import { queryNodes } from './node-client.ts'

/** Describes the guarantee in a sentence. Throws ResponseError or ClientError. */
export async function describeDurability(state: ClusterState): Promise<string> {
  const node = state.nodes.find(({ port }) => port !== null)
  return durabilityText(await queryNodes(state.nodes, 5000, (cluster) => durabilityLevel(cluster, node?.id ?? 0, 5000)))
}

/** Where each in-sync replica stores a record before it is acknowledged (acks=all), and the minimum ISR size. */
export interface DurabilityLevel {
  readonly level: 'pageCache' | 'flushed'
  readonly minInsyncReplicas: number
}

/** Reads the durability settings of one broker; all brokers should agree. Throws ResponseError or ClientError. */
export async function durabilityLevel(cluster: Cluster, brokerId: number, timeoutMs: number): Promise<DurabilityLevel> {
  const configs = await describeConfigs(cluster, { type: 'broker', name: String(brokerId) }, timeoutMs, [
    flushKey,
    intervalKey,
    inSyncKey,
  ])
  const valueOf = (key: string): string | null => configs.find(({ name }) => name === key)?.value ?? null
  const isFlushed = valueOf(flushKey) === 'true' || valueOf(intervalKey) === '1'
  return { level: isFlushed ? 'flushed' : 'pageCache', minInsyncReplicas: Number(valueOf(inSyncKey) ?? 1) }
}

const [flushKey, intervalKey, inSyncKey] = [
  'log.flush.before.ack',
  'log.flush.interval.messages',
  'min.insync.replicas',
] as const

function durabilityText({ level, minInsyncReplicas }: DurabilityLevel): string {
  const many = minInsyncReplicas > 1
  if (level === 'flushed') {
    return many
      ? `acknowledged records are flushed to disk on all in-sync\n  replicas, at least ${minInsyncReplicas}. They survive a power failure on all machines at once.`
      : 'acknowledged records are flushed to disk, and survive a power failure.'
  }
  const what = many
    ? `acknowledged records are in the page cache of all in-sync\n  replicas, at least ${minInsyncReplicas}. As with Kafka, they survive the crash of a node, or of\n  all processes, but not a power failure on all machines at once.`
    : 'acknowledged records are in the page cache.\n  As with Kafka, they survive a crash of the process, but not a power failure.'
  return `${what}\n  --set log.flush.before.ack=true flushes them to disk first.`
}
