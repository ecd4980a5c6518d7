/** Which seeds notice planted bugs, and the search for them. */
import { seeded } from '../support/seed.ts'
import { drawPlan, type JobName, type Plan } from './plan.ts'
import type { FaultKind } from './planned-fault.ts'
import type { Simulate } from './run.ts'

/** Something that a history must have for a bug to show. A search skips other seeds without running them. */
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
const transactions: Need = ({ workload }) => workload === 'transactions'
const busy: Need = ({ isBusy }) => isBusy
const flushing: Need = ({ flushes }) => flushes
const notFlushing: Need = ({ flushes }) => !flushes
const smallFiles: Need = ({ journalBytes }) => journalBytes < 1 << 20
const noCache = config('samsa.tail.cache.bytes')
const snapshots = config('metadata.log.max.record.bytes.between.snapshots')

/** For each bug the first seed that notices it, and what it needs. */
const known: Readonly<Record<string, readonly [seed: number, ...needs: readonly Need[]]>> = {
  'aborted-not-listed': [6, transactions],
  'aborted-offsets-count': [6, transactions],
  'acknowledged-alone': [9, faults(1, 'last-words')],
  'anyone-elected': [2],
  'commit-answered-early': [68, job('offset'), faults(2, 'last-words')],
  'damaged-left-out': [614, noCache, faults(1, 'rotting-disk'), busy],
  'end-told-too-soon': [2, faults(2, 'kill-all', 'left-behind')],
  'flush-not-awaited': [8, flushing, faults(2, 'busy-crash')],
  'follower-shows-all': [23, busy, faults(2, 'isolate', 'pause', 'slow-disk')],
  'gaps-taken': [4985, busy, faults(3, 'pause', 'reassignment', 'new-leaders', 'full-disk')],
  'group-not-loaded': [6, job('offset')],
  'half-committed': [6, transactions],
  'index-not-flushed': [7, faults(1, 'power-all')],
  'isr-not-counted': [2],
  'leader-alone-counted': [9, faults(1, 'last-words')],
  'log-start-not-stored': [3909, job('trimmed log'), faults(3, 'kill-all')],
  'loss-not-told': [1846, notFlushing, busy, faults(2, 'busy-crash')],
  'lost-leader-acknowledges': [31, faults(1, 'isolate')],
  'new-disk-refused': [5, faults(1, 'replaced-disk')],
  'new-replica-in-sync': [39, faults(2, 'reassignment')],
  'newest-value-removed': [2, job('keys')],
  'no-truncation': [9, faults(1, 'last-words')],
  'old-producers-restored': [9, faults(1, 'rolling-restart')],
  'open-transactions-shown': [6, transactions],
  'producers-forgotten': [3],
  'reboot-not-noticed': [1846, notFlushing, busy, faults(2, 'busy-crash')],
  'repetitions-stored': [2],
  'shown-above-high-watermark': [1],
  'snapshot-without-configs': [15, snapshots, job('config')],
  'successor-with-same-epoch': [6, transactions],
  'unread-committed': [2, job('group')],
  'unstored-acknowledged': [2310, busy, notFlushing, faults(2, 'busy-crash')],
  'used-file-deleted': [1, smallFiles],
  'wrong-offset-of-repetition': [3],
}

/** A seed that fails with a bug, and how. */
export interface Sighting {
  readonly seed: number
  readonly failure: string
  /** How many seeds were run. */
  readonly tried: number
}

/**
 * Tries up to `tries` seeds that have what the bug needs. Any change of Samsa changes histories, so a seed that noticed
 * it once may not do so again. Raises Error if a seed also fails without the bug; those in `good` are known not to.
 */
export async function findBug(
  simulate: Simulate,
  bug: string,
  begin: 'at the known seed' | 'at the first seed',
  tries: number,
  good: ReadonlySet<number> = new Set(),
): Promise<Sighting | undefined> {
  const [knownSeed, ...needs] = known[bug] ?? [1]
  for (let [seed, left] = [begin === 'at the known seed' ? knownSeed : 1, tries]; left > 0; seed++) {
    const plan = drawPlan(seeded(seed))
    if (!needs.every((has) => has(plan))) continue
    left--
    const { failure } = await simulate(seed, { bug })
    if (failure === undefined) continue
    const withoutBug = good.has(seed) ? undefined : (await simulate(seed)).failure
    if (withoutBug !== undefined) throw new Error(`seed ${seed} also fails without ${bug}: ${withoutBug}`)
    return { seed, failure, tried: tries - left }
  }
  return undefined
}
