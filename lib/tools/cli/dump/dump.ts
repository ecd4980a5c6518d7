/** `samsa dump`: exports topics, configs, group offsets and records to one file. */
import type { DumpFlags } from './flags.ts'
import { baseOffset, recordCount } from '../../../common/record-batch.ts'
import { offsetsByGroup } from '../../../client/admin/offsets-by-group.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { decodedBatch, type FetchedBatch } from '../../../client/consumer/fetched-batches.ts'
import { type Range, rangesFrom, readBatches, type Start, wholeRanges } from '../../../client/consumer/ranges.ts'
import type { RecordChange } from '../../../client/producer/copy-records.ts'
import { mayHaveSchemas } from '../../../client/schemas/registry-presence.ts'
import { connectTcp } from '../../../client/tcp.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { failureOf, noSuchTopic, usageFailure } from '../../common/failure.ts'
import { bytes, duration, plural } from '../../../common/quantities.ts'
import { printJson, Progress, progressText, say } from '../shared/output.ts'
import { checkOffset, parsePosition } from '../consume/consume.ts'
import { jsonLines } from '../shared/record-format.ts'
import { readTopicStates } from '../../topic-changes/topic-states.ts'
import { topicsFile } from '../../topics-file/write.ts'
import { type DumpedOffset, type DumpFormat, type DumpHeader, DumpWriter } from '../../dump/dump-file.ts'
import { writeChunks } from '../../dump/dump-streams.ts'
import { loadRecordMap } from '../shared/record-map.ts'
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { inheritedBy } from '../../topic-changes/copy-rules.ts'
import { isMirrorOffset } from '../../mirror/route.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { requireComplete } from '../shared/incomplete.ts'

/** The range to dump from each partition. */
interface Span {
  readonly from: Start
  readonly until: Start
}

/** Counts of the records and bytes written so far. */
interface Tally {
  records: number
  bytes: number
}

/** Writes a dump, and prints a summary. */
export async function dump(names: readonly string[], flags: DumpFlags): Promise<void> {
  if (names.length === 0 && flags.all !== true)
    throw usageFailure('no topics were specified.', 'List them, or use --all.')
  if (names.length > 0 && flags.all === true) throw usageFailure('--all cannot be used together with topic names.')
  if (flags.map !== undefined && flags.format === 'batches')
    throw usageFailure('--map needs --format json.', '"samsa restore --map" can transform a dump in either format.')
  if (flags.to === '-' && flags.json === true) throw usageFailure('--json needs --to FILE.')
  const span = { from: parsePosition('--from', flags.from), until: parsePosition('--until', flags.until) }
  const change = await loadRecordMap(flags.map)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const tally: Tally = { records: 0, bytes: 0 }
    const startedAt = performance.now()
    const topics = flags.all === true ? null : names
    const gap = topics === null ? await topicsGap(cluster, 'userTopics', timeoutMs) : undefined
    const mode = cluster.deps.login === undefined && cluster.deps.connect === connectTcp ? 0o666 : 0o600
    await writeChunks(dumpChunks(cluster, topics, span, flags.format, change, timeoutMs, tally), flags.to, mode)
    const { records } = tally
    const ms = performance.now() - startedAt
    if (flags.json === true) printJson({ file: flags.to, records, bytes: tally.bytes, incomplete: gap?.message })
    else say(`Dumped ${plural(records, 'record')}, ${bytes(tally.bytes)}, in ${duration(ms)}.`)
    // This check comes last, because a partial dump is better than none.
    requireComplete(gap, 'the dump is incomplete')
  })
}

async function* dumpChunks(
  cluster: Cluster,
  names: readonly string[] | null,
  span: Span,
  format: DumpFormat,
  change: RecordChange | undefined,
  timeoutMs: number,
  tally: Tally,
): AsyncGenerator<Buffer> {
  const states = await readTopicStates(cluster, names, timeoutMs)
  const missing = names?.find((name) => !states.has(name))
  if (missing !== undefined) throw noSuchTopic(missing)
  const writer = new DumpWriter()
  // Read the group offsets before the end offsets, so that no group is ahead of the dumped records.
  const groups = await groupsOf(cluster, new Set(states.keys()), timeoutMs)
  const inherited = Object.fromEntries(Array.from(states, ([name, state]) => [name, inheritedBy(state)]))
  const { topics } = topicsFile(states.values())
  const partitions = Array.from(states.values(), ({ name, replicas }) => [name, replicas.length] as const)
  const ranges = await Promise.all(partitions.map(([topic, size]) => rangesOf(cluster, topic, size, span, timeoutMs)))
  const schemas = await schemasOf(cluster, ranges.flat(), timeoutMs)
  writer.line({ dump: { version: 1, format, time: new Date().toISOString() }, topics, inherited, groups, schemas })
  const progress = new Progress()
  const startedAt = performance.now()
  try {
    for await (const records of copyRanges(cluster, ranges.flat(), format, change, writer)) {
      tally.records += records
      progress.show(() => progressText(tally, performance.now() - startedAt))
      for (const chunk of writer.take()) {
        tally.bytes += chunk.length
        yield chunk
      }
    }
  } finally {
    progress.clear()
  }
  yield writer.end(tally.records)
}

