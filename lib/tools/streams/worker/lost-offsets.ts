/** Keeps a program whose offsets have expired or were deleted from processing its input a second time. */
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fetchOffsets } from '../../../client/admin/group-offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { readBatches, wholeRanges } from '../../../client/consumer/ranges.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { Millis } from '../../../common/ids.ts'
import { ProgramError } from '../core/failures.ts'
import type { Plan } from '../core/types.ts'
import { flushPath } from '../../../platform/durable-files.ts'
import { versionTopics } from './internal-topics.ts'

const requestMs: Millis = 30_000

/** A program, with its cluster and the folder of its local state. */
interface Deployment {
  readonly plan: Plan
  readonly cluster: Cluster
  readonly folder: string
}

/**
 * Notes that a program without internal topics has committed results. Its output topics do not prove that, because they
 * may have other producers.
 */
export async function noteFirstCommit(deployment: Deployment): Promise<void> {
  if (deployment.plan.topics.length > versionTopics(deployment.plan).length) return
  // All processes of the program share this file, so it is written in place.
  await writeFile(noteFile(deployment), inputIds(deployment))
  await flushPath(noteFile(deployment))
}

/** Checks a program for which no offsets were found. Throws ProgramError if it has run before, and KafkaError. */
export async function requireFirstRun(deployment: Deployment): Promise<void> {
  const { plan, cluster } = deployment
  const evidence = (await storedState(deployment)) ?? (await notedCommit(deployment))
  if (evidence === undefined) return
  // Another process may have made the program's first commit in the meantime.
  const partitions = plan.parts.flatMap(({ inputs, partitions: length }) =>
    inputs.flatMap(({ topic }) => Array.from({ length }, (_, partition) => ({ topic, partition }))),
  )
  if ((await fetchOffsets(new GroupCoordinator(cluster, plan.program), partitions, requestMs)).length > 0) return
  throw new ProgramError(
    `Group "${plan.program}" has no offsets, but ${evidence}. The offsets have expired or were deleted, so records would be processed twice. ` +
      `To continue, set the offsets of all input and repartition topics with "samsa group reset ${plan.program}". To start over, run "samsa stream reset".`,
  )
}

async function storedState({ plan, cluster }: Deployment): Promise<string | undefined> {
  const { topics } = await cluster.retry(requestMs, () => cluster.metadata(plan.topics.map(({ name }) => name)))
  const partitions = topics.flatMap(({ name: topic, partitions: all }) =>
    all.map(({ partition }) => ({ topic, partition })),
  )
  const ranges = await cluster.retryTopic(requestMs, () => wholeRanges(cluster, partitions, requestMs))
  const trimmed = ranges.find(({ from }) => from > 0)
  if (trimmed !== undefined) return `the program has written to topic "${trimmed.topic}"`
  for await (const { topic, skipped } of readBatches(cluster, ranges, false))
    if (!skipped) return `the program has written to topic "${topic}"`
  return undefined
}

async function notedCommit(deployment: Deployment): Promise<string | undefined> {
  const file = noteFile(deployment)
  const isNoted = existsSync(file) && (await readFile(file, 'utf8')) === inputIds(deployment)
  return isNoted ? `${file} shows that the program has written results` : undefined
}

function noteFile({ folder }: Deployment): string {
  return join(folder, 'committed-inputs')
}

/** Topic ids keep the note from applying to another cluster, or to recreated topics. */
function inputIds({ plan, cluster }: Deployment): string {
  return plan.parts.flatMap(({ inputs }) => inputs.map(({ topic }) => cluster.knownTopic(topic)?.id)).join()
}
