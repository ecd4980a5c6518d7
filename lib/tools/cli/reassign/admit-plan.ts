/** The checks that a plan must pass before any of its moves starts. */
import type { Cluster } from '../../../client/cluster.ts'
import { type Pace, rackLossText } from '../../../client/reassign/admission.ts'
import { checkPlan } from '../../../client/reassign/plan-check.ts'
import type { Move } from '../../../client/reassign/planner.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { shortageFailure } from '../../reassign/requested-plan.ts'
import { confirm } from '../shared/confirm.ts'
import { say } from '../shared/output.ts'
import type { TargetFlags } from '../target/resolve.ts'

/** The flags that decide whether a plan needs a confirmation. */
export interface AdmissionFlags extends TargetFlags {
  readonly yes?: true
  readonly dryRun?: true
}

/**
 * Throws Failure if the plan does not fit on the disks, or if it reduces the spread over racks without a confirmation.
 * Returns whether the user has accepted such a reduction.
 */
export async function admitPlan(
  cluster: Cluster,
  moves: readonly Move[],
  pace: Pace,
  flags: AdmissionFlags,
  timeoutMs: number,
): Promise<boolean> {
  if (moves.length === 0) return false
  const { shortages, rackLosses, unchecked } = await checkPlan(cluster, moves, pace, timeoutMs)
  if (shortages.length > 0) throw shortageFailure(shortages, pace)
  if (unchecked.length > 0) say(`The free disk space of ${nodeNames(unchecked)} is unknown, so it was not checked.`)
  if (rackLosses.length === 0) return false
  if (flags.dryRun === true)
    say(`Warning: this would ${rackLossText(rackLosses)}, which needs a confirmation or --yes.`)
  else if (flags.yes !== true)
    await confirm(
      rackLossText(rackLosses),
      'Start a broker in each rack that would be lost, or add --yes to accept this.',
      flags,
    )
  return true
}
