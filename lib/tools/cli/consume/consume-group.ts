/** `samsa consume --group`: reads as a member of a group, and commits the offsets of printed records. */
import { ByteOutput } from '../../common/byte-output.ts'
import type { ConsumeFlags } from './flags.ts'
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster } from '../../../client/cluster.ts'
import { withOperation } from '../../../client/errors.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { GroupConsumer } from '../../../client/consumer/group-consumer.ts'
import { truncationText } from '../../../client/consumer/consumer-options.ts'
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import { type Isolation, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { withLikelyCause, withCluster } from '../shared/with-cluster.ts'
import { isolationOf } from './isolation.ts'
import { exit, failureOf, usageFailure } from '../../common/failure.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { say, sayFailure } from '../shared/output.ts'
import { ranges } from '../../../common/quantities.ts'
import type { RecordWriter } from '../shared/record-format.ts'
import type { ChunkDecoder } from '../shared/record-decoding.ts'
import { decoderFor } from './decoding.ts'
import { reportWaiting } from './waiting-member.ts'
import { withIdleLimit } from './idle-limit.ts'

/** How often `--exit-at-end` checks the committed offsets. */
const checkMs = 250

/** Prints records until it is interrupted, or until `--max` or `--exit-at-end` ends it. */
export async function consumeGroup(
  topics: readonly string[],
  group: string,
  write: RecordWriter,
  flags: ConsumeFlags,
): Promise<number> {
  const offsetReset =
    flags.from === 'committed' && flags.partition === undefined ? 'none' : offsetResetOf(flags, '--group')
  return withCluster(flags, async (cluster, timeoutMs) => {
    const isolation = isolationOf(flags)
    const ends = await endsOf(cluster, topics, isolation, timeoutMs)
    const report =
      (event: string) =>
      (partitions: readonly NamedPartition[]): void => {
        if (flags.verbose === true) say(`samsa: ${event} ${namesOf(partitions)}.`)
      }
    const startedAt = performance.now()
    let hasWarned = false
    const consumer = new GroupConsumer(cluster, {
      groupId: group,
      topics,
      offsetReset,
      protocol: flags.groupProtocol ?? 'newest',
      instanceId: flags.instance,
      autoCommitMs: 1000,
      retainOffsets: true,
      maxPollIntervalMs: 300_000,
      commitTimeoutMs: timeoutMs,
      consumer: { isolation, retryTimeoutMs: Math.max(timeoutMs, 30_000) },
      onAssigned: report('assigned'),
      onRevoked: report('revoked'),
      onLost: (_, { message }) => say(`samsa: ${message}`),
      onTruncation: (truncation) => say(`samsa: ${truncationText(truncation)}`),
      onRetry: (error) => {
        if (flags.verbose === true) return say(`samsa: ${error.message} Retrying.`)
        // Report only once why the consumer cannot join its group.
        if (hasWarned || consumer.assignment.length > 0 || performance.now() - startedAt < timeoutMs) return
        hasWarned = true
        void withLikelyCause(groupFailure(error, group), flags).then((failure) =>
          sayFailure(failure.with({ message: `${failure.message} Retrying.` })),
        )
      },
    })
    // On a signal, commit and leave the group, so that other members need not wait for the session timeout.
    const interrupted = onInterrupt(() => void consumer.close(), ['SIGINT', 'SIGTERM'])
    const stopReport = flags.quiet === true ? undefined : reportWaiting(cluster, consumer, group)
    const watching =
      flags.exitAtEnd === true ? closeAtEnd(consumer, new GroupCoordinator(cluster, group), ends, timeoutMs) : undefined
    try {
      await copy(consumer, decoderFor(cluster, flags, timeoutMs), write, flags)
    } catch (error) {
      throw groupFailure(error, group)
    } finally {
      stopReport?.()
      await consumer.close()
      interrupted.removeListeners()
      await watching
    }
    return interrupted.happened() ? exit.interrupted : exit.ok
  })
}

/** Returns the position at which to start partitions that have no committed offset. */
export function offsetResetOf({ from, partition }: ConsumeFlags, option: string): 'earliest' | 'latest' {
  if (partition !== undefined)
    throw usageFailure(`--partition and ${option} cannot be used together.`, 'The group assigns the partitions.')
  if (from === 'beginning' || from === 'start' || from === 'earliest') return 'earliest'
  if (from === 'end' || from === 'latest') return 'latest'
  throw usageFailure(
    `--from "${from}" does not work with ${option}.`,
    'Use beginning or end, for partitions without a committed offset. "samsa group reset" sets offsets.',
  )
}

async function endsOf(
  cluster: Cluster,
  topics: readonly string[],
  isolation: Isolation,
  timeoutMs: number,
): Promise<ReadonlyMap<string, number>> {
  const infos = await Promise.all(
    topics.map((topic) =>
      cluster
        .retry(timeoutMs, () => cluster.topic(topic))
        .catch((error: unknown) => {
          throw failureOf(withOperation('read', error), topic)
        }),
    ),
  )
  const queries = infos.flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, partition, timestamp: latestTimestamp })),
  )
  const ends = await listOffsets(cluster, queries, timeoutMs, isolation)
  return new Map(ends.map((entry) => [partitionKey(entry), entry.offset]))
}

/** Closes the consumer when the group has committed all records up to these end offsets. */
async function closeAtEnd(
  consumer: GroupConsumer,
  coordinator: GroupCoordinator,
  ends: ReadonlyMap<string, number>,
  timeoutMs: number,
): Promise<void> {
  while (!consumer.isClosed) {
    try {
      if (consumer.isIdle && consumer.assignment.length > 0) {
        await consumer.commit()
        const committed = new Map(
          (await fetchOffsets(coordinator, null, timeoutMs)).map((entry) => [partitionKey(entry), entry.offset]),
        )
        if ([...ends].every(([key, end]) => end === 0 || (committed.get(key) ?? -1) >= end))
          return await consumer.close()
      }
    } catch {
      // Ignore the error, because the consumer reports problems with the cluster itself.
    }
    await delay(checkMs)
  }
}

/** Prints records, and marks them as processed after they are flushed. */
async function copy(
  consumer: GroupConsumer,
  decode: ChunkDecoder | undefined,
  write: RecordWriter,
  { max = Infinity, timeoutMs: idleMs }: ConsumeFlags,
): Promise<void> {
  const out = new ByteOutput()
  let left = max
  while (left > 0) {
    const chunk = await withIdleLimit(consumer.next(), idleMs, () => void consumer.close())
    if (chunk === undefined) break
    const { topic, partition, nextOffset } = chunk
    const records = decode === undefined ? chunk.records : await decode(chunk)
    let printed = nextOffset
    for (const record of records) {
      if (left === 0) {
        printed = record.offset
        break
      }
      left--
      if (!write(out, topic, partition, record)) await out.flush()
    }
    await out.flush()
    consumer.markProcessed(topic, partition, printed)
  }
}

function namesOf(partitions: readonly NamedPartition[]): string {
  const topics = [...new Set(partitions.map(({ topic }) => topic))]
  return topics
    .map(
      (topic) =>
        `${topic} ${ranges(partitions.filter((entry) => entry.topic === topic).map(({ partition }) => partition))}`,
    )
    .join('; ')
}
