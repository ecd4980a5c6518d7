/** Finds out what remains to be copied, and whether the target belongs to this copy. It changes nothing. */
import { type ConfigEntry, describeConfigs } from '../../client/admin/configs.ts'
import type { CommittedOffset } from '../../client/admin/group-offsets.ts'
import { reassignmentsIfSupported } from '../../client/admin/reassignments.ts'
import type { NewTopic } from '../../client/admin/topics.ts'
import type { TopicInfo } from '../../client/cluster.ts'
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import { KafkaError } from '../../client/errors.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import { exit, Failure, noSuchTopic } from '../common/failure.ts'
import { configValue, heldConfigs, isHeld, ownConfigs } from './held-configs.ts'
import { copyGroup, type CopyJob, findTopics, partitionsOf } from './job.ts'
import { visitRecords } from './range-reader.ts'
import { type StoredCopy, type Trace, traceOf } from './stored-copy.ts'

/** The state of both topics at the start of a run. */
export interface CopyPlan {
  readonly plannedAt: Timestamp
  readonly source: TopicInfo
  /** The configs of the source, with `retention.bytes` as the target needs it. */
  readonly sourceConfigs: readonly ConfigEntry[]
  /** The target's `retention.bytes`, if it is higher than the source's. */
  readonly raisedRetention: string | undefined
  /** The target as the first run creates it. */
  readonly newTopic: NewTopic
  readonly hasTarget: boolean
  /** Whether an earlier copy has written to a target that no longer exists. */
  readonly wasTargetDeleted: boolean
  /** The progress of earlier runs, if they have written to the current target. */
  readonly stored: StoredCopy | undefined
  /** The stable offsets of each source partition, and the part of them that this run copies. */
  readonly whole: readonly Range[]
  readonly remaining: readonly Range[]
}

/** Plans a run. `readOffsets` returns the offsets of the copy's group. Throws Failure and KafkaError. */
export async function planCopy(
  job: CopyJob,
  readOffsets: () => Promise<readonly CommittedOffset[]>,
): Promise<CopyPlan> {
  const { cluster, timeoutMs } = job
  const plannedAt = cluster.deps.clock.now()
  // A copy announces its target before it creates it, so the offsets must be read after the topics.
  const { source, target } = await findTopics(job)
  if (source === undefined) throw noSuchTopic(job.source)
  const described = await describeConfigs(cluster, { type: 'topic', name: job.source }, timeoutMs)
  const raisedRetention = retentionFor(described, source.partitions.length, job.partitions)
  const sourceConfigs = described.map((entry): ConfigEntry =>
    entry.name === 'retention.bytes' && raisedRetention !== undefined
      ? { ...entry, value: raisedRetention, source: 'topic' }
      : entry,
  )
  if (isHeld(sourceConfigs))
    throw new Failure(exit.conflict, `topic "${job.source}" is the target of a copy that has not finished.`, {
      advice: 'Finish that copy first, because the topic does not have its final configs yet.',
    })
  const whole = await wholeRanges(cluster, partitionsOf(job.source, source.partitions.length), timeoutMs)
  const trace = traceOf(job, await readOffsets(), target?.id)
  if (target !== undefined) await requireOwnTarget(job, source, target, trace)
  const stored = trace.kind === 'stored' ? trace.stored : undefined
  const remaining = whole.map((range) => ({
    ...range,
    // A partition that was added since the last run has started at offset 0.
    from: stored === undefined ? range.from : (stored.sources[range.partition]?.next ?? 0),
  }))
  const newTopic = {
    name: job.target,
    partitions: job.partitions,
    replicationFactor: job.replicationFactor ?? (await replicationFactorOf(job, source)),
    configs: { ...ownConfigs(sourceConfigs), ...heldConfigs(sourceConfigs) },
  }
  const [hasTarget, wasTargetDeleted] = [target !== undefined, trace.kind === 'earlierTarget']
  return {
    plannedAt,
    source,
    sourceConfigs,
    raisedRetention,
    newTopic,
    hasTarget,
    wasTargetDeleted,
    stored,
    whole,
    remaining,
  }
}

