/** `samsa consume`. With a group, it delegates to consume-group.ts or consume-share-group.ts. */
import { ByteOutput } from '../../common/byte-output.ts'
import type { ConsumeFlags } from './flags.ts'
import type { Isolation } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { Fetcher } from '../../../client/consumer/fetcher.ts'
import { truncationText } from '../../../client/consumer/consumer-options.ts'
import {
  parseStart,
  type Range,
  rangesFrom,
  rangesUntil,
  type Start,
  wholeRanges,
} from '../../../client/consumer/ranges.ts'
import { withOperation } from '../../../client/errors.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { isolationOf } from './isolation.ts'
import { exit, Failure, failureOf, noSuchPartition, usageFailure } from '../../common/failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { say } from '../shared/output.ts'
import { formatWriter, jsonLines, type RecordWriter, valueLines } from '../shared/record-format.ts'
import type { ChunkDecoder } from '../shared/record-decoding.ts'
import { decoderFor, withProtoFile } from './decoding.ts'
import { consumeGroup } from './consume-group.ts'
import { consumeShareGroup } from './consume-share-group.ts'
import { consoleWriter } from './console-format.ts'
import { withIdleLimit } from './idle-limit.ts'

/** Parses the position given with `--from` or `--until`. Throws Failure. */
export function parsePosition(option: '--from' | '--until', text: string): Start {
  const start = parseStart(text, Date.now())
  if (start !== undefined) return start
  throw usageFailure(
    `${option} "${text}" is not a valid position.`,
    'Use beginning, end, an offset, -N for the last N records of each partition, or a time such as 2026-01-31T12:00:00Z.',
  )
}

/** Prints records until it is interrupted, or until `--max` or `--exit-at-end` ends it. */
export async function consume(topics: readonly string[], flags: ConsumeFlags): Promise<number> {
  const write = await withProtoFile(writerOf(flags), flags)
  if (flags.until !== undefined && (flags.group ?? flags.shareGroup) !== undefined)
    throw usageFailure('--until does not work with a group.', 'Read the range without a group, or use --exit-at-end.')
  if (flags.shareGroup !== undefined) return consumeShareGroup(topics, flags.shareGroup, write, flags)
  if (flags.group === '') throw usageFailure('--group is empty.', 'Specify a group name.')
  if (flags.group !== undefined) return consumeGroup(topics, flags.group, write, flags)
  const [topic = '', another] = topics
  if (another !== undefined)
    throw usageFailure('several topics need --group GROUP.', 'Without a group, specify one topic.')
  if (flags.groupProtocol !== undefined || flags.instance !== undefined)
    throw usageFailure('--group-protocol and --instance need --group GROUP.')
  const start = parsePosition('--from', flags.from)
  const end = flags.until === undefined ? undefined : parsePosition('--until', flags.until)
  return withCluster(flags, async (cluster, timeoutMs) => {
    try {
      return await run(cluster, topic, { start, end }, write, flags, timeoutMs)
    } catch (error) {
      throw failureOf(withOperation('read', error), topic)
    }
  })
}

function writerOf({ json, format, keySeparator, property }: ConsumeFlags): RecordWriter {
  if (property !== undefined && (json ?? format ?? keySeparator) !== undefined)
    throw usageFailure('--property cannot be used with --json, --format or --key-separator.')
  if (property !== undefined) return consoleWriter(property)
  if (json === true) return jsonLines
  if (format !== undefined) return formatWriter(format)
  return keySeparator === undefined ? valueLines : formatWriter(`%k${keySeparator.replaceAll('%', '%%')}%v\\n`)
}

