/** `samsa topic apply`, and the `--topics` option of `samsa up` and `samsa exec`. */
import type { TopicApplyFlags } from './flags.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { executePlan, fittedTo, planFor } from '../../topic-changes/apply.ts'
import type { FailedStep } from '../../topic-changes/execution.ts'
import type { Plan } from '../../topic-changes/plan.ts'
import type { DeclaredTopic } from '../../topic-changes/declared-topic.ts'
import { readTopicsFiles } from '../../topics-file/read-files.ts'
import { exit, type Failure } from '../../common/failure.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say } from '../shared/output.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import type { AccessSources } from '../../topics-file/read-access.ts'
import { warnOfMinIsr } from './warnings.ts'
import { planTable } from './plan-text.ts'
import { viewTopics, type View } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'

const loadAccess = () => import('./access.ts')

const accessSources = (): AccessSources => ({
  readRole: async (words) => (await import('../acl/application-acls.ts')).programAcls(words),
  env: process.env,
})

/** Prints the changes that the files require, and applies them. */
export async function topicApply(files: readonly string[], flags: TopicApplyFlags): Promise<number> {
  const { topics: declared, access: declaredAccess } = await readTopicsFiles(files, accessSources())
  return withCluster(flags, async (cluster, timeoutMs) => {
    const isDryRun = flags.dryRun === true
    const options = { prune: flags.prune, wait: flags.wait }
    const plan = await planFor(cluster, declared, { ...options, warn }, timeoutMs)
    const access =
      declaredAccess && (await (await loadAccess()).planAccessChange(cluster, declaredAccess, flags, timeoutMs))
    const { steps } = plan
    const count = steps.length + (access?.count ?? 0)
    if (flags.json !== true && steps.length > 0) print(planTable(steps))
    if (flags.json !== true && access !== undefined && access.count > 0) print(access.table)
    printWarnings(plan)
    const { visible: undeclared, gap } = await undeclaredTopics(cluster, declared, timeoutMs)
    const isCopying =
      !isDryRun && (plan.awaited.length > 0 || steps.some((step) => step.kind === 'replicas' && step.to > step.from))
    if (isCopying && flags.wait) say('Waiting for the new replicas; "samsa reassign status" shows the progress.')
    const failed = await executePlan(cluster, declared, plan, timeoutMs, isDryRun)
    await warnOfMinIsr(cluster, changedTopics(declared, steps, failed), timeoutMs)
    // The topics come first, so that an application that gains access cannot create one with other settings.
    const failures = [...failuresOf(failed), ...(isDryRun ? [] : ((await access?.execute()) ?? []))]
    const errors = failed.map(({ topic, failure }) => ({ name: topic, message: failure.message }))
    if (flags.json === true)
      printJson({
        dryRun: isDryRun,
        changes: steps,
        errors,
        undeclared,
        outdatedSchemas: plan.outdatedSchemas,
        incomplete: gap?.message,
        ...access?.json,
      })
    else if (count + failures.length === 0)
      say(access === undefined ? 'All topics already match the files.' : 'The cluster already matches the files.')
    else if (isDryRun) say('Nothing was changed, because of --dry-run.')
    else if (failures.length === 0) say(`Done: ${plural(count, 'change')}.`)
    else if (failures.length === failed.length && (access?.count ?? 0) > 0) say('All changes of access were made.')
    if (flags.json !== true && undeclared.length > 0)
      say(`Not in the files, and left unchanged: ${isDryRun ? enumeration(undeclared) : shortList(undeclared)}.`)
    if (isDryRun) noteGap(gap)
    if (isCopying && !flags.wait) say('New replicas are being copied; "samsa reassign status" shows the progress.')
    if (failures.length > 0) return reportFailures(failures, flags)
    return isDryRun && count > 0 ? exit.conflict : exit.ok
  })
}

/**
 * Reads a topics file, and returns a function that applies it once the nodes are ready. That function caps the
 * replication factor at the number of brokers, waits until every partition has a leader, prints any failures, and
 * returns the exit code.
 */
export async function prepareTopics(file: string): Promise<(dir: string, timeout: number) => Promise<number>> {
  const { topics: declared, access } = await readTopicsFiles([file], accessSources())
  return (dir, timeout) => {
    const flags = { dir, timeout, isDirNamed: true, prefersLocal: true }
    return withCluster(flags, async (cluster, timeoutMs) => {
      const { brokers } = await describeCluster(cluster, timeoutMs)
      const tooMany = declared.filter(({ replicas, isAbsent }) => !isAbsent && (replicas ?? 0) > brokers.length)
      if (tooMany.length > 0)
        say(
          `Using only ${plural(brokers.length, 'replica')} for ${shortList(tooMany.map(({ name }) => name))}: the cluster has ${plural(brokers.length, 'broker')}.`,
        )
      const failures = await applyTopics(cluster, declared, brokers.length, timeoutMs, { wait: true })
      if (access === undefined) return reportFailures(failures, flags)
      const { fittedAccess, planAccessChange } = await loadAccess()
      const change = await planAccessChange(cluster, await fittedAccess(cluster, access, timeoutMs), flags, timeoutMs)
      return reportFailures([...failures, ...(await change.execute())], flags)
    })
  }
}

/** Applies or validates the declared topics, capping their replication factor at `brokers`. Returns the failures. */
export async function applyTopics(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  brokers: number,
  timeoutMs: number,
  { dryRun = false, wait }: { readonly dryRun?: boolean | undefined; readonly wait?: true },
): Promise<readonly Failure[]> {
  const fitted = fittedTo(brokers, declared)
  const plan = await planFor(cluster, fitted, { wait, warn }, timeoutMs)
  printWarnings(plan)
  return failuresOf(await executePlan(cluster, fitted, plan, timeoutMs, dryRun))
}

async function undeclaredTopics(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  timeoutMs: number,
): Promise<View<string>> {
  const names = new Set(declared.map(({ name }) => name))
  const { visible, gap } = await viewTopics(cluster, 'userTopics', timeoutMs)
  return {
    visible: visible.flatMap((topic) => (isHiddenTopic(topic) || names.has(topic.name) ? [] : topic.name)).sort(),
    gap,
  }
}

function changedTopics(
  declared: readonly DeclaredTopic[],
  steps: Plan['steps'],
  failed: readonly FailedStep[],
): readonly DeclaredTopic[] {
  const names = new Set(steps.map(({ topic }) => topic))
  for (const { topic } of failed) names.delete(topic)
  return declared.filter(({ name, isAbsent }) => names.has(name) && !isAbsent)
}

function warn(message: string): void {
  say(`Warning: ${message}`)
}

function failuresOf(failed: readonly FailedStep[]): readonly Failure[] {
  return failed.map(({ failure }) => failure)
}

function printWarnings({ steps, movedKeys, outdatedSchemas = [] }: Plan): void {
  outdatedSchemas.forEach(warn)
  for (const step of steps)
    if (step.kind === 'schema') for (const warning of step.warnings) say(`Warning: ${step.file}: ${warning}`)
  if (movedKeys.length > 0)
    say(
      `Warning: adding partitions moves keys to other partitions, and compaction does not remove their old values: ${shortList(movedKeys)}.`,
    )
}

function shortList(names: readonly string[]): string {
  return names.length <= 5 ? enumeration(names) : `${names.slice(0, 4).join(', ')} and ${names.length - 4} others`
}