/** A dump without its schemas is better than none, so a failure is only a warning. */
async function schemasOf(
  cluster: Cluster,
  ranges: readonly Range[],
  timeoutMs: number,
): Promise<DumpHeader['schemas']> {
  try {
    if (!(await cluster.retry(timeoutMs, () => mayHaveSchemas(cluster)))) return undefined
    const schemas = await (await import('./schemas.ts')).dumpedSchemas(cluster, ranges, timeoutMs)
    return schemas.length === 0 ? undefined : schemas
  } catch (error) {
    say(`samsa: warning: the dump includes no schemas: ${failureOf(error).message}`)
    return undefined
  }
}

/** Returns the stable offsets of all groups. Only a transaction with offsets in these topics can delay it. */
async function groupsOf(
  cluster: Cluster,
  topics: ReadonlySet<string>,
  timeoutMs: number,
): Promise<DumpHeader['groups']> {
  const groups = new Map<string, readonly DumpedOffset[]>()
  for (const { groupId, isShare, offsets, error } of await offsetsByGroup(cluster, topics, timeoutMs)) {
    if (offsets.every(isMirrorOffset) && error === undefined) continue
    if (isShare) {
      say(`samsa: warning: a dump does not include share group "${groupId}".`)
      continue
    }
    try {
      if (error !== undefined) throw error
      const stable = await fetchOffsets(new GroupCoordinator(cluster, groupId), offsets, timeoutMs)
      groups.set(
        groupId,
        stable.map(({ leaderEpoch: _, ...offset }) => offset),
      )
    } catch (cause) {
      const failure = failureOf(cause)
      throw failure.with({ message: `cannot read the offsets of group "${groupId}": ${failure.message}` })
    }
  }
  return Object.fromEntries(groups)
}

async function rangesOf(
  cluster: Cluster,
  topic: string,
  size: number,
  { from, until }: Span,
  timeoutMs: number,
): Promise<readonly Range[]> {
  const partitions = Array.from({ length: size }, (_, partition) => ({ topic, partition }))
  const written = await wholeRanges(cluster, partitions, timeoutMs, 'readUncommitted')
  const whole = await wholeRanges(cluster, partitions, timeoutMs)
  for (const { partition, to } of whole)
    if (to < (written[partition]?.to ?? 0))
      say(
        `samsa: warning: a transaction is open in ${topic}/${partition}, so the dump has no records from offset ${to} on.`,
      )
  checkOffset(from, whole)
  const [ranges, rests] = await Promise.all([
    rangesFrom(cluster, whole, from, timeoutMs),
    rangesFrom(cluster, whole, until, timeoutMs),
  ])
  return ranges.map((range, index) => ({ ...range, to: rests[index]?.from ?? range.to }))
}

/** Appends the records to the writer. Whenever the writer should be drained, yields the number of records added. */
async function* copyRanges(
  cluster: Cluster,
  ranges: readonly Range[],
  format: DumpFormat,
  change: RecordChange | undefined,
  writer: DumpWriter,
): AsyncGenerator<number> {
  let records = 0
  for await (const batch of readBatches(cluster, ranges, false)) {
    if (!batch.skipped)
      records += format === 'batches' ? addBatch(writer, batch) : await addRecords(writer, batch, change)
    if (!writer.isFull) continue
    yield records
    records = 0
  }
  yield records
}

/** A batch is dumped whole, even if some of its records are out of range. */
function addBatch(writer: DumpWriter, { topic, partition, bytes: batch }: FetchedBatch): number {
  writer.line({ topic, partition, offset: baseOffset(batch), records: recordCount(batch), bytes: batch.length })
  writer.batch(batch)
  return recordCount(batch)
}

async function addRecords(writer: DumpWriter, batch: FetchedBatch, change: RecordChange | undefined): Promise<number> {
  const { records } = await decodedBatch(batch)
  const kept = change === undefined ? records : records.flatMap((record) => change(record, batch))
  for (const record of kept) jsonLines(writer.out, batch.topic, batch.partition, record)
  return kept.length
}
