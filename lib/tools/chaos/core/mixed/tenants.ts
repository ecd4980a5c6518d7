/** The definition of the mixed workload: its tenants, with their topics, rates and record sizes. */
import type { Millis } from '../../../../common/ids.ts'

/** A tenant that writes to its own topic. */
export interface Tenant {
  readonly name: string
  /**
   * - `steady` sends records at a constant rate, regardless of how quickly they are acknowledged.
   * - `bursts` sends one record to every partition concurrently, and also does so whenever a fault begins.
   * - `transactions` writes to every partition in each transaction, and aborts some of the transactions.
   * - `short-lived` uses new connections and a new producer id for each record.
   */
  readonly pattern: 'steady' | 'bursts' | 'transactions' | 'short-lived'
  readonly partitions: number
  /** Records, bursts or transactions per second. */
  readonly rate: number
  /** The range of record sizes. Every order of magnitude is equally likely. */
  readonly recordBytes: readonly [min: number, max: number]
  /** Whether the tenant has one producer for each codec. Otherwise, records are not compressed. */
  readonly usesAllCodecs?: true
  /** The age at which records are deleted. By default, records are kept forever. */
  readonly retentionMs?: Millis
  /** The number of keys in each partition of a compacted topic. */
  readonly keys?: number
  /** The consumers that read the topic during the run. Every topic is also read once at the end. */
  readonly consumers: readonly ('tail' | 'replay')[]
}

/** The tenants with long-lived topics. Another tenant creates and deletes topics. */
export const tenants: readonly Tenant[] = [
  { name: 'small', pattern: 'steady', partitions: 3, rate: 50, recordBytes: [100, 100], consumers: ['tail'] },
  {
    name: 'busy',
    pattern: 'steady',
    partitions: 6,
    rate: 25,
    recordBytes: [100, 1_000_000],
    usesAllCodecs: true,
    retentionMs: 20_000,
    consumers: ['tail'],
  },
  // Without a consumer, these records are not cached, so a follower that falls behind is served from the disk.
  {
    name: 'bursts',
    pattern: 'bursts',
    partitions: 36,
    rate: 0.04,
    recordBytes: [850_000, 1_000_000],
    retentionMs: 30_000,
    consumers: [],
  },
  { name: 'quiet', pattern: 'steady', partitions: 300, rate: 30, recordBytes: [100, 1000], consumers: ['replay'] },
  {
    name: 'compacted',
    pattern: 'steady',
    partitions: 3,
    rate: 40,
    recordBytes: [100, 10_000],
    keys: 100,
    consumers: ['tail', 'replay'],
  },
  {
    name: 'transactions',
    pattern: 'transactions',
    partitions: 3,
    rate: 4,
    recordBytes: [100, 1000],
    consumers: ['tail', 'replay'],
  },
  {
    name: 'short-lived',
    pattern: 'short-lived',
    partitions: 3,
    rate: 4,
    recordBytes: [100, 100],
    consumers: ['replay'],
  },
]

/** The tenant that creates a topic, writes one record to each partition, and deletes the topic again. */
export const temporaryTopics = { name: 'temporary', partitions: 3, rate: 0.5, recordBytes: [100, 100_000] } as const

/** Returns the name of a tenant's topic. */
export function topicOf(prefix: string, { name }: Pick<Tenant, 'name'>): string {
  return `${prefix}-${name}`
}

/** Returns the configs of a tenant's topic. Segments roll often, because only closed segments are cleaned. */
export function topicConfigs({ retentionMs, keys }: Tenant): Readonly<Record<string, string>> {
  if (keys !== undefined) return { 'cleanup.policy': 'compact', 'segment.ms': '10000' }
  const configs = { 'cleanup.policy': 'delete', 'retention.ms': String(retentionMs ?? -1) }
  return retentionMs === undefined ? configs : { ...configs, 'segment.ms': '5000' }
}
