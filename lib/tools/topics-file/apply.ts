/** Applies topics files to a cluster. */
import { describeCluster } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { exit, Failure } from '../common/failure.ts'
import { executeSteps, type FailedStep } from './execution.ts'
import { type Plan, planTopics } from './plan.ts'
import type { DeclaredTopic } from './read-files.ts'
import { readTopicStates } from './topic-states.ts'

/** Plans the changes that the declared topics require. With `prune`, configs that the files do not set are reset. */
export async function planFor(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  prune: boolean,
  timeoutMs: number,
): Promise<Plan> {
  const names = declared.map(({ name }) => name)
  const [existing, { brokers }] = await Promise.all([
    readTopicStates(cluster, names, timeoutMs),
    describeCluster(cluster, timeoutMs),
  ])
  const plan = planTopics(declared, existing, { brokers: brokers.filter(({ fenced }) => !fenced).length, prune })
  if (declared.every(({ schemas }) => schemas === undefined)) return plan
  return (await import('./schemas.ts')).withSchemaSteps(cluster, declared, plan, timeoutMs)
}

/** Like `planFor`, but caps each topic's replication factor at the number of brokers. */
export async function planFitting(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  brokers: number,
  timeoutMs: number,
): Promise<Plan> {
  const fitting = declared.map((topic) => ((topic.replicas ?? 0) > brokers ? { ...topic, replicas: brokers } : topic))
  return planFor(cluster, fitting, false, timeoutMs)
}

/**
 * Executes a plan, or only validates it. Returns the rejected and failed steps, each with its location in the files.
 */
export async function executePlan(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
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
  const locations = new Map(declared.map(({ name, where }) => [name, where]))
  return [...rejected, ...failed].map(({ topic, failure }) => {
    const subject = failure.message.includes(`"${topic}"`) ? '' : `topic "${topic}": `
    return { topic, failure: failure.with({ message: `${locations.get(topic)}: ${subject}${failure.message}` }) }
  })
}
