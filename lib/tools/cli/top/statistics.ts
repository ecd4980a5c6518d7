/** Computes the statistics of `samsa top` from two samples of each node's metrics. */

/** A sample of one node's metrics. */
export interface Reading {
  /** The monotonic time of the sample. */
  readonly atMs: number
  readonly series: readonly Series[]
}

/** One time series of `/metrics`, with its current value. */
export interface Series {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

/** The statistics of a node. Rates are per second. */
export interface NodeStats {
  readonly url: string
  readonly leaders: number
  readonly underReplicated: number
  readonly recordsIn: number
  readonly bytesIn: number
  readonly bytesOut: number
  /** The upper bound of the histogram bucket that contains the 99th percentile, or null if there were no requests. */
  readonly produceP99Ms: number | null
  /** CPU usage as a fraction of one core. */
  readonly cpu: number
  readonly memoryBytes: number
}

/** The statistics of a topic, summed over all nodes. Rates are per second. */
export interface TopicStats {
  readonly topic: string
  readonly recordsIn: number
  readonly bytesIn: number
  readonly bytesOut: number
}

/** Parses the text of `/metrics`. */
export function parseMetrics(text: string): readonly Series[] {
  return text.split('\n').flatMap((line) => {
    const [, name = '', labels = '', value] = /^(\w+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? []
    if (value === undefined) return []
    const pairs = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, key = '', text_ = '']) => [key, text_])
    return [{ name, labels: Object.fromEntries(pairs) as Record<string, string>, value: Number(value) }]
  })
}

const traffic = {
  recordsIn: 'kafka_server_brokertopicmetrics_messagesin_total',
  bytesIn: 'kafka_server_brokertopicmetrics_bytesin_total',
  bytesOut: 'kafka_server_brokertopicmetrics_bytesout_total',
} as const

type Labels = Readonly<Record<string, string>>

/** The sum of all series of a name with these labels. */
function sum({ series }: Reading, name: string, labels: Labels = {}): number {
  const required = Object.entries(labels)
  return series
    .filter((entry) => entry.name === name && required.every(([key, value]) => entry.labels[key] === value))
    .reduce((total, { value }) => total + value, 0)
}

function rate(before: Reading, now: Reading, name: string, labels?: Labels): number {
  const seconds = (now.atMs - before.atMs) / 1000
  // Counters reset when a node restarts, so the difference can be negative.
  return Math.max(0, sum(now, name, labels) - sum(before, name, labels)) / seconds
}

/** Computes the statistics of a node. */
export function nodeStats(url: string, before: Reading, now: Reading): NodeStats {
  return {
    url,
    leaders: sum(now, 'kafka_server_replicamanager_leadercount'),
    underReplicated: sum(now, 'kafka_server_replicamanager_underreplicatedpartitions'),
    recordsIn: rate(before, now, traffic.recordsIn),
    bytesIn: rate(before, now, traffic.bytesIn),
    bytesOut: rate(before, now, traffic.bytesOut),
    produceP99Ms: percentile99(before, now),
    cpu: rate(before, now, 'process_cpu_seconds_total'),
    memoryBytes: sum(now, 'process_resident_memory_bytes'),
  }
}

function percentile99(before: Reading, now: Reading): number | null {
  const name = 'samsa_request_duration_seconds'
  const added = (suffix: string, labels: Labels): number =>
    sum(now, name + suffix, labels) - sum(before, name + suffix, labels)
  const all = added('_count', { request: 'Produce' })
  if (all <= 0) return null
  const bounds = now.series.flatMap((entry) =>
    entry.name === `${name}_bucket` && entry.labels['request'] === 'Produce' ? [entry.labels['le'] ?? ''] : [],
  )
  const bound = bounds.find((le) => added('_bucket', { request: 'Produce', le }) >= all * 0.99)
  return bound === undefined || bound === '+Inf' ? Infinity : Number(bound) * 1000
}

/** A consumer group that has lag. */
export interface GroupStats {
  readonly group: string
  readonly members: number
  readonly lag: number
}

/** Returns the lagging groups, highest lag first. Each node reports the groups that it coordinates. */
export function groupStats(readings: readonly Reading[]): readonly GroupStats[] {
  return readings
    .flatMap((reading) =>
      reading.series.flatMap(({ name, labels: { consumergroup: group = '' }, value: lag }) =>
        name === 'kafka_consumergroup_lag_sum' && lag > 0
          ? [{ group, members: sum(reading, 'kafka_consumergroup_members', { consumergroup: group }), lag }]
          : [],
      ),
    )
    .sort((a, b) => b.lag - a.lag)
}

/** A client that is throttled by a quota on one node. */
export interface ThrottledClient {
  readonly clientId: string
  readonly user: string
  /** Kafka's name for the quota. */
  readonly quota: string
  /** The fraction of time for which the client was throttled. */
  readonly paused: number
}

/** Returns the throttled clients, most throttled first. */
export function throttledClients(before: Reading, now: Reading): readonly ThrottledClient[] {
  const name = 'samsa_client_throttled_seconds_total'
  return now.series
    .flatMap(({ name: seriesName, labels }) => {
      const paused = seriesName === name ? rate(before, now, name, labels) : 0
      const { client_id: clientId = '', user = '', quota = '' } = labels
      return paused > 0 ? [{ clientId, user, quota, paused }] : []
    })
    .sort((a, b) => b.paused - a.paused)
}

/** Returns the statistics of all topics, busiest first. */
export function topicStats(pairs: readonly (readonly [before: Reading, now: Reading])[]): readonly TopicStats[] {
  const topics = new Set(
    pairs.flatMap(([, { series }]) =>
      series.flatMap((entry) => (entry.name === traffic.bytesIn ? [entry.labels['topic'] ?? ''] : [])),
    ),
  )
  const total = (name: string, topic: string): number =>
    pairs.reduce((all, [before, now]) => all + rate(before, now, name, { topic }), 0)
  return Array.from(topics, (topic) => ({
    topic,
    recordsIn: total(traffic.recordsIn, topic),
    bytesIn: total(traffic.bytesIn, topic),
    bytesOut: total(traffic.bytesOut, topic),
  })).sort((a, b) => b.bytesIn + b.bytesOut - a.bytesIn - a.bytesOut)
}
