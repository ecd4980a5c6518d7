/**
 * One run of a copy: take over, prepare the target, transfer, verify, and restore the configs. Every step can be
 * repeated, so the next run continues after a kill at any point.
 */
import { throwError } from '../../client/admin/changes.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import { fetchOffsets } from '../../client/admin/group-offsets.ts'
import { createTopics } from '../../client/admin/topics.ts'
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import { isTransient, KafkaError } from '../../client/errors.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { duration, plural } from '../../common/quantities.ts'
import { exit, Failure } from '../common/failure.ts'
import { untilWritable } from '../common/writable-topics.ts'
import { configValue, heldConfigs, isHeld, savedConfigs, setConfigs, untilApplied } from './held-configs.ts'
import { copyGroup, type CopyJob, findTopics, partitionsOf } from './job.ts'
import type { KeyEvidence, Partitioner } from './partitioners.ts'
import { copiedEnds, type CopyPlan, isNewTarget, planCopy, targetConflict } from './plan.ts'
import { offsetsIn, visitRecords } from './range-reader.ts'
import { announcement, type StoredCopy } from './stored-copy.ts'
import { CopyTransactions, requireSameTopics } from './target-writer.ts'
import { Transfer } from './transfer.ts'
import { verifyTarget } from './verification.ts'

/** The result of a run. All records in the target are verified. */
export interface CopyResult extends Pick<Transfer, 'records' | 'bytes' | 'deletedOffsets'> {
  readonly stored: StoredCopy
  readonly copyMs: number
  readonly verifyMs: number
}

/** Runs a copy up to the current end of the source. Throws KafkaError and Failure. */
export async function runCopy(job: CopyJob, partitioner: Partitioner, evidence: KeyEvidence): Promise<CopyResult> {
  const { cluster, timeoutMs } = job
  const { clock } = cluster.deps
  const transactions = new CopyTransactions(job)
  let stored: StoredCopy | undefined
  try {
    await transactions.takeOver()
    const plan = await planCopy(job, () => fetchOffsets(new GroupCoordinator(cluster, copyGroup(job)), null, timeoutMs))
    await requireContinuable(job, plan, partitioner)
    stored = plan.stored ?? (await createTarget(job, plan, partitioner, transactions))
    for (const { from } of plan.remaining.slice(stored.sources.length)) stored.sources.push({ first: from, next: from })
    await holdConfigs(job, plan, stored, transactions)
    const startedAt = clock.monotonic()
    const transfer = new Transfer(job, plan, stored, transactions)
    await transfer.run(evidence)
    const copiedAt = clock.monotonic()
    await verifyTarget(job, stored)
    warnAboutLosses(job, plan, stored, transfer)
    fitRetention(job, plan, stored)
    stored.header.completeAt = plan.plannedAt
    await transactions.commit(stored)
    const verifyMs = clock.monotonic() - copiedAt
    await restoreConfigs(job, stored, transactions)
    const { records, bytes, deletedOffsets } = transfer
    return { stored, records, bytes, deletedOffsets, copyMs: copiedAt - startedAt, verifyMs }
  } catch (error) {
    await transactions.abort()
    if (!(error instanceof KafkaError)) throw error
    if (fencingErrors.has(error.code))
      throw new Failure(
        exit.conflict,
        `another copy into "${job.target}" has taken over, or a transaction timed out.`,
        {
          advice: 'If no other copy is running, run the same command again to continue.',
          cause: error,
        },
      )
    // A deleted topic causes many kinds of errors, none of which names the cause.
    const mayBeDeleted = !error.retriable || error.code === 'UNKNOWN_TOPIC_OR_PARTITION'
    if (stored !== undefined && mayBeDeleted) await requireSameTopics(job, stored.header)
    throw error
  }
}

/** The error of a fenced producer depends on its request, and on whether its transaction is already aborted. */
const fencingErrors: ReadonlySet<KafkaError['code']> = new Set([
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_TXN_STATE',
  'TRANSACTION_ABORTABLE',
])

/** Throws Failure if more records would break the order of the keys in the target. Throws KafkaError. */
export async function requireContinuable(job: CopyJob, plan: CopyPlan, partitioner: Partitioner): Promise<void> {
  const { stored, remaining } = plan
  if (stored === undefined) return
  if (stored.header.partitioner !== partitioner)
    throw targetConflict(job, `topic "${job.target}" is a copy with the partitioner ${stored.header.partitioner}.`)
  const truncated = remaining.find(({ from, to }) => from > to)
  if (truncated !== undefined)
    throw targetConflict(job, `${job.source}/${truncated.partition} has lost records that were already copied.`)
  const ends = await copiedEnds(job, stored)
  const partition = ends.findIndex(({ hasOtherRecords }) => hasOtherRecords)
  if (partition >= 0 && (await hasRecords(job, remaining)))
    throw targetConflict(
      job,
      `another producer has written to ${job.target}/${partition} at offset ${ends[partition]?.offset}, so the remaining records of "${job.source}" could overwrite newer ones.`,
    )
}

async function hasRecords(job: CopyJob, ranges: readonly Range[]): Promise<boolean> {
  for (const range of ranges) if ((await visitRecords(job, range, () => false)).offset < range.to) return true
  return false
}