async function run(
  cluster: Cluster,
  topic: string,
  { start, end }: { readonly start: Start; readonly end: Start | undefined },
  write: RecordWriter,
  flags: ConsumeFlags,
  timeoutMs: number,
): Promise<number> {
  const isolation: Isolation = isolationOf(flags)
  const partitions = await partitionsOf(cluster, topic, flags.partition, timeoutMs)
  const whole = await wholeRanges(cluster, partitions, timeoutMs, isolation)
  checkOffset(start, whole)
  const bounded = end === undefined ? whole : await rangesUntil(cluster, whole, end, timeoutMs, isolation)
  const hasEnd = flags.exitAtEnd === true || end !== undefined
  const all = await rangesFrom(cluster, bounded, start, timeoutMs, isolation)
  const ranges = hasEnd ? all.filter(({ from, to }) => from < to) : all
  const ends = hasEnd ? new Map(ranges.map(({ partition, to }) => [partition, to])) : undefined
  const consumer = new Fetcher(cluster, {
    isolation,
    retryTimeoutMs: Math.max(timeoutMs, 30_000),
    onTruncation: (truncation) => say(`samsa: ${truncationText(truncation)}`),
    onRetry: (error) => flags.verbose === true && say(`samsa: ${error.message} Retrying.`),
  })
  const interrupted = onInterrupt(() => consumer.close())
  try {
    if (flags.max !== 0 && ranges.length > 0) {
      consumer.assign(ranges.map(({ partition, from }) => ({ topic, partition, offset: from })))
      await copy(consumer, decoderFor(cluster, flags, timeoutMs), write, flags, ends)
    }
  } finally {
    interrupted.removeListeners()
    consumer.close()
  }
  return interrupted.happened() ? exit.interrupted : exit.ok
}

/** Prints records. `unfinished` holds the end offset of each partition that has not been fully read. */
async function copy(
  consumer: Fetcher,
  decode: ChunkDecoder | undefined,
  write: RecordWriter,
  { max = Infinity, timeoutMs: idleMs }: ConsumeFlags,
  unfinished: Map<number, number> | undefined,
): Promise<void> {
  const out = new ByteOutput()
  let left = max
  for (;;) {
    const chunk = await nextOrFlush(consumer, out, idleMs)
    if (chunk === undefined) break
    const { topic, partition, nextOffset } = chunk
    const records = decode === undefined ? chunk.records : await decode(chunk)
    const end = unfinished?.get(partition) ?? Infinity
    for (const record of records) {
      if (record.offset >= end || left === 0) break
      left--
      if (!write(out, topic, partition, record)) await out.flush()
    }
    if (nextOffset >= end) {
      unfinished?.delete(partition)
      consumer.unassign(topic, partition)
    }
    if (left === 0 || unfinished?.size === 0) break
  }
  await out.flush()
}

/** Returns the next chunk, and flushes the output first if no chunk is ready. */
async function nextOrFlush(
  consumer: Fetcher,
  out: ByteOutput,
  idleMs: number | undefined,
): ReturnType<Fetcher['next']> {
  const next = consumer.next()
  let ready = false
  void next.then(
    () => (ready = true),
    () => (ready = true),
  )
  await Promise.resolve()
  await Promise.resolve()
  if (!ready) await out.flush()
  return withIdleLimit(next, idleMs, () => consumer.close())
}

/** Returns the selected partitions of a topic, or all of them. Throws Failure if one does not exist. */
export async function partitionsOf(
  cluster: Cluster,
  topic: string,
  selected: readonly number[] | undefined,
  timeoutMs: number,
): Promise<readonly NamedPartition[]> {
  const info = await cluster.retry(timeoutMs, () => cluster.topic(topic))
  const all = info.partitions.map(({ partition }) => partition)
  const missing = selected?.find((partition) => !all.includes(partition))
  if (missing !== undefined) throw noSuchPartition(topic, missing, all.length)
  return Array.from(new Set(selected ?? all), (partition) => ({ topic, partition }))
}

/** Warns if the start offset has been deleted. Throws Failure if it is beyond the end of every partition. */
export function checkOffset(start: Start, whole: readonly Range[]): void {
  if (start.kind !== 'offset') return
  const { offset } = start
  if (whole.length > 0 && whole.every(({ to }) => offset > to)) throw offsetAfterEnd(offset, whole)
  for (const { partition, from } of whole)
    if (offset < from) say(`samsa: older records were deleted: partition ${partition} starts at offset ${from}.`)
}

function offsetAfterEnd(offset: number, whole: readonly Range[]): Failure {
  const ends = whole.map(({ topic, partition, to }) => `${topic}/${partition} ends at ${to}`)
  const inSeconds = offset >= 1e9 ? `\nFor a time in seconds, use --from @${offset}.` : ''
  return new Failure(exit.failed, `offset ${offset} does not exist yet: ${ends.join(', ')}.`, {
    advice: `Use --from end to wait for new records.${inSeconds}`,
  })
}
