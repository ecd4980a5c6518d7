/** `samsa sql` */
import type { SqlFlags } from './flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { type Range, rangesFrom, readRanges, type Start, wholeRanges } from '../../../client/consumer/ranges.ts'
import { isWithoutRegistry } from '../../../client/schemas/errors.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { parseTime } from '../../../common/time-text.ts'
import { parseQuery } from '../../../sql/parser.ts'
import { QueryRun } from '../../sql/query-run.ts'
import { type Query, SqlError } from '../../../sql/syntax.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { readText } from '../../common/input.ts'
import { count, plural } from '../../../common/quantities.ts'
import { Progress, say } from '../shared/output.ts'
import { chunkDecoder, withRawFallback } from '../shared/record-decoding.ts'
import { ResultOutput } from './result-output.ts'
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { registryUrl } from '../shared/registry-flags.ts'

/** How late a record may be before its window closes. */
const graceMs = 5000
/** After this long without records, event time advances with the wall clock, so that the last window closes. */
const idleMs = 5000
/** How often a continuous query prints its changes. */
const printMs = 200

/** Prints the result of a query. */
export async function sql(given: string, flags: SqlFlags): Promise<number> {
  const text = given === '-' ? await readText('-') : given
  if (/^\s*show\s+(tables|topics)\s*;?\s*$/i.test(text)) return showTopics(flags)
  const nowMs = Date.now()
  const withSqlErrors = <T>(read: () => T): T => {
    try {
      return read()
    } catch (error) {
      throw error instanceof SqlError ? pointingAt(text, error) : error
    }
  }
  const query = withSqlErrors(() => parseQuery(text))
  const follows = flags.follow === true || query.follows
  const start = withSqlErrors(() => startOf(query, nowMs))
  const run = withSqlErrors(() => new QueryRun(query, follows, nowMs))
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { source, join } = query
    const ended = new AbortController()
    const interrupted = onInterrupt(() => ended.abort())
    const read = chunkReader(cluster, registryUrl(flags), timeoutMs, ended.signal)
    const rangesOf = async (topic: string, from: Start): Promise<readonly Range[]> => {
      try {
        const { partitions } = await cluster.retry(timeoutMs, () => cluster.topic(topic))
        const named = partitions.map(({ partition }) => ({ topic, partition }))
        return await rangesFrom(cluster, await wholeRanges(cluster, named, timeoutMs), from, timeoutMs)
      } catch (error) {
        throw failureOf(error, topic)
      }
    }
    try {
      if (join !== undefined) {
        const ranges = await rangesOf(join.source.topic, { kind: 'beginning' })
        for await (const chunk of read(ranges, false))
          for (const record of chunk.records) run.addJoined(new FetchedRecord(chunk, record))
      }
      const ranges = await rangesOf(source.topic, start)
      const output = new ResultOutput(flags.json === true)
      if (follows) await follow(cluster, ranges, read(ranges, true), run, output, ended)
      else await readAll(ranges, read(ranges, false), run, output, ended.signal)
    } finally {
      interrupted.removeListeners()
      ended.abort()
    }
    if (run.late > 0)
      say(
        `samsa: ${plural(run.late, 'record')} arrived after the window had closed, and ${run.late === 1 ? 'was' : 'were'} ignored.`,
      )
    for (const doubt of run.doubts) say(`samsa: ${doubt}`)
    return interrupted.happened() ? exit.interrupted : exit.ok
  })
}

/** Returns a function that reads ranges, and decodes the records that have a schema to JSON. */
function chunkReader(cluster: Cluster, registryUrl: string | undefined, timeoutMs: number, ended: AbortSignal) {
  const decode = withRawFallback(chunkDecoder(cluster, registryUrl, timeoutMs), isWithoutRegistry)
  return async function* (ranges: readonly Range[], follows: boolean): AsyncGenerator<RecordChunk> {
    for await (const chunk of readRanges(cluster, ranges, follows, ended))
      yield { ...chunk, records: await decode(chunk) }
  }
}

/** Runs `show tables`. */
function showTopics(flags: SqlFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
    const rows = topics
      .filter((topic) => !isHiddenTopic(topic))
      .map(({ name, partitions }) => ({ topic: name, partitions: partitions.length }))
      .sort((a, b) => (a.topic < b.topic ? -1 : 1))
    const output = new ResultOutput(flags.json === true)
    await output.write(rows)
    await output.end()
    return exit.ok
  })
}

function startOf({ since }: Query, nowMs: number): Start {
  if (since === undefined) return { kind: 'beginning' }
  const timestamp = parseTime(since.text, nowMs)
  if (timestamp === undefined)
    throw new SqlError(`"${since.text}" is not a time: write 1d or '2026-12-18 10:00'.`, since)
  return { kind: 'time', timestamp }
}

/** Creates a failure that shows the query with the offending token underlined. */
function pointingAt(text: string, { message, at, end }: SqlError): Failure {
  const lineStart = text.lastIndexOf('\n', at - 1) + 1
  const [line = ''] = text.slice(lineStart).split('\n')
  const mark = ' '.repeat(at - lineStart) + '^'.repeat(Math.max(1, Math.min(end - at, line.length - (at - lineStart))))
  return usageFailure(message, `${line}\n${mark}`)
}

/** Reads up to the end offsets that the partitions had when the query started. */
async function readAll(
  ranges: readonly Range[],
  chunks: AsyncIterable<RecordChunk>,
  run: QueryRun,
  output: ResultOutput,
  ended: AbortSignal,
): Promise<void> {
  const progress = new Progress()
  const total = ranges.reduce((sum, { from, to }) => sum + to - from, 0)
  let read = 0
  for await (const chunk of chunks) {
    for (const record of chunk.records) {
      if (run.isDone) break
      run.add(new FetchedRecord(chunk, record))
    }
    read += chunk.records.length
    await output.write(run.take())
    if (run.isDone) break
    progress.show(() => `Read ${count(read)} of up to ${count(total)} records`)
  }
  progress.clear()
  if (!ended.aborted) await output.write(run.finish())
  await output.end()
}

async function follow(
  cluster: Cluster,
  ranges: readonly Range[],
  chunks: AsyncIterable<RecordChunk>,
  run: QueryRun,
  output: ResultOutput,
  ended: AbortController,
): Promise<void> {
  /** The initial end offsets of partitions that are still catching up. No window closes until all have caught up. */
  const unread = new Map(ranges.filter(({ from, to }) => from < to).map((range) => [partitionKey(range), range.to]))
  let newest = -Infinity
  let lastRecordAt = performance.now()
  const print = async (): Promise<void> => {
    if (!run.hasWindows) return output.write(run.take())
    if (unread.size > 0) return
    const isIdle = performance.now() - lastRecordAt > idleMs
    await output.write(run.close((isIdle ? Date.now() : newest) - graceMs))
  }
  const printing = (async () => {
    while (!ended.signal.aborted) {
      await cluster.delay(printMs)
      await print()
      if (run.isDone) ended.abort()
    }
  })()
  for await (const chunk of chunks) {
    lastRecordAt = performance.now()
    for (const record of chunk.records) {
      newest = Math.max(newest, record.timestamp)
      run.add(new FetchedRecord(chunk, record))
    }
    if (chunk.nextOffset >= (unread.get(partitionKey(chunk)) ?? 0)) unread.delete(partitionKey(chunk))
  }
  ended.abort()
  await printing
  // Print any records that arrived while the last rows were being written.
  await print()
  await output.end()
}
