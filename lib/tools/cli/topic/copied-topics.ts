/** Shows and applies the plan for the topics that a mirror or the restore of a dump writes to. */
import type { Cluster } from '../../../client/cluster.ts'
import { restoringConfig } from '../../../common/backup.ts'
import type { Failure } from '../../common/failure.ts'
import type { CopyPlan } from '../../topic-changes/copy-plan.ts'
import type { Step } from '../../topic-changes/plan.ts'
import { say } from '../shared/output.ts'
import { applyTopics } from './apply.ts'
import { planTable } from './plan-text.ts'
import { ResponseError } from '../../../client/errors.ts'
import { executeSteps } from '../../topic-changes/execution.ts'

/** Prints a plan on stderr, and applies or validates it. Returns the failures. */
export function applyCopyPlan(
  cluster: Cluster,
  plan: CopyPlan,
  timeoutMs: number,
  flags: { readonly dryRun?: true },
): Promise<readonly Failure[]> {
  showCopyPlan(plan)
  return executeCopyPlan(cluster, plan, timeoutMs, flags)
}

export function showCopyPlan({ steps, notes }: CopyPlan): void {
  if (steps.length > 0) say(planTable(steps.map(withoutReservation)))
  for (const note of notes) say(note)
}

/** Applies or validates a plan, and returns the failures. It can be repeated. */
export async function executeCopyPlan(
  cluster: Cluster,
  { declared, steps, brokers }: CopyPlan,
  timeoutMs: number,
  { dryRun }: { readonly dryRun?: true },
): Promise<readonly Failure[]> {
  // A topic is reserved only by its creation. If another process was faster, the topic must stay as it is.
  const reserving = steps.filter((step) => step.kind === 'create' && restoringConfig in step.configs)
  const failures = (await executeSteps(cluster, reserving, timeoutMs, dryRun === true))
    .filter(({ failure: { cause } }) => !(cause instanceof ResponseError && cause.error === 'TOPIC_ALREADY_EXISTS'))
    .map(({ topic, failure }) => failure.with({ message: `cannot prepare topic "${topic}": ${failure.message}` }))
  const others = declared.filter(({ configs }) => !(restoringConfig in configs))
  if (others.length > 0) failures.push(...(await applyTopics(cluster, others, brokers, timeoutMs, { dryRun })))
  return failures
}

function withoutReservation(step: Step): Step {
  if (step.kind !== 'create') return step
  const { [restoringConfig]: _, ...configs } = step.configs
  return { ...step, configs }
}
