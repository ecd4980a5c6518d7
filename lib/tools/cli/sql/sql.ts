/** `samsa sql` */
import type { SqlFlags } from './flags.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { parseQuery } from '../../../sql/parser.ts'
import { locate, SqlError } from '../../../sql/syntax.ts'
import { exit, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { QueryRun } from '../../sql/query-run.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { MemoryGuard, tooLarge } from './memory-guard.ts'
import { type Execution, ResultOutput, sayWarning } from './result-output.ts'
import { TopicReader } from './topic-reader.ts'

/** Prints the result of a query. */
export async function sql(given: string, flags: SqlFlags): Promise<number> {
  const text = given === '-' ? await readText('-') : given
  const execute = await prepare(text, flags).catch((error: unknown) => {
    if (!(error instanceof SqlError)) throw error
    const isUnsupported = /(?<!statements are )not supported|no function .* available|^Expected a type/.test(
      error.message,
    )
    const advice = isUnsupported ? '\nFor full SQL over stored records, run the query with --duckdb.' : ''
    throw usageFailure(error.message, locate(text, error).excerpt + advice)
  })
  return withCluster(flags, async (cluster, timeoutMs) => {
    const ended = new AbortController()
    const interrupted = onInterrupt(() => ended.abort())
    const output = new ResultOutput(flags.json === true)
    try {
      await execute(new TopicReader(cluster, flags.registry, timeoutMs, ended), output)
    } catch (error) {
      const isFull = error instanceof RangeError && error.message.includes('maximum size exceeded')
      throw isFull ? tooLarge('16 million distinct keys') : error
    } finally {
      interrupted.removeListeners()
      ended.abort()
    }
    return interrupted.happened() ? exit.interrupted : exit.ok
  })
}

/** Checks a query before the command connects. Throws SqlError or Failure. */
async function prepare(text: string, flags: SqlFlags): Promise<Execution> {
  if (/^\s*show\s+(tables|topics)\s*;?\s*$/i.test(text)) return showTopics
  if (flags.duckdb === true) return (await import('./duckdb-query.ts')).prepareDuckDb(text, flags)
  if (flags.since !== undefined)
    throw usageFailure('--since needs --duckdb.', 'Without it, write "from TOPIC since 1d" in the query.')
  const query = parseQuery(text)
  if (flags.follow === true || query.emit !== undefined) return (await import('./follow.ts')).prepareFollow(query)
  const memory = new MemoryGuard()
  const run = new QueryRun(query, Date.now(), memory.checkSometimes)
  return (reader, output) => readStored(run, memory, reader, output)
}

async function showTopics(reader: TopicReader, output: ResultOutput): Promise<void> {
  const rows = (await reader.topics())
    .filter((topic) => !isHiddenTopic(topic))
    .map(({ name, partitions }) => ({ topic: name, partitions: partitions.length }))
    .sort((a, b) => (a.topic < b.topic ? -1 : 1))
  await output.write(rows)
  await output.end()
}

/** Reads up to the end offsets that the partitions had when the query started. */
async function readStored(
  run: QueryRun,
  memory: MemoryGuard,
  reader: TopicReader,
  output: ResultOutput,
): Promise<void> {
  const { query, joins, firstTimestamp } = run.compiled
  const ranges = await reader.rangesOf(query.source.topic, firstTimestamp)
  for (const join of joins)
    for await (const chunk of reader.stored(await reader.rangesOf(join.source.topic))) {
      memory.check()
      for (const record of chunk.records) run.addJoined(new FetchedRecord(chunk, record), join.side)
    }
  for await (const chunk of reader.stored(ranges)) {
    memory.check()
    for (const record of chunk.records) if (!run.isDone) run.add(new FetchedRecord(chunk, record))
    await output.write(run.take())
    if (run.isDone) break
  }
  if (!reader.ended.signal.aborted) await output.write(run.finish())
  await output.end()
  for (const warning of run.compiled.warnings) sayWarning(warning)
}
