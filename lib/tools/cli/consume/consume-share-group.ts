/** `samsa consume --share-group`: reads as a member of a share group, and accepts the records that it has printed. */
import { ByteOutput } from '../../common/byte-output.ts'
import type { ConsumeFlags } from './flags.ts'
import { setTimeout as delay } from 'node:timers/promises'
import { alterShareOffsets, describeShareOffsets } from '../../../client/admin/share-groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { type Range, wholeRanges } from '../../../client/consumer/ranges.ts'
import { ResponseError } from '../../../client/errors.ts'
import type { Delivery } from '../../../client/share/delivery.ts'
import { ShareWorker } from '../../../client/share/share-worker.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { exit, usageFailure } from '../../common/failure.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { say } from '../shared/output.ts'
import type { RecordWriter } from '../shared/record-format.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { offsetResetOf } from './consume-group.ts'
import { isolationOf } from './isolation.ts'

/** How often `--exit-at-end` checks the progress of the group. */
const checkMs = 250
/** The number of records that the command holds at a time. */
const concurrency = 500

/** Prints records until it is interrupted, or until `--max` or `--exit-at-end` ends it. */
export async function consumeShareGroup(
  topics: readonly string[],
  groupId: string,
  write: RecordWriter,
  flags: ConsumeFlags,
): Promise<number> {
  checkFlags(groupId, flags)
  const offsetReset = offsetResetOf(flags, '--share-group')
  return withCluster(flags, async (cluster, timeoutMs) => {
    const partitions = (await existingTopics(cluster, topics, timeoutMs)).flatMap(({ name, partitions: all }) =>
      all.map(({ partition }) => ({ topic: name, partition })),
    )
    const ranges = await wholeRanges(cluster, partitions, timeoutMs, 'readUncommitted')
    const print = printer(write)
    let hasOutputFailed = false
    const worker: ShareWorker = new ShareWorker(cluster, {
      groupId,
      topics,
      concurrency,
      limit: flags.max,
      maxWaitMs: checkMs,
      maxBytes: 16 * 1024 * 1024,
      maxProcessingMs: Infinity,
      onRetry: (error) => flags.verbose === true && say(`samsa: ${error.message} Retrying.`),
      onLockLost: ({ message }) => !hasOutputFailed && say(`samsa: ${message}`),
      handle: (delivery, decide) =>
        print(delivery).then(
          () => decide({ type: 'accept' }),
          (error: unknown) => {
            hasOutputFailed = true
            worker.fail(error)
          },
        ),
    })
    const interrupted = onInterrupt(() => worker.drain(), ['SIGINT', 'SIGTERM'])
    const ended = new AbortController()
    try {
      await setMissingStarts(cluster, groupId, ranges, offsetReset, timeoutMs)
      if (flags.exitAtEnd === true)
        void untilFinished(cluster, groupId, ranges, timeoutMs, ended.signal).then(() => worker.drain())
      await worker.run()
    } catch (error) {
      throw groupFailure(error, groupId)
    } finally {
      ended.abort()
      interrupted.removeListeners()
    }
    return interrupted.happened() ? exit.interrupted : exit.ok
  })
}

function checkFlags(groupId: string, flags: ConsumeFlags): void {
  if (groupId === '') throw usageFailure('--share-group is empty.', 'Specify a group name.')
  if (flags.group !== undefined || flags.groupProtocol !== undefined || flags.instance !== undefined)
    throw usageFailure('--share-group cannot be used together with --group, --group-protocol or --instance.')
  if (flags.timeoutMs !== undefined)
    throw usageFailure('--timeout-ms does not work with --share-group.', 'Use --exit-at-end.')
  if (isolationOf(flags) !== 'readCommitted')
    throw usageFailure(
      '--isolation does not work with --share-group.',
      'The isolation level of a share group is its config share.isolation.level.',
    )
}

/** Returns a function that prints a record. The records of one fetch are flushed together, in order. */
function printer(write: RecordWriter): (delivery: Delivery) => Promise<void> {
  const out = new ByteOutput()
  let pending: Delivery[] = []
  let flushed = Promise.resolve()
  const flush = async (): Promise<void> => {
    const deliveries = pending
    pending = []
    for (const { partition: place, record } of deliveries)
      if (record !== undefined && !write(out, place.topic, place.partition, record)) await out.flush()
    await out.flush()
  }
  return (delivery) => (pending.push(delivery) === 1 ? (flushed = flushed.then(flush)) : flushed)
}

/**
 * Applies `--from` to the partitions without a start offset. If the group already has members, its
 * `share.auto.offset.reset` applies instead.
 */
async function setMissingStarts(
  cluster: Cluster,
  groupId: string,
  ranges: readonly Range[],
  offsetReset: 'earliest' | 'latest',
  timeoutMs: number,
): Promise<void> {
  const offsets = await describeShareOffsets(cluster, groupId, timeoutMs)
  const started = new Set(offsets.filter(({ startOffset }) => startOffset !== null).map(partitionKey))
  const missing = ranges
    .filter((range) => !started.has(partitionKey(range)))
    .map(({ topic, partition, from, to }) => ({ topic, partition, offset: offsetReset === 'earliest' ? from : to }))
  if (missing.length === 0) return
  await alterShareOffsets(cluster, groupId, missing, timeoutMs).catch((error: unknown) => {
    if (!(error instanceof ResponseError && error.error === 'NON_EMPTY_GROUP')) throw error
  })
}

/** Resolves when the group has finished all records of the ranges, or when the signal is aborted. */
async function untilFinished(
  cluster: Cluster,
  groupId: string,
  ranges: readonly Range[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    // Ignore errors here, because the share consumer reports problems with the cluster itself.
    const offsets = await describeShareOffsets(cluster, groupId, timeoutMs).catch(() => [])
    const progress = new Map(offsets.map((entry) => [partitionKey(entry), entry]))
    const isFinished = (range: Range): boolean => {
      const { startOffset = null, lag = null } = progress.get(partitionKey(range)) ?? {}
      return range.from === range.to || lag === 0 || (startOffset ?? -1) >= range.to
    }
    if (ranges.every(isFinished)) return
    await delay(checkMs, undefined, { ref: false })
  }
}
