/** The consumers of the mixed workload. They read committed records, and check every one of them. */
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { Fetcher } from '../../../client/consumer/fetcher.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import { SequenceCheck } from '../core/mixed/sequences.ts'
import { delay } from '../../../io/delay.ts'
import type { Session } from './session.ts'
import { identify, type TenantTopic } from './tenant-topic.ts'

const timeoutMs: Millis = 60_000
const fetchSettings = {
  isolation: 'readCommitted',
  maxBytes: 2 << 20,
  partitionMaxBytes: 1 << 20,
  maxBufferedBytes: 4 << 20,
  retryTimeoutMs: timeoutMs,
} as const

/** The replay reads this many batches in each second, so that its load does not grow with the topics. */
const replayBatches = 2000

/** A read of one partition. */
interface Read extends NamedPartition {
  readonly check: SequenceCheck
  /** Whether retention may delete records before they are read. */
  readonly expires: boolean
}

type Range = Read & { readonly offset: Offset; readonly end: Offset }

function readsOf(topics: readonly TenantTopic[]): readonly Read[] {
  return topics.flatMap(({ tenant, partitions }) =>
    partitions.map(({ topic, partition, sequences }) => ({
      topic,
      partition,
      check: new SequenceCheck(sequences, tenant.keys),
      expires: tenant.retentionMs !== undefined,
    })),
  )
}

async function offsetsAt(client: Cluster, reads: readonly Read[], timestamp: Timestamp): Promise<readonly Offset[]> {
  const queries = reads.map(({ topic, partition }) => ({ topic, partition, timestamp }))
  return (await listOffsets(client, queries, timeoutMs)).map(({ offset }) => offset)
}

/** Reads each partition from `offset` to `end`. Throws if the consumer fails, or receives nothing for too long. */
async function consume(
  session: Session,
  client: Cluster,
  reads: readonly Range[],
  onChunk: (chunk: RecordChunk) => Promise<void> | void,
): Promise<void> {
  const remaining = new Map(reads.filter(({ offset, end }) => offset < end).map((read) => [partitionKey(read), read]))
  await session.use(new Fetcher(client, fetchSettings), async (fetcher) => {
    fetcher.assign(Array.from(remaining.values(), ({ topic, partition, offset }) => ({ topic, partition, offset })))
    while (remaining.size > 0) {
      const timer = session.clock.after(timeoutMs, () => fetcher.close())
      const chunk = await fetcher.next().finally(() => timer.cancel())
      if (chunk === undefined) throw new Error(`no more records arrived from ${[...remaining.keys()].join(', ')}`)
      const read = remaining.get(partitionKey(chunk))
      if (read === undefined) continue
      const { topic, partition } = read
      for (const { offset, value } of chunk.records) {
        const problem = read.check.read(offset, ...identify(partition, value))
        if (problem !== undefined) session.addAnomaly({ ...problem, topic, partition })
      }
      if (chunk.nextOffset >= read.end) {
        remaining.delete(partitionKey(read))
        fetcher.unassign(topic, partition)
      }
      await onChunk(chunk)
    }
  })
}

/** Returns reads from the start of the partitions to their current end. */
async function wholeRanges(client: Cluster, topics: readonly TenantTopic[]): Promise<readonly Range[]> {
  const reads = readsOf(topics)
  const ends = await offsetsAt(client, reads, latestTimestamp)
  const starts = await offsetsAt(client, reads, earliestTimestamp)
  const ranges = reads.map((read, at) => ({ ...read, offset: starts[at] ?? 0, end: ends[at] ?? 0 }))
  for (const { check, expires, offset } of ranges) if (expires) check.skipTo(offset)
  return ranges
}

/**
 * Reads a whole topic, and checks that no acknowledged record is missing. No fault may be active, because a former
 * leader could report an outdated end offset.
 */
export async function verifyTopic(session: Session, client: Cluster, tenantTopic: TenantTopic): Promise<void> {
  const ranges = await wholeRanges(client, [tenantTopic])
  await consume(session, client, ranges, () => {})
  for (const { topic, partition, check, end } of ranges)
    for (const problem of check.finish(end)) session.addAnomaly({ ...problem, topic, partition })
}

/** Starts a consumer at the end of a topic. Its latency lasts from sending a record until receiving it. */
export function startTail(session: Session, topic: TenantTopic): void {
  const client = session.client()
  session.repeat('tail', 1000, async () => {
    const reads = readsOf([topic])
    const starts = await offsetsAt(client, reads, latestTimestamp)
    const ranges = reads.map((read, at) => ({ ...read, offset: starts[at] ?? 0, end: Infinity }))
    for (const { check, offset } of ranges) check.skipTo(offset)
    await consume(session, client, ranges, ({ partition, records }) => {
      const activity = { topic: topic.name, partition, lack: 'the consumer received no record' }
      if (records[0] !== undefined) session.progressed(activity, session.clock.now() - records[0].timestamp)
      for (const { timestamp } of records) session.addOperation('tail', session.clock.now() - timestamp)
    })
  })
}

/** Starts a consumer that rereads topics in a loop. Its latency is the time to read up to `replayBatches` batches. */
export function startReplay(session: Session, topics: readonly TenantTopic[]): void {
  const client = session.client()
  const { clock } = session
  session.repeat('replay', 2000, async () => {
    let began = clock.monotonic()
    let batches = 0
    await consume(session, client, await wholeRanges(client, topics), async () => {
      if (++batches % replayBatches !== 0) return
      session.addOperation('replay', clock.monotonic() - began)
      await delay(clock, began + 1000 - clock.monotonic())
      began = clock.monotonic()
    })
    session.addOperation('replay', clock.monotonic() - began)
  })
}