/** `retention.bytes` limits each partition, so fewer partitions need a higher limit to hold the same records. */
function retentionFor(configs: readonly ConfigEntry[], from: number, to: number): string | undefined {
  const limit = Number(configValue(configs, 'retention.bytes'))
  const raised = Math.ceil((limit * from) / to)
  return limit > 0 && to < from && Number.isSafeInteger(raised) ? String(raised) : undefined
}

/** Returns the lowest replica count, without the replicas that a reassignment is about to remove. */
async function replicationFactorOf({ cluster, timeoutMs }: CopyJob, { name, partitions }: TopicInfo): Promise<number> {
  const moves = await reassignmentsIfSupported(cluster, timeoutMs).catch((error: unknown) => {
    // A copy needs no permission on the cluster.
    if (error instanceof KafkaError && error.code === 'CLUSTER_AUTHORIZATION_FAILED') return []
    throw error
  })
  const counts = partitions.map(({ replicas }) => replicas.length)
  for (const { topic, partition, replicas, removing } of moves)
    if (topic === name) counts[partition] = replicas.length - removing.length
  return counts.reduce((a, b) => Math.min(a, b))
}

/** Creates the failure for a target into which this copy cannot continue. */
export function targetConflict({ target }: CopyJob, message: string): Failure {
  return new Failure(exit.conflict, message, {
    resource: target,
    advice: `Copy to another name, or delete "${target}" if you do not need its records.`,
  })
}

async function requireOwnTarget(job: CopyJob, source: TopicInfo, target: TopicInfo, trace: Trace): Promise<void> {
  const conflict = (problem: string): Failure => targetConflict(job, `topic "${job.target}" ${problem}.`)
  if (trace.kind === 'earlierTarget') throw conflict('was deleted and recreated since the last copy')
  if (!('header' in trace)) {
    if (trace.kind === 'announced' && (await isNewTarget(job, target))) return
    throw conflict(`already exists, and group "${copyGroup(job)}" has no record of a copy into it`)
  }
  if (trace.header.source !== job.source) throw conflict(`is a copy of "${trace.header.source}"`)
  if (trace.header.sourceId !== source.id)
    throw conflict(`is a copy of an earlier topic "${job.source}", which was deleted and recreated`)
  if (trace.kind === 'incomplete') throw conflict(`has lost its progress: group "${copyGroup(job)}" was changed`)
  const { length } = trace.stored.targets
  if (target.partitions.length !== length) throw conflict('has got more partitions since the last copy')
  if (job.partitions !== length) throw conflict(`is a copy with ${plural(length, 'partition')}, not ${job.partitions}`)
}

/** Whether a topic is exactly as a copy creates it. Throws KafkaError. */
export async function isNewTarget(job: CopyJob, target: TopicInfo): Promise<boolean> {
  const { cluster, partitions, timeoutMs } = job
  if (target.partitions.length !== partitions) return false
  if (!isHeld(await describeConfigs(cluster, { type: 'topic', name: job.target }, timeoutMs))) return false
  const ranges = await wholeRanges(cluster, partitionsOf(job.target, partitions), timeoutMs, 'readUncommitted')
  return ranges.every(({ to }) => to === 0)
}

/** The end of the copied records in one partition of the target. */
export interface CopiedEnd {
  /** The offset of the first record of another producer after them, or else the last stable offset. */
  readonly offset: Offset
  readonly hasOtherRecords: boolean
}

/** Looks at the target beyond the last record that the copy has committed. Throws KafkaError and Failure. */
export async function copiedEnds(job: CopyJob, { targets }: StoredCopy): Promise<readonly CopiedEnd[]> {
  const ends: CopiedEnd[] = []
  for (const range of await wholeRanges(job.cluster, partitionsOf(job.target, targets.length), job.timeoutMs)) {
    const from = Math.max(range.from, targets[range.partition]?.end ?? 0)
    const { offset } = await visitRecords(job, { ...range, from }, () => false)
    ends.push({ offset, hasOtherRecords: offset < range.to })
  }
  return ends
}
