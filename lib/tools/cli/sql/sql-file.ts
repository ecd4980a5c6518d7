/** Loads a file of persistent queries, and creates their output topics. */
import { createTopics } from '../../../client/admin/topics.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { openDecoder } from '../../../client/schemas/open-registry.ts'
import type { SchemaDecoder } from '../../../client/schemas/schema-decoder.ts'
import { locate, type Span, SqlError, type Statement } from '../../../sql/syntax.ts'
import { type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { visible } from '../../common/visible-text.ts'
import { inSqlTerms } from '../../sql/continuous/query-steps.ts'
import { sqlPrograms } from '../../streams/sql-programs.ts'
import { say } from '../shared/output.ts'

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
  let decoder: SchemaDecoder | undefined
  try {
    const queries = sqlPrograms(text, {
      decoder: () => decoder,
      onWarning: (warning, name) => say(`${name}: Warning: ${visible(warning)}`),
    })
    const statements = queries.map(({ statement }) => statement).filter(({ topic }) => topic === (only ?? topic))
    return {
      graphs: queries.map(({ program }) => program.graph),
      reword: inSqlTerms,
      async prepare(cluster: Cluster, registryUrl: string | undefined, timeoutMs: number): Promise<void> {
        decoder = openDecoder(cluster, registryUrl)
        const partitions = await outputPartitions(cluster, statements, timeoutMs, located)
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
    for (const source of [query.source, query.join?.source ?? []].flat()) {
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
  if (topics[0]?.error === 'NONE') return kind === 'table' ? warnUnlessCompacted(cluster, name, timeoutMs) : undefined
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

async function warnUnlessCompacted(cluster: Cluster, name: string, timeoutMs: number): Promise<void> {
  const configs = await describeConfigs(cluster, { type: 'topic', name }, timeoutMs, ['cleanup.policy']).catch(
    (error: unknown) => {
      // Writing to a topic does not require the permission to read its configs.
      if (error instanceof ResponseError) return []
      throw error
    },
  )
  if (configs.some(({ value }) => value === 'delete'))
    say(`${name}: Warning: the existing topic "${name}" is not compacted, so its retention also deletes current rows.`)
}
