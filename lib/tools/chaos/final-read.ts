/** Reads all records of a run's topic once more, after the cluster has recovered and the producers have stopped. */
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import { checkCode } from '../../client/errors.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { offsetForLeaderEpoch } from '../../protocol/schemas/23-offset-for-leader-epoch.ts'
import { type EndedEvent, finalReader, type ReadRun } from './core/events.ts'
import type { JobContext } from './job.ts'
import { addRuns, readingOptions } from './reader.ts'

async function listAll(cluster: Cluster, context: JobContext, timestamp: Timestamp): Promise<readonly Offset[]> {
  const { topic, partitions, recoveryMs } = context
  const queries = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, timestamp }))
  return (await listOffsets(cluster, queries, recoveryMs)).map(({ offset }) => offset)
}

/**
 * Waits until each high watermark has reached the end of its leader's log, because a record with acks=1 is invisible
 * until then. Waiting for the acknowledged offsets instead would delay the verdict on every real loss.
 */
export async function settleHighWatermarks(context: JobContext): Promise<void> {
  const { topic, recoveryMs } = context
  const cluster = context.newClient()
  const compare = async (): Promise<void> => {
    const highWatermarks = await listAll(cluster, context, latestTimestamp)
    cluster.markStale(topic)
    for (const { partition, leader, leaderEpoch } of (await cluster.topic(topic)).partitions) {
      const connection = await cluster.broker(leader)
      // The leader's own epoch ends at the end of its log.
      const topics = [{ topic, partitions: [{ partition, currentLeaderEpoch: leaderEpoch, leaderEpoch }] }]
      const response = await connection.request(offsetForLeaderEpoch, { replicaId: -1, topics })
      const { errorCode = -1, endOffset = -1 } = response.topics[0]?.partitions[0] ?? {}
      checkCode(errorCode, connection.address, null)
      const highWatermark = highWatermarks[partition] ?? endOffset
      if (highWatermark !== endOffset)
        throw new Error(`partition ${partition} ends at ${endOffset}, but its high watermark is ${highWatermark}`)
    }
  }
  await cluster.retry(recoveryMs, compare, () => true)
}

/** Reads every partition. Returns the start and end offset of each, or null for one that cannot be read. */
export async function readAll(context: JobContext): Promise<EndedEvent['ends']> {
  const cluster = context.newClient()
  const giveUp = (error: unknown): null => {
    context.recorder.trouble(finalReader, error)
    return null
  }
  try {
    const starts = await listAll(cluster, context, earliestTimestamp)
    const ends = await listAll(cluster, context, latestTimestamp)
    return await Promise.all(
      ends.map((end, partition) => readPartition(context, partition, starts[partition] ?? 0, end).catch(giveUp)),
    )
  } catch (error) {
    giveUp(error)
    return Array.from({ length: context.partitions }, () => null)
  }
}

async function readPartition(
  { topic, recoveryMs, pace, clock, recorder, newClient }: JobContext,
  partition: number,
  start: Offset,
  end: Offset,
): Promise<readonly [Offset, Offset]> {
  const consumer = new Fetcher(newClient(), { ...readingOptions(pace), retryTimeoutMs: recoveryMs })
  consumer.assign([{ topic, partition, offset: start }])
  const timer = clock.after(recoveryMs + end - start, () => consumer.close())
  try {
    for (let from = start; from < end;) {
      const chunk = await consumer.next()
      if (chunk === undefined)
        throw new Error(`partition ${partition} could only be read up to offset ${from} of ${end}`)
      const { nextOffset: next, highWatermark } = chunk
      const runs: ReadRun[] = []
      addRuns(runs, chunk)
      recorder.read({ reader: finalReader, partition, from, next, highWatermark, runs })
      from = next
    }
    return [start, end]
  } finally {
    timer.cancel()
    consumer.close()
  }
}
