/**
 * Searches for a seed that detects a planted bug. Many changes to Samsa change the history of every seed, so the seed
 * that detected a bug last time is only the first candidate.
 */
import { seeded } from '../support/seed.ts'
import { withCorruption } from './corruption/fault.ts'
import { drawPlan, type JobName, type Plan } from './plan.ts'
import type { FaultKind } from './planned-fault.ts'
import { withRareHistories } from './rare-plan.ts'
import type { Simulate } from './run.ts'
import { range } from '../support/range.ts'

/** A precondition for triggering a bug. The search skips seeds whose plan does not meet it. */
type Need = (plan: Plan) => boolean

const job =
  (name: JobName): Need =>
  ({ jobs }) =>
    jobs.includes(name)
const config =
  (name: string): Need =>
  ({ configs }) =>
    name in configs
const faults =
  (count: number, ...kinds: readonly FaultKind[]): Need =>
  (plan) =>
    plan.faults.filter(({ kind }) => kinds.includes(kind)).length >= count
const chain: Need = ({ workload }) => workload === 'transactions'
const transactions: Need = (plan) => chain(plan) || job('ledger')(plan)
const replicated: Need = ({ shape }) => shape !== 'one node'
const flushing: Need = ({ flushes }) => flushes
const notFlushing: Need = ({ flushes }) => !flushes
const smallFiles: Need = ({ journalBytes }) => journalBytes < 1 << 20
const smallCache: Need = ({ tailCacheBytes }) => tailCacheBytes < 1 << 20
const smallSockets: Need = ({ socketBytes }) => socketBytes < 1024
const snapshots = config('metadata.log.max.record.bytes.between.snapshots')
const powerLoss = faults(1, 'power', 'interrupted-start', 'busy-crash')
const lossAtExpansion: Need = (plan) =>
  plan.faults.some(({ step, kind }) => step === 'controller ISR expansion' && /power|(replaced|wiped)-disk/.test(kind))
const cutOffLeader = faults(1, 'deposed-leader')

/** Preconditions by bug name. A bug that is not listed can occur in any history. */
const needs: Readonly<Record<string, readonly Need[]>> = {
  'abandoned-change-runs': [job('administration'), faults(1, 'pause')],
  'aborted-not-listed': [transactions],
  'aborted-offsets-count': [chain],
  'attempt-outlives-retry': [job('administration'), faults(1, 'clients-cut', 'cut-link')],
  'commit-keeps-old-time': [job('expiring offsets')],
  'compaction-past-open-transactions': [job('ledger')],
  'cut-before-markers': [job('backup cuts')],
  'damaged-left-out': [smallCache, faults(1, 'rotting-disk', 'corrupt-replicas')],
  'doubtful-broker-serves': [replicated, faults(1, 'pause', 'deposed-leader')],
  'duplicate-acknowledged-at-once': [replicated],
  'expansion-retried-for-new-process': [lossAtExpansion],
  'failed-flush-trusted': [faults(1, 'failing-disk')],
  'flush-mark-taken-late': [flushing],
  'gaps-taken': [job('sequences')],
  'group-not-loaded': [job('offset')],
  'half-committed': [transactions],
  'log-start-not-stored': [job('trimmed log')],
  'loss-not-told': [notFlushing, replicated, powerLoss],
  'lost-leader-acknowledges': [replicated],
  'lost-partition-committed': [job('exactly once')],
  'marker-not-replicated': [transactions],
  'markers-before-decision': [transactions, replicated],
  'new-replica-in-sync': [faults(1, 'reassignment')],
  'newest-value-removed': [job('keys')],
  'no-truncation': [cutOffLeader],
  'open-transactions-shown': [transactions],
  'permission-outlives-acl': [job('permissions')],
  'poll-joins-request-in-flight': [job('stable offsets'), replicated],
  'producers-not-rebuilt': [cutOffLeader],
  'push-acknowledged-in-earlier-epoch': [replicated],
  'read-buffer-reused-early': [smallCache, smallSockets],
  'read-outlives-listing': [replicated, smallCache],
  'reboot-not-noticed': [notFlushing, replicated, powerLoss],
  'reopened-transaction-is-newest': [job('failed markers')],
  'revoked-password-relayed': [job('administration'), faults(1, 'cut-link')],
  'share-state-confirmed-early': [job('share group')],
  'snapshot-without-configs': [snapshots],
  'successor-with-same-epoch': [chain],
  'tail-cache-leak': [smallCache],
  'truncation-hidden-from-consumer': [job('unclean elections')],
  'unread-committed': [job('group')],
  'used-file-deleted': [smallFiles],
}

/** The bugs that only the restore scenario can detect. */
export const restoreBugs: readonly string[] = ['leader-epochs-compared-by-number', 'raft-epochs-compared-by-number']

/** The long tier runs the seeds from 1 to this number. */
export const ordinarySeeds = 150

/** Returns the plan of a seed outside the scenarios. */
export const ordinaryPlan = (seed: number): Plan =>
  withCorruption(withRareHistories(drawPlan(seeded(seed)), seed), seed)

/** A seed that detects a bug, and the failure that it reports. */
export interface Sighting {
  readonly seed: number
  readonly failure: string
}

/** Runs `firstSeed` and then the seeds up to `lastSeed` that meet the bug's preconditions, until one fails. */
export async function findBug(
  simulate: Simulate,
  bug: string,
  lastSeed: number,
  firstSeed = 1,
): Promise<Sighting | undefined> {
  for (const seed of new Set([firstSeed, ...range(lastSeed).map((index) => index + 1)])) {
    const plan = ordinaryPlan(seed)
    if (needs[bug]?.every((has) => has(plan)) === false) continue
    const { failure } = await simulate(seed, { bug, restores: restoreBugs.includes(bug) })
    if (failure !== undefined) return { seed, failure }
  }
  return undefined
}
