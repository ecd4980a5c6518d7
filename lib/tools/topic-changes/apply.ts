/** Brings topics to their declared state. It plans and executes repeatedly, until a new plan finds nothing to do. */
import type { Reassignment } from '../../client/admin/reassignments.ts'
import { describeCluster } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { isTransient, ResponseError } from '../../client/errors.ts'
import { sizesOnBrokers } from '../../client/reassign/assignments.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import { backoffMs } from '../../common/backoff.ts'
import type { ErrorName } from '../../common/errors.ts'
import { exit, Failure, failureOf } from '../common/failure.ts'
import { awaitAgreement } from '../../client/admin/broker-agreement.ts'
import { isSameValue } from './config-values.ts'
import { awaitCurrentMetadata } from './current-metadata.ts'
import { executeSteps, type FailedStep } from './execution.ts'
import { type Plan, planTopics, type Step } from './plan.ts'
import type { DeclaredTopic } from './declared-topic.ts'
import { readTopicStates } from './topic-states.ts'

/** The choices that apply to a whole run. */
export interface ApplyOptions {
  /** Whether to reset the configs that the files do not set. */
  readonly prune?: boolean | undefined
  /** Whether to wait for the reassignments that change a replication factor. */
  readonly wait?: boolean | undefined
  /** Receives a message if the wait for the brokers to agree expires. */
  readonly warn?: (message: string) => void
}

/** A plan, with the options from which it can be made again. */
export interface RepeatablePlan extends Plan {
  readonly options: ApplyOptions
  /** The reassignments to wait for. */
  readonly awaited: readonly Reassignment[]
  /** The address of the broker that described the cluster. */
  readonly source: string
}

/** The errors of steps that conflict with a change by another process, apart from those that are retriable anyway. */
const conflicts: ReadonlySet<ErrorName> = new Set([
  'TOPIC_ALREADY_EXISTS',
  'INVALID_PARTITIONS',
  'REASSIGNMENT_IN_PROGRESS',
])

function isTemporary(error: unknown): boolean {
  const cause = error instanceof Failure ? error.cause : error
  return isTransient(cause) || (cause instanceof ResponseError && conflicts.has(cause.error))
}

/** Plans the changes that the declared topics require. */
export function planFor(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  options: ApplyOptions,
  timeoutMs: number,
): Promise<RepeatablePlan> {
  const names = declared.map(({ name }) => name)
  const attempt = async (): Promise<RepeatablePlan> => {
    await awaitCurrentMetadata(cluster, timeoutMs)
    const [existing, { brokers, answeredBy: source }] = await Promise.all([
      readTopicStates(cluster, names, timeoutMs),
      describeCluster(cluster, timeoutMs),
    ])
    const live = brokers.filter(({ fenced }) => !fenced).length
    const plan = planTopics(declared, existing, { brokers: live, prune: options.prune === true })
    const awaited = declared
      .filter(({ replicas, isAbsent }) => options.wait === true && replicas !== undefined && !isAbsent)
      .flatMap(({ name }) => existing.get(name)?.resizing ?? [])
    if (declared.every(({ schemas }) => schemas === undefined)) return { ...plan, options, awaited, source }
    const { withSchemaSteps } = await import('./schemas.ts')
    return { ...(await withSchemaSteps(cluster, declared, plan, timeoutMs)), options, awaited, source }
  }
  return cluster.retry(timeoutMs, attempt, isTemporary)
}

/** Caps each topic's replication factor at the number of brokers. */
export function fittedTo(brokers: number, declared: readonly DeclaredTopic[]): readonly DeclaredTopic[] {
  return declared.map((topic) => ((topic.replicas ?? 0) > brokers ? { ...topic, replicas: brokers } : topic))
}

/**
 * Executes a plan, or only validates it. Returns a failure, with its location in the files, for each topic that does
 * not reach its declared state. The timeout is measured from the last progress.
 */
export async function executePlan(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  plan: RepeatablePlan,
  timeoutMs: number,
  isDryRun: boolean,
): Promise<readonly FailedStep[]> {
  const failed = isDryRun
    ? [...rejectionsOf(plan), ...(await executeSteps(cluster, plan.steps, timeoutMs, true))]
    : await converge(cluster, declared, plan, timeoutMs)
  const locations = new Map(declared.map(({ name, where }) => [name, where === undefined ? '' : `${where}: `]))
  return failed.map(({ topic, failure }) => {
    const subject = failure.message.includes(`"${topic}"`) ? '' : `topic "${topic}": `
    return {
      topic,
      failure: failure.with({ resource: topic, message: `${locations.get(topic) ?? ''}${subject}${failure.message}` }),
    }
  })
}

