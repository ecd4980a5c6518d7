/**
 * The ledger: a compacted topic that records which dead letters have been redriven. A committed offset would not be
 * enough, because a filter selects dead letters out of order, and one record can have several dead letters.
 */
import { createHash } from 'node:crypto'
import { createTopics } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { readRanges, wholeRanges } from '../../client/consumer/ranges.ts'
import { ResponseError } from '../../client/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { untilWritable } from '../common/writable-topics.ts'

const prefix = '_redriven.'
const maxTopicLength = 249

/** Returns the name of the ledger of a dead-letter topic. */
export function ledgerTopic(topic: string): string {
  return prefix + (prefix.length + topic.length <= maxTopicLength ? topic : digest([topic]))
}

/** Returns a short key for a list of values. */
export function digest(parts: readonly (string | number | Buffer | null)[]): string {
  const hash = createHash('sha256')
  for (const part of parts) {
    const bytes = part === null || Buffer.isBuffer(part) ? part : Buffer.from(String(part))
    hash.update(`${bytes?.length ?? -1}:`).update(bytes ?? '')
  }
  return hash.digest('base64url').slice(0, 22)
}

/** Creates the ledger unless it exists. Throws KafkaError and Failure. */
export async function createLedger(cluster: Cluster, name: string, timeoutMs: Millis): Promise<void> {
  if (await exists(cluster, name, timeoutMs)) return
  const topic = { name, partitions: 1, replicationFactor: -1, configs: { 'cleanup.policy': 'compact' } }
  const [outcome] = await createTopics(cluster, [topic], timeoutMs)
  if (outcome?.error !== undefined && outcome.error.error !== 'TOPIC_ALREADY_EXISTS') throw outcome.error
  await untilWritable(cluster, new Map([[name, 1]]), timeoutMs)
}

/** Returns the keys and values of all entries. Throws KafkaError. */
export async function readLedger(cluster: Cluster, name: string, timeoutMs: Millis): Promise<Set<string>> {
  const entries = new Set<string>()
  const ranges = await cluster.retryTopic(timeoutMs, () =>
    wholeRanges(cluster, [{ topic: name, partition: 0 }], timeoutMs),
  )
  for await (const { records } of readRanges(cluster, ranges, false))
    for (const { key, value } of records) entries.add(String(key)).add(String(value))
  return entries
}

/** Returns whether a topic exists. Throws KafkaError, for example if the user may not describe the topic. */
export async function exists(cluster: Cluster, name: string, timeoutMs: Millis): Promise<boolean> {
  try {
    await cluster.retry(timeoutMs, () => cluster.topic(name))
    return true
  } catch (error) {
    const code = error instanceof ResponseError ? error.error : undefined
    if (code === 'UNKNOWN_TOPIC_OR_PARTITION' || code === 'INVALID_TOPIC_EXCEPTION') return false
    throw error
  }
}
