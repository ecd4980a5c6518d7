/** Decides what a reset does with the outputs of a SQL file, and applies that decision. */
import { type Range, readRanges } from '../../../client/consumer/ranges.ts'
import { Progress, say } from '../shared/output.ts'
import { isIntermediate, type Source, sourcesOf, type Statement } from '../../../sql/syntax.ts'
import { writerOf } from '../../sql/continuous/dataflow.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { deleteRecords } from '../../../client/admin/topics.ts'
import { ResponseError } from '../../../client/errors.ts'
import { BatchingProducer } from '../../../client/producer/producer.ts'
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { tombstoneHeaders } from '../../sql/continuous/output-records.ts'
import { keyBytes, keyText } from '../../../common/key-text.ts'
import { count } from '../../../common/quantities.ts'

/** The effect of a reset on one statement's output. */
export interface OutputReset {
  readonly topic: string
  /** `empty` deletes the records, and `tombstone` deletes each row in a way that the topic's consumers see. */
  readonly action: 'empty' | 'tombstone' | 'keep'
  /** The inputs whose current records the statement skips, because their writers will derive them again. */
  readonly skips: readonly string[]
}

/** The number of keys that are deduplicated in memory. A key that occurs again later gets a second tombstone. */
const maxPendingKeys = 50_000

/** Returns a statement and all statements downstream of it, or all statements if `only` is undefined. */
export function withDownstream(all: readonly Statement[], only: string | undefined): readonly Statement[] {
  const chosen: Statement[] = []
  for (const statement of all)
    if (
      statement.topic === (only ?? statement.topic) ||
      sourcesOf(statement.query).some((source) => writerOf(source, chosen))
    )
      chosen.push(statement)
  return chosen
}

/** Returns the whole range of each partition, including open transactions. A missing topic has no ranges. */
export async function storedRanges(cluster: Cluster, topic: string, timeoutMs: number): Promise<readonly Range[]> {
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata([topic]))
  if (topics[0]?.error === 'UNKNOWN_TOPIC_OR_PARTITION') return []
  const { partitions } = await cluster.retry(timeoutMs, () => cluster.topic(topic))
  const list = (timestamp: number) =>
    listOffsets(
      cluster,
      partitions.map(({ partition }) => ({ topic, partition, timestamp })),
      timeoutMs,
      'readUncommitted',
    )
  const [starts, ends] = [await list(earliestTimestamp), await list(latestTimestamp)]
  return ends.map(({ partition, offset }, index) => ({
    topic,
    partition,
    from: starts[index]?.offset ?? 0,
    to: offset,
  }))
}

/** Plans the reset of these statements. An output is deleted only if its input is still there to derive it again. */
export async function planOutputs(
  cluster: Cluster,
  statements: readonly Statement[],
  { to, keepOutputs = false }: { readonly to: string; readonly keepOutputs?: boolean },
  timeoutMs: number,
): Promise<readonly OutputReset[]> {
  const plans: OutputReset[] = []
  const isReplayed = async ({ topic, isTable }: Source): Promise<boolean> => {
    if (isTable || to === 'latest') return isTable
    const planned = plans.find((plan) => plan.topic === topic)
    return planned === undefined
      ? (await storedRanges(cluster, topic, timeoutMs)).every(({ from }) => from === 0)
      : planned.action !== 'keep'
  }
  for (const { topic, kind, query } of statements) {
    const sources = sourcesOf(query)
    const isRebuilt = !keepOutputs && !(await Promise.all(sources.map(isReplayed))).includes(false)
    const isRead = isIntermediate(topic, statements)
    const skips = sources.filter((source) =>
      plans.some((plan) => plan.topic === source.topic && (!source.isTable || plan.action !== 'keep')),
    )
    const action = !isRebuilt ? 'keep' : kind === 'table' ? 'tombstone' : isRead ? 'empty' : 'keep'
    plans.push({ topic, action, skips: skips.map((source) => source.topic) })
  }
  return plans
}

/** Deletes the records or the rows of an output. Throws KafkaError. */
export async function resetOutput(cluster: Cluster, { topic, action }: OutputReset, timeoutMs: number): Promise<void> {
  if (action === 'keep') return
  const ranges = await storedRanges(cluster, topic, timeoutMs)
  try {
    if (action === 'tombstone') await deleteRows(cluster, ranges)
    else for (const { partition, to } of ranges) await deleteRecords(cluster, topic, partition, to, timeoutMs)
  } catch (error) {
    // The topic is compacted, or the user may not read or delete its records.
    if (!(error instanceof ResponseError) || !/POLICY_VIOLATION|AUTHORIZATION_FAILED/.test(error.error)) throw error
    say(
      `samsa: topic "${topic}" cannot be emptied (${error.error}). Its old results remain, and the file's statements skip them.`,
    )
  }
}

async function deleteRows(cluster: Cluster, ranges: readonly Range[]): Promise<void> {
  const [producer, progress] = [new BatchingProducer(cluster, {}), new Progress()]
  const pending = new Map<string, FetchedRecord>()
  let deleted = 0
  const flush = async (): Promise<void> => {
    const rows = [...pending.values()]
    pending.clear()
    await Promise.all(
      rows.map((row) => {
        const headers = tombstoneHeaders(row).map(([key, value]) => ({ key, value: value as Buffer }))
        return producer.send(row.topic, {
          key: keyBytes(row.key as string),
          value: null,
          partition: row.partition,
          headers,
        })
      }),
    )
    deleted += rows.length
  }
  try {
    for await (const chunk of readRanges(cluster, ranges, false)) {
      for (const record of chunk.records) {
        if (record.key === null) continue
        const id = `${chunk.partition} ${keyText(record.key)}`
        if (record.value === null) pending.delete(id)
        else pending.set(id, new FetchedRecord(chunk, record))
      }
      if (pending.size >= maxPendingKeys) await flush()
      progress.show(() => `Deleted ${count(deleted)} rows of "${chunk.topic}"`)
    }
    await flush()
  } finally {
    progress.clear()
  }
}