/** Executes and plans again until the cluster reports the declared state. Returns the topics that do not reach it. */
async function converge(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  first: RepeatablePlan,
  timeoutMs: number,
): Promise<readonly FailedStep[]> {
  const { clock } = cluster.deps
  const acknowledged = new Set<string>()
  let [plan, permanent] = [first, rejectionsOf(first)]
  let best = { steps: first.steps.length, moves: first.awaited.length, bytes: 0, at: clock.monotonic() }
  for (let round = 0; plan.steps.length + plan.awaited.length > 0; round++) {
    if (round > 0) await cluster.delay(backoffMs(round, 20, 1000))
    const failed = await executeOnce(cluster, plan, timeoutMs)
    const failures = new Map(failed.map(({ topic, failure }) => [topic, failure]))
    for (const step of plan.steps) if (!failures.has(step.topic)) acknowledged.add(configKey(step))
    permanent = [...permanent, ...failed.filter(({ failure }) => !isTemporary(failure))]
    const abandoned = new Set(permanent.map(({ topic }) => topic))
    const open = declared.filter(({ name }) => !abandoned.has(name))
    const next = await planFor(cluster, open, first.options, timeoutMs)
    plan = { ...next, steps: next.steps.filter((step) => !(mayBeHidden(step) && acknowledged.has(configKey(step)))) }
    permanent = [...permanent, ...rejectionsOf(plan)]
    const bytes = await copiedBytes(cluster, plan.awaited, timeoutMs)
    const now = { steps: plan.steps.length, moves: plan.awaited.length, bytes, at: clock.monotonic() }
    if ((best.steps - now.steps || best.moves - now.moves || now.bytes - best.bytes) > 0) best = now
    else if (now.at - best.at >= timeoutMs) return [...permanent, ...unfinished(plan, failures)]
  }
  const names = declared.map(({ name }) => name)
  // A broker confirms a change only once the others have it, but this run may have found a change that is unconfirmed.
  if (!(await awaitAgreement(cluster, names, plan.source, timeoutMs)))
    first.options.warn?.('Some brokers have not confirmed the topics in time, and may not enforce the changes yet.')
  return permanent
}

const configKey = (step: Step): string => (step.kind === 'config' ? `${step.topic} ${step.name}` : '')

/** Whether a step may be done although it is planned. Some clusters report a value as inherited, or not at all. */
function mayBeHidden(step: Step): boolean {
  return step.kind === 'config' && step.to !== null && (step.from === null || isSameValue(step.from, step.to))
}

async function executeOnce(
  cluster: Cluster,
  { steps }: RepeatablePlan,
  timeoutMs: number,
): Promise<readonly FailedStep[]> {
  const failed = await executeSteps(cluster, steps, timeoutMs, false).catch((error: unknown) => {
    if (!isTemporary(error)) throw error
    // The next plan shows which of the steps have taken effect.
    const failure = failureOf(error)
    return steps.map(({ topic }) => ({ topic, failure }))
  })
  const skipped = new Set(failed.map(({ topic }) => topic))
  const schemaSteps = steps.flatMap((step) => (step.kind === 'schema' && !skipped.has(step.topic) ? step : []))
  if (schemaSteps.length === 0) return failed
  const { registerSchemas } = await import('./schemas.ts')
  return [...failed, ...(await registerSchemas(cluster, schemaSteps, timeoutMs))]
}

/** Returns the total size of the replicas that reassignments are adding. */
async function copiedBytes(cluster: Cluster, moves: readonly Reassignment[], timeoutMs: number): Promise<number> {
  if (moves.length === 0) return 0
  const adding = new Map(moves.map((move) => [partitionKey(move), move.adding]))
  return (await sizesOnBrokers(cluster, moves, timeoutMs))
    .filter((size) => adding.get(partitionKey(size))?.includes(size.nodeId))
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}

function rejectionsOf({ rejections }: Plan): readonly FailedStep[] {
  return rejections.map(({ topic, message, advice }) => ({
    topic,
    failure: new Failure(exit.failed, `topic "${topic}" ${message}`, { advice }),
  }))
}

/** Explains each topic that is left at the timeout, with its last failure if it has one. */
function unfinished({ steps, awaited }: RepeatablePlan, failures: ReadonlyMap<string, Failure>): readonly FailedStep[] {
  const stuck = new Failure(exit.unreachable, 'the change of its replicas is not making progress.', {
    advice: 'The reassignment continues. "samsa reassign status" shows what it is waiting for.',
  })
  const undone = new Failure(
    exit.unreachable,
    'the cluster accepted the changes, but does not report the declared state.',
    {
      advice: 'Another program may be changing the topic. --dry-run shows the remaining differences.',
    },
  )
  const reasons = new Map([
    ...awaited.map(({ topic }) => [topic, stuck] as const),
    ...steps.map(({ topic }) => [topic, failures.get(topic) ?? undone] as const),
  ])
  return Array.from(reasons, ([topic, failure]) => ({ topic, failure }))
}
