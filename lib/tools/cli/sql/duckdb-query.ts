/** `samsa sql --duckdb` */
import type { DuckDBConnection } from '@duckdb/node-api'
import type { SqlFlags } from './flags.ts'
import { parseTime } from '../../../common/time-text.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { visible } from '../../common/visible-text.ts'
import { latestSchema, rejectBuiltInDialect, withTopicNames } from '../../sql/duckdb/query-text.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { Progress } from '../shared/output.ts'
import { fromDuckDb, loadDuckDb, memoryVariable, withDatabase } from './duckdb-database.ts'
import { TableLoader, type TopicUse } from './duckdb-table.ts'
import { type Execution, sayWarning } from './result-output.ts'
import type { TopicReader } from './topic-reader.ts'

/** Checks a query and loads DuckDB. Throws SqlError or Failure. */
export function prepareDuckDb(given: string, { follow, since }: SqlFlags): Execution {
  if (follow === true) throw usageFailure('--duckdb queries stored records, so it cannot be combined with --follow.')
  const sinceMs = since === undefined ? -Infinity : parseTime(since, Date.now())
  if (sinceMs === undefined) throw usageFailure(`--since "${since}" is not a time: write 1d or "2026-12-18 10:00".`)
  rejectBuiltInDialect(given)
  const library = loadDuckDb()
  return async (reader, output) => {
    const { signal } = reader.ended
    const topics = (await reader.topics()).map(({ name }) => name)
    const text = withTopicNames(given, topics)
    const progress = new Progress()
    // Records that have spilled to disk must be deleted before the process exits.
    const terminated = onInterrupt(() => reader.ended.abort(), ['SIGTERM'])
    try {
      await withDatabase(library, signal, async (connection) => {
        const loaders = await loadTopics(connection, reader, text, await topicsIn(connection, text, topics), sinceMs)
        signal.throwIfAborted()
        progress.show(() => 'Running the query')
        let hasPrinted = false
        const run = async (): Promise<void> => {
          const result = await connection.stream(text).finally(() => progress.clear())
          const names = result.deduplicatedColumnNames()
          for await (const rows of result.yieldRows()) {
            signal.throwIfAborted()
            hasPrinted = true
            await output.write(
              rows.map((row) =>
                Object.fromEntries(names.map((name, index) => [name, fromDuckDb(library, row[index] ?? null)])),
              ),
            )
          }
        }
        // Captured times are numbers for a query that is valid with numbers, and times for any other query.
        await run().catch(async (error: unknown) => {
          const conversions = loaders.flatMap(({ timeConversion }) => timeConversion ?? [])
          if (hasPrinted || conversions.length === 0 || !/(Binder|Conversion) Error/.test(String(error))) throw error
          await connection.run(conversions.join(';'))
          await run()
        })
        await output.end()
      })
    } catch (error) {
      if (!signal.aborted) throw queryFailure(error)
    } finally {
      terminated.removeListeners()
      if (terminated.happened()) process.kill(process.pid, 'SIGTERM')
    }
  }
}

async function loadTopics(
  connection: DuckDBConnection,
  reader: TopicReader,
  text: string,
  uses: readonly TopicUse[],
  sinceMs: number,
): Promise<readonly TableLoader[]> {
  const loaders: TableLoader[] = []
  const startOf = ({ isTable }: TopicUse): number => (isTable ? -Infinity : sinceMs)
  const ranges = await Promise.all(uses.map((use) => reader.rangesOf(use.topic, startOf(use))))
  for (const [index, use] of uses.entries()) {
    const loader = new TableLoader(use, text)
    loaders.push(loader)
    const warnings = await loader.load(connection, reader.stored(ranges[index] ?? []), startOf(use))
    reader.ended.signal.throwIfAborted()
    for (const warning of warnings) sayWarning(warning)
  }
  return loaders
}

/** The parts of DuckDB's syntax tree that name tables. */
interface TreeNode {
  readonly type?: unknown
  readonly schema_name?: string
  readonly table_name?: string
  readonly cte_map?: { readonly map: readonly { readonly key: string }[] }
  readonly error_type?: string
  readonly error_message?: string
  readonly statements?: readonly unknown[]
}

/** Returns the topics that a query reads. Throws Failure unless the text is a single `select`. */
async function topicsIn(
  connection: DuckDBConnection,
  text: string,
  topics: readonly string[],
): Promise<readonly TopicUse[]> {
  const serialized = await connection.runAndReadAll('select json_serialize_sql($1::varchar)', [text])
  const uses = new Map<string, TopicUse>()
  const defined = new Set<string>()
  const tree = JSON.parse(String(serialized.value(0, 0)), (_, node: TreeNode | null) => {
    for (const { key } of node?.cte_map?.map ?? []) defined.add(key.toLowerCase())
    if (node?.type !== 'BASE_TABLE') return node
    const { schema_name: schema = '', table_name: table = '' } = node
    const isTable = schema === latestSchema
    const name = isTable || schema === '' ? table : `${schema}.${table}`
    const topic = topics.includes(name)
      ? name
      : (topics.find((other) => other.toLowerCase() === name.toLowerCase()) ?? name)
    uses.set(`${isTable} ${topic}`, { topic, isTable })
    return node
  }) as TreeNode
  if (tree.error_type === 'parser') throw usageFailure(`DuckDB cannot parse the query: ${tree.error_message}`)
  if (tree.statements?.length !== 1) throw usageFailure('--duckdb runs exactly one "select" statement.')
  return [...uses.values()].filter(({ topic }) => topics.includes(topic) || !defined.has(topic.toLowerCase()))
}

function queryFailure(error: unknown): unknown {
  if (!(error instanceof Error) || error instanceof Failure) return error
  const [message = '', ...details] = error.message
    .split('\n')
    .filter(Boolean)
    .map((line) => visible(line))
  if (/Out of Memory Error|failed to (pin|allocate)|could not allocate/.test(message))
    return new Failure(exit.failed, `DuckDB: ${message}`, {
      advice: `Read fewer records with --since, or raise the limit, as in ${memoryVariable}=4GB.`,
    })
  if (!/^[\w ]+ Error: /.test(message)) return error
  const code = /^(Binder|Catalog|Parser|Permission)/.test(message) ? exit.usage : exit.failed
  return new Failure(code, `DuckDB: ${message}`, { advice: details.join('\n') || undefined })
}