async function createTarget(
  job: CopyJob,
  plan: CopyPlan,
  partitioner: Partitioner,
  transactions: CopyTransactions,
): Promise<StoredCopy> {
  const { cluster, timeoutMs } = job
  if (!plan.hasTarget) {
    // Without the announcement, the next run could not tell this topic from an unrelated one.
    await transactions.commitOffsets([announcement(job)])
    const outcomes = await createTopics(cluster, [plan.newTopic], timeoutMs)
    // A run that this one has fenced may still have created the topic.
    throwError(outcomes.filter(({ error }) => error?.error !== 'TOPIC_ALREADY_EXISTS'))
  }
  await untilWritable(cluster, new Map([[job.target, 1]]), timeoutMs)
  const target = await cluster.topic(job.target)
  if (!(await cluster.retry(timeoutMs, () => isNewTarget(job, target), isTransient)))
    throw targetConflict(job, `another client has created topic "${job.target}", or has written to it.`)
  const header = {
    source: job.source,
    sourceId: plan.source.id,
    targetId: target.id,
    partitioner,
    savedConfigs: savedConfigs(plan.sourceConfigs),
    isHeld: true,
    completeAt: plan.plannedAt,
    verifiedRecords: 0,
    abortedRecords: 0,
  }
  const targets = partitionsOf(job.target, job.partitions).map(() => ({
    end: 0,
    verifiedEnd: 0,
    bytes: 0,
    records: 0,
    digest: 0,
  }))
  return { header, sources: [], targets }
}

/** Saves the target's configs before it holds them. A run that has nothing to do leaves them as they are. */
async function holdConfigs(
  job: CopyJob,
  plan: CopyPlan,
  stored: StoredCopy,
  transactions: CopyTransactions,
): Promise<void> {
  const { header } = stored
  if (plan.stored === undefined) {
    await untilApplied(job, 'held')
    return transactions.commit(stored)
  }
  const configs = await describeConfigs(job.cluster, { type: 'topic', name: job.target }, job.timeoutMs)
  const wasHeld = header.isHeld || isHeld(configs)
  if (!wasHeld && !(await hasRecords(job, plan.remaining))) return
  header.savedConfigs = savedConfigs(configs, wasHeld ? header.savedConfigs : {})
  header.isHeld = true
  await transactions.commit(stored)
  await setConfigs(job, heldConfigs(configs))
  await untilApplied(job, 'held')
}

/** Increases the `retention.bytes` that will be restored, if it would delete copied records of any partition. */
function fitRetention(job: CopyJob, plan: CopyPlan, { header, targets }: StoredCopy): void {
  const name = 'retention.bytes'
  const limit = Number(header.savedConfigs[name] ?? configValue(plan.sourceConfigs, name))
  const largest = targets.reduce((most, { bytes }) => Math.max(most, bytes), 0)
  if (!header.isHeld || !(limit >= 0 && largest > limit)) return
  header.savedConfigs = { ...header.savedConfigs, [name]: String(largest) }
  job.onWarning(`"${job.target}" gets ${name}=${largest}, because a lower limit would delete copied records.`)
}

async function restoreConfigs(job: CopyJob, stored: StoredCopy, transactions: CopyTransactions): Promise<void> {
  if (!stored.header.isHeld) return
  await setConfigs(job, stored.header.savedConfigs)
  await untilApplied(job, 'restored')
  stored.header.isHeld = false
  await transactions.commit(stored)
}

/** Warns about records that the source has removed before the copy reached them. */
function warnAboutLosses(job: CopyJob, plan: CopyPlan, { header }: StoredCopy, { deletedOffsets }: Transfer): void {
  if (deletedOffsets > 0)
    job.onWarning(`"${job.source}" has deleted ${plural(deletedOffsets, 'offset')} before they could be copied.`)
  const isCompacted = configValue(plan.sourceConfigs, 'cleanup.policy')?.includes('compact') === true
  const tombstoneMs = Number(configValue(plan.sourceConfigs, 'delete.retention.ms'))
  const elapsedMs = job.cluster.deps.clock.now() - header.completeAt
  if (isCompacted && elapsedMs > tombstoneMs && offsetsIn(plan.remaining) > 0)
    job.onWarning(
      `the copy has taken ${duration(elapsedMs)} to catch up, which exceeds delete.retention.ms of "${job.source}". If compaction has removed a tombstone in that time, its key still exists in "${job.target}".`,
    )
}

/** The part of the source that is not copied yet. */
export interface Backlog {
  /** The number of committed records that the next run will copy. */
  readonly records: number
  /** The partitions in which a transaction is open, each with the offsets that it holds back. */
  readonly blocked: readonly Range[]
}

/** Counts the records that have arrived since the run began. Throws KafkaError and Failure. */
export async function readBacklog(job: CopyJob, { header, sources }: StoredCopy): Promise<Backlog> {
  const { cluster, timeoutMs } = job
  const partitions = partitionsOf(job.source, (await findTopics(job)).source?.partitions.length ?? 0)
  // In this order, a record without a transaction that arrives in between does not look blocked.
  const written = await wholeRanges(cluster, partitions, timeoutMs, 'readUncommitted')
  const stable = await wholeRanges(cluster, partitions, timeoutMs)
  let records = 0
  for (const range of stable)
    await visitRecords(job, { ...range, from: sources[range.partition]?.next ?? 0 }, () => ++records > 0)
  await requireSameTopics(job, header)
  const unstable = stable.map((range) => ({ ...range, from: range.to, to: written[range.partition]?.to ?? 0 }))
  return { records, blocked: unstable.filter(({ from, to }) => from < to) }
}
