/**
 * Detects partitions that were added to input topics during or between runs. A new plan creates tasks for them. Tables
 * cannot continue, because new rows of a key would go to a different partition than its old rows.
 */
import type { Cluster } from '../../../client/cluster.ts'
import { ProgramError } from '../core/failures.ts'
import type { Plan } from '../core/types.ts'
import type { CommittedNotes } from './task-notes.ts'
import { sourceTopics } from '../plan.ts'

/** An input topic has more partitions than the current plan, or has been deleted. */
export class InputChangedError extends Error {}

/** Returns the total number of tasks across all processes. */
export function taskCount({ parts }: Plan): number {
  return parts.reduce((sum, { partitions }) => sum + partitions, 0)
}

/** Throws InputChangedError if an input topic is not the planned one. Also throws ClientError. */
export async function checkInputs(cluster: Cluster, { parts, topicIds }: Plan): Promise<void> {
  const planned = new Map(parts.flatMap(({ inputs, partitions }) => inputs.map(({ topic }) => [topic, partitions])))
  const { topics } = await cluster.metadata([...planned.keys()])
  const sources = sourceTopics(parts.flatMap(({ graph }) => graph))
  for (const { name, id, error, partitions } of topics)
    if (
      sources.includes(name) &&
      (error === 'UNKNOWN_TOPIC_OR_PARTITION' || (error === 'NONE' && id !== (topicIds?.get(name) ?? id)))
    )
      throw new InputChangedError(`Topic "${name}" was deleted. The program restarts when the topic exists again.`)
    else if (partitions.length > (planned.get(name) ?? Infinity))
      throw new InputChangedError(
        `Topic "${name}" now has ${partitions.length} partitions. The program will include them in 10 s.`,
      )
}

/** Throws ProgramError if partitions were added to a table's topic since the last commit. */
export function checkTables({ parts }: Plan, committed: readonly CommittedNotes[]): void {
  const tables = new Map(
    parts.flatMap(({ inputs, partitions }) =>
      inputs.flatMap(({ topic, kind }) => (kind === 'table' ? [[topic, partitions]] : [])),
    ),
  )
  for (const { topic, partitions: before } of committed) {
    const now = tables.get(topic) ?? 0
    if (before > 0 && now > before)
      throw new ProgramError(
        `Table "${topic}" now has ${now} partitions instead of ${before}, so the new and old rows of a key can be in different partitions. Copy the rows to a new topic, partitioned by key, and change the program to read that topic. For a captured table, reset the program, let it catch up, and run "samsa connect snapshot --replace".`,
      )
  }
}
