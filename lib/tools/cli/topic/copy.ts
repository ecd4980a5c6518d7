/** `samsa topic copy`: copies a topic into a new one with another partition count. */
import { throwError } from '../../../client/admin/changes.ts'
import { currentPositions } from '../../../client/admin/offsets-by-group.ts'
import { createTopics } from '../../../client/admin/topics.ts'
import { viewGroups } from '../../../client/admin/views.ts'
import { KafkaError } from '../../../client/errors.ts'
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import { mayHaveSchemas } from '../../../client/schemas/registry-presence.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { count, plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { exit, type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { readBacklog, requireContinuable, runCopy } from '../../topic-copy/copy.ts'
import { groupsOfSource, positionGroups } from '../../topic-copy/groups.ts'
import { ownConfigs } from '../../topic-copy/held-configs.ts'
import { copyGroup, type CopyJob } from '../../topic-copy/job.ts'
import { examineKeys } from '../../topic-copy/key-order.ts'
import type { KeyEvidence, Partitioner } from '../../topic-copy/partitioners.ts'
import { type CopyPlan, planCopy } from '../../topic-copy/plan.ts'
import { offsetsIn } from '../../topic-copy/range-reader.ts'
import { ProgressReport } from '../mirror/progress-report.ts'
import { showPreview } from '../shared/dry-run.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import type { TopicCopyFlags } from './copy-flags.ts'
import { choosePartitioner, partitionerNames } from './copy-partitioner.ts'
import { copyFailures, printCopy } from './copy-report.ts'

/** A job with the state of its output. */
interface Invocation {
  readonly job: CopyJob
  readonly flags: TopicCopyFlags
  readonly progress: ProgressReport
  readonly warnings: readonly string[]
  readonly stop: AbortController
}

/** Copies the topic, or shows what a copy would do. Returns the exit code. */
export async function topicCopy(source: string, target: string, flags: TopicCopyFlags): Promise<number> {
  if (source === target)
    throw usageFailure(
      'the source and the target must be different topics.',
      '"samsa topic alter" adds partitions in place.',
    )
  if (target.startsWith('__') || target === schemasTopic)
    throw usageFailure(`"${target}" is the name of an internal topic.`)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const [progress, stop] = [new ProgressReport(flags), new AbortController()]
    const warnings: string[] = []
    const job: CopyJob = {
      cluster,
      source,
      target,
      partitions: flags.partitions,
      replicationFactor: flags.replicationFactor,
      timeoutMs,
      signal: stop.signal,
      onProgress: (phase, done, total) =>
        progress.show(`${phase}: ${Math.floor((100 * done) / total)}%, ${count(done)} of ${plural(total, 'offset')}`, {
          phase,
          done,
          total,
        }),
      onWarning: (message) => {
        warnings.push(message)
        progress.say(`samsa: warning: ${message}`)
      },
    }
    // This plan does not fence a running copy, so a mistaken command cannot disturb it.
    const plan = await planCopy(job, () =>
      currentPositions(cluster, { groupId: copyGroup(job), isShare: false }, timeoutMs),
    )
    const evidence = await examineKeys(job, plan.whole, plan.remaining)
    const partitioner = await choosePartitioner(job, evidence, flags.partitioner ?? plan.stored?.header.partitioner)
    await validate(job, plan, partitioner, flags)
    const invocation = { job, flags, progress, warnings, stop }
    return flags.dryRun === true
      ? preview(invocation, plan, partitioner)
      : copy(invocation, plan, partitioner, evidence)
  })
}

function wantsGroups({ groups, group }: TopicCopyFlags): boolean {
  return groups === true || group !== undefined
}

/** Rejects what would fail later, before anything is changed. */
async function validate(job: CopyJob, plan: CopyPlan, partitioner: Partitioner, flags: TopicCopyFlags): Promise<void> {
  const { cluster, timeoutMs } = job
  if (flags.group !== undefined) await groupsOfSource(job, flags.group)
  else if (flags.groups === true) {
    const { gap } = await viewGroups(cluster, timeoutMs)
    if (gap !== undefined && gap.kind !== 'unavailable') job.onWarning(gap.message)
  }
  if (flags.dryRun === true || plan.stored?.header.partitioner !== partitioner)
    await requireContinuable(job, plan, partitioner)
  if (plan.hasTarget) return
  try {
    throwError(await createTopics(cluster, [plan.newTopic], timeoutMs, true))
  } catch (error) {
    const failure = failureOf(error, job.target)
    const isReplication = error instanceof KafkaError && error.code === 'INVALID_REPLICATION_FACTOR'
    throw failure.with({
      message: `cannot create topic "${job.target}": ${failure.message}`,
      advice: isReplication
        ? 'Start more nodes, or lower --replication-factor.'
        : failure.exitCode === exit.conflict
          ? undefined
          : failure.advice,
    })
  }
  if (plan.wasTargetDeleted) job.onWarning(`"${job.target}" was deleted since the last copy, so the copy restarts.`)
  if (plan.raisedRetention !== undefined)
    job.onWarning(
      `"${job.target}" gets retention.bytes=${plan.raisedRetention}, because that limit applies to each of its fewer partitions.`,
    )
  const subjects = await subjectsOfSource(job)
  if (subjects.length > 0)
    job.onWarning(
      `the records keep their schema ids, but the schemas of ${enumeration(subjects.map((name) => `"${name}"`))} are not registered for "${job.target}". Use "samsa schema register" if its producers do not register them.`,
    )
}

