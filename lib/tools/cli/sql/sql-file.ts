/** Loads a file of persistent queries, and creates their output topics. */
import { createTopics } from '../../../client/admin/topics.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { SchemaDecoder } from '../../../client/schemas/schema-decoder.ts'
import { locate, sourcesOf, type Span, SqlError, type Statement } from '../../../sql/syntax.ts'
import { type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { visible } from '../../common/visible-text.ts'
import { inSqlTerms } from '../../sql/continuous/query-steps.ts'
import { type SqlDeps, sqlPrograms } from '../../streams/sql-programs.ts'
import { say } from '../shared/output.ts'
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import { writerOf } from '../../sql/continuous/dataflow.ts'

/** Compiles all statements of a file. With `only`, `prepare` covers only that statement. Throws Failure. */
export async function loadSqlFile(file: string, only: string | undefined) {
  const text = await readText(file)
  const located = (failure: Failure, span: Span): Failure => {
    const { place, excerpt } = locate(text, span)
    return failure.with({
      message: `${file}, ${place}: ${failure.message}`,
      advice: [excerpt, failure.advice ?? []].flat().join('\n'),
    })
  }
  let schemas: ReturnType<SqlDeps['schemas']>
  try {
    const queries = sqlPrograms(text, {
      schemas: () => schemas,
      onWarning: (warning, name) => say(`${name}: Warning: ${visible(warning)}`),
    })
    const statements = queries.map(({ statement }) => statement).filter(({ topic }) => topic === (only ?? topic))
    return {
      graphs: queries.map(({ program }) => program.graph),
      statements: queries.map(({ statement }) => statement),
      reword: inSqlTerms,
      async prepare(cluster: Cluster, registryUrl: string | undefined, timeoutMs: number): Promise<void> {
        const registry = openRegistry(cluster, registryUrl)
        schemas = { registry, decoder: new SchemaDecoder(registry, cluster.deps.clock) }
        const partitions = await outputPartitions(cluster, statements, timeoutMs, located)
        for (const { topic, query } of statements)
          if (query.source.isTable && writerOf(query.source, statements) === undefined)
            await warnUnlessCompacted(cluster, topic, query.source.topic, timeoutMs)
        for (const statement of statements)
          await createOutput(cluster, statement, partitions.get(statement.topic) ?? 1, timeoutMs).catch(
            (error: unknown) => {
              throw located(failureOf(error, statement.topic), statement)
            },
          )
      },
    }
  } catch (error) {
    throw error instanceof SqlError ? located(usageFailure(error.message), error) : error
  }
}

/** Checks that all inputs exist. Each output gets the partition count of its first input. */
async function outputPartitions(
  cluster: Cluster,
  statements: readonly Statement[],
  timeoutMs: number,
  located: (failure: Failure, span: Span) => Failure,
): Promise<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>()
  for (const { topic, query } of statements) {
    for (const source of sourcesOf(query)) {
      if (counts.has(source.topic)) continue
      const { partitions } = await cluster
        .retry(timeoutMs, () => cluster.topic(source.topic))
        .catch((error: unknown) => {
          throw located(failureOf(error, source.topic), source)
        })
      counts.set(source.topic, partitions.length)
    }
    counts.set(topic, counts.get(query.source.topic) ?? 1)
  }
  return counts
}

async function createOutput(
  cluster: Cluster,
  { topic: name, kind }: Statement,
  partitions: number,
  timeoutMs: number,
): Promise<void> {
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata([name]))
  if (topics[0]?.error === 'NONE')
    return kind === 'table' ? warnUnlessCompacted(cluster, name, name, timeoutMs) : undefined
  const configs = kind === 'table' ? { 'cleanup.policy': 'compact' } : {}
  for (const { error } of await createTopics(
    cluster,
    [{ name, partitions, replicationFactor: -1, configs }],
    timeoutMs,
  ))
    if (error !== undefined && error.error !== 'TOPIC_ALREADY_EXISTS') throw error
  await cluster.retryTopic(timeoutMs, () => cluster.topic(name))
  const policy =
    kind === 'table'
      ? 'It is compacted.'
      : "Its retention counts from each record's event time, so raise retention.ms to keep results for old input."
  say(`${name}: Created topic "${name}". ${policy}`)
}

async function warnUnlessCompacted(cluster: Cluster, program: string, name: string, timeoutMs: number): Promise<void> {
  const configs = await describeConfigs(cluster, { type: 'topic', name }, timeoutMs, ['cleanup.policy']).catch(
    (error: unknown) => {
      // Writing to a topic does not require the permission to read its configs.
      if (error instanceof ResponseError) return []
      throw error
    },
  )
  if (configs.some(({ value }) => value === 'delete'))
    say(
      `${program}: Warning: the existing topic "${name}" is not compacted, so its retention also deletes current rows.`,
    )
}
