/** `samsa chaos run`: chooses between the local cluster, a temporary one and a remote one. */
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { readState, requireState } from '../../local-cluster/cluster-state.ts'
import { requireCommand } from '../exec/command-process.ts'
import { resolveTarget, variable } from '../target/resolve.ts'
import { parseTimeLimit } from '../../chaos/fault-values.ts'
import type { ChaosRunFlags } from './flags.ts'
import { runLocally, runTemporarily, temporaryWords } from './local-run.ts'
import { runRemotely } from './remote-run.ts'
import { reserveReports } from './report-files.ts'

/** Runs the faults, and prints the verdict. */
export async function chaosRun(scenario: readonly string[], flags: ChaosRunFlags): Promise<number> {
  await reserveReports(flags)
  if (scenario.length > 0) {
    if ((flags.faults ?? flags.hold) !== undefined)
      throw usageFailure('--faults and --hold cannot be combined with a scenario, which injects its own faults.')
    requireCommand(scenario)
  } else if (flags.timeLimit !== undefined) throw usageFailure('--time-limit needs a scenario.', 'Use --seconds.')
  if (flags.timeLimit !== undefined) parseTimeLimit('--time-limit', flags.timeLimit)
  const isRemote = (flags.bootstrap ?? flags.profile) !== undefined
  const isTemporary = flags.temporary === true || temporaryWords(flags) !== ''
  if ([isRemote, isTemporary, flags.isDirNamed === true].filter(Boolean).length > 1)
    throw usageFailure(
      'the flags select more than one cluster.',
      'Use either --dir, or --bootstrap or --profile, or the flags of a temporary cluster, such as --nodes.',
    )
  if (isRemote) return runRemotely(scenario, flags)
  if ((flags.commandConfig ?? flags.keepTopics) !== undefined)
    throw usageFailure('--command-config and --keep-topics need --bootstrap or --profile.')
  if (isTemporary || !(await selectsCluster(flags))) return runTemporarily(scenario, flags)
  return runLocally(await requireState(flags.dir), scenario, flags)
}

/** Throws Failure if only a variable or the current profile selects a cluster, which may be meant but is never used. */
async function selectsCluster(flags: ChaosRunFlags): Promise<boolean> {
  const isNamed = flags.isDirNamed === true || variable('SAMSA_DIR') !== undefined
  if (isNamed || (await readState(flags.dir)) !== undefined) return true
  const { source, origin, profile, addresses } = await resolveTarget(flags)
  if (source === 'default') return false
  const flag = profile === undefined ? `--bootstrap ${addresses}` : `--profile ${profile.name}`
  throw new Failure(exit.notFound, `there is no cluster in ${flags.dir}, and a chaos run never takes one ${origin}.`, {
    advice: `Add --temporary for a new local cluster, or ${flag} and a scenario for that cluster.`,
  })
}