/** Returns the subjects that are named after the source. A copy needs no registry, so any error means none. */
async function subjectsOfSource({ cluster, source, timeoutMs }: CopyJob): Promise<readonly string[]> {
  try {
    if (!(await mayHaveSchemas(cluster))) return []
    const subjects = await openRegistry(cluster, undefined, Math.min(timeoutMs, 5000)).list<string>(
      '/subjects?deleted=false',
    )
    return subjects.filter((subject) => subject === `${source}-key` || subject === `${source}-value`)
  } catch {
    return []
  }
}

async function preview(
  { job, flags, warnings }: Invocation,
  plan: CopyPlan,
  partitioner: Partitioner,
): Promise<number> {
  const { source, target, partitions } = job
  const { replicationFactor } = plan.newTopic
  const configs = ownConfigs(plan.sourceConfigs)
  const offsets = offsetsIn(plan.remaining)
  const groups = wantsGroups(flags) ? (await groupsOfSource(job, flags.group)).map(({ groupId }) => groupId) : []
  const settings = [plural(partitions, 'partition'), plural(replicationFactor, 'replica')]
  settings.push(...Object.entries(configs).map(([name, value]) => `${name}=${value}`))
  const would = [
    plan.hasTarget ? [] : `create topic "${target}": ${settings.join(', ')}.`,
    offsets === 0
      ? []
      : `copy up to ${plural(offsets, 'record')} from "${source}" to "${target}" with ${partitionerNames[partitioner]}.`,
    plan.stored?.header.isHeld === true ? `verify "${target}", and restore its configs.` : [],
    groups.map((group) => `position group "${group}" in "${target}".`),
  ].flat()
  const create = plan.hasTarget ? null : { replicationFactor, configs }
  const json = {
    source,
    target,
    partitions,
    partitioner,
    create,
    offsets,
    groups: groups.map((group) => ({ group })),
    warnings,
  }
  showPreview({ json, would, notChecked: ['whether you have permission to write'] }, flags)
  return exit.ok
}

async function copy(
  { job, flags, progress, warnings, stop }: Invocation,
  plan: CopyPlan,
  partitioner: Partitioner,
  evidence: KeyEvidence,
): Promise<number> {
  const interrupts = onInterrupt(() => stop.abort(), ['SIGINT', 'SIGTERM'])
  if (flags.json !== true)
    progress.say(
      `${plan.stored === undefined ? 'Copying' : 'Continuing the copy of'} "${job.source}" to "${job.target}" with ${partitionerNames[partitioner]}.`,
    )
  let failures: readonly Failure[]
  try {
    const result = await runCopy(job, partitioner, evidence)
    const { stored } = result
    if (stored.header.abortedRecords > 0)
      job.onWarning(
        `an interrupted run has left ${plural(stored.header.abortedRecords, 'aborted record')} in "${job.target}". Consumers with isolation.level=read_uncommitted, the default in Java, see them as duplicates. To avoid that, use read_committed, or delete the target and copy again.`,
      )
    const groups = wantsGroups(flags)
      ? await positionGroups(job, stored, await groupsOfSource(job, flags.group))
      : undefined
    const report = { job, result, groups, warnings, backlog: await readBacklog(job, stored) }
    progress.clear()
    printCopy(report, flags)
    failures = copyFailures(report)
  } catch (error) {
    const failure = failureOf(error)
    if (failure.exitCode === exit.conflict || failure.resource === job.target) throw failure
    const advice = [failure.advice ?? [], 'The copy is not complete. Run the same command again to continue it.']
    throw failure.with({ advice: advice.flat().join('\n') })
  } finally {
    progress.clear()
    interrupts.removeListeners()
  }
  return reportFailures(failures, flags)
}
