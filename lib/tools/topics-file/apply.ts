/** Applies topics files to a cluster. */
import { describeCluster } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import type { ErrorName } from '../../common/errors.ts'
import { exit, Failure } from '../common/failure.ts'
import { delay } from '../../io/delay.ts'
import { executeSteps, type FailedStep } from './execution.ts'
import { type Plan, planTopics } from './plan.ts'
import type { DeclaredTopic } from './read-files.ts'
import { readTopicStates } from './topic-states.ts'

/** A plan, and a way to plan some of its topics again if they have changed in the meantime. */
export interface RepeatablePlan extends Plan {
  replan(topics: ReadonlySet<string>): Promise<Plan>
}

/** The errors of steps that another process may have executed first. */
const conflicts: ReadonlySet<ErrorName> = new Set([
  'TOPIC_ALREADY_EXISTS',
  'INVALID_PARTITIONS',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

/**
 * How long to keep replanning steps that conflict with a change by another process. The responding broker may not know
 * that change yet.
 */
const conflictMs = 2000

/** Plans the changes that the declared topics require. With `prune`, configs that the files do not set are reset. */
export async function planFor(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  prune: boolean,
  timeoutMs: number,
): Promise<RepeatablePlan> {
  const names = declared.map(({ name }) => name)
  const [existing, { brokers }] = await Promise.all([
    readTopicStates(cluster, names, timeoutMs),
    describeCluster(cluster, timeoutMs),
  ])
  const plan = planTopics(declared, existing, { brokers: brokers.filter(({ fenced }) => !fenced).length, prune })
  const replan = (topics: ReadonlySet<string>): Promise<Plan> =>
    planFor(
      cluster,
      declared.filter(({ name }) => topics.has(name)),
      prune,
      timeoutMs,
    )
  if (declared.every(({ schemas }) => schemas === undefined)) return { ...plan, replan }
  return { ...(await (await import('./schemas.ts')).withSchemaSteps(cluster, declared, plan, timeoutMs)), replan }
}

/** Like `planFor`, but caps each topic's replication factor at the number of brokers. */
export async function planFitting(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  brokers: number,
  timeoutMs: number,
): Promise<RepeatablePlan> {
  const fitting = declared.map((topic) => ((topic.replicas ?? 0) > brokers ? { ...topic, replicas: brokers } : topic))
  return planFor(cluster, fitting, false, timeoutMs)
}

/**
 * Executes a plan, or only validates it. Returns the rejected and failed steps, each with its location in the files.
 */
export async function executePlan(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  plan: RepeatablePlan,
  timeoutMs: number,
  isDryRun: boolean,
): Promise<readonly FailedStep[]> {
  const { clock } = cluster.deps
  let failed = await executeOnce(cluster, plan, timeoutMs, isDryRun)
  const deadline = clock.monotonic() + conflictMs
  while (!isDryRun && failed.some(isConflict) && clock.monotonic() < deadline) {
    await delay(clock, cluster.options.retryBackoffMs)
    const topics = new Set(failed.filter(isConflict).map(({ topic }) => topic))
    const again = await executeOnce(cluster, await plan.replan(topics), timeoutMs, isDryRun)
    failed = [...failed.filter(({ topic }) => !topics.has(topic)), ...again]
  }
  const locations = new Map(declared.map(({ name, where }) => [name, where]))
  return failed.map(({ topic, failure }) => {
    const subject = failure.message.includes(`"${topic}"`) ? '' : `topic "${topic}": `
    return { topic, failure: failure.with({ message: `${locations.get(topic)}: ${subject}${failure.message}` }) }
  })
}

function isConflict({ failure: { cause } }: FailedStep): boolean {
  return cause instanceof ResponseError && conflicts.has(cause.error)
}

async function executeOnce(
  cluster: Cluster,
  { steps, rejections }: Plan,
  timeoutMs: number,
  isDryRun: boolean,
): Promise<readonly FailedStep[]> {
  const failed = [...(await executeSteps(cluster, steps, timeoutMs, isDryRun))]
  const schemaSteps = steps.flatMap((step) =>
    step.kind === 'schema' && !failed.some(({ topic }) => topic === step.topic) ? step : [],
  )
  if (schemaSteps.length > 0 && !isDryRun)
    failed.push(...(await (await import('./schemas.ts')).registerSchemas(cluster, schemaSteps, timeoutMs)))
  const rejected = rejections.map(({ topic, message, advice }) => ({
    topic,
    failure: new Failure(exit.failed, `topic "${topic}" ${message}`, { advice }),
  }))
  return [...rejected, ...failed]
}
