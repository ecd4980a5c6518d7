/** Checks, before a command runs, that the selected cluster is the intended one and may be changed. */
import { bootstrapIn, readClientProperties, ignoredKeys } from '../../common/client-properties.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { readState } from '../../local-cluster/cluster-state.ts'
import { clusterOnPort, defaultPort, tryListen } from '../../local-cluster/port-search.ts'
import { currentProfile, readProfiles, requireProfile } from '../profile/profiles-file.ts'
import { setAdvisedCluster } from '../shared/advised-commands.ts'
import type { Effect } from '../shared/effects.ts'
import { say } from '../shared/output.ts'
import {
  addressTarget,
  describeTarget,
  localTarget,
  profileTarget,
  resolveTarget,
  type Target,
  type TargetFlags,
  variable,
} from './resolve.ts'
import { isSameCluster } from './same-cluster.ts'
import { folderOfRemovedCluster } from './local-folders.ts'
import { defaultDir } from '../../local-cluster/cluster-files.ts'

/** How long a comparison of clusters may take if it can only lead to a warning. */
const warningMs = 2000

interface CheckedFlags extends TargetFlags {
  readonly timeout: number
  readonly json?: true
  readonly verbose?: true
}

/** A cluster that the user has named, but that has not decided the selection. */
interface Mention {
  /** The flag or variable, with its value. */
  readonly place: string
  /** Undefined for a directory without a cluster. */
  readonly target: Target | undefined
}

/** Runs `work` if the selected cluster may take `effect`, which is undefined if it is not used. Throws Failure. */
export async function withCheckedTarget<Flags extends CheckedFlags>(
  flags: Flags,
  effect: Effect | undefined,
  work: (flags: Flags) => Promise<number>,
): Promise<number> {
  setAdvisedCluster('')
  if (flags.profile !== undefined && (effect === undefined || hasAddress(flags)))
    throw usageFailure('--profile cannot be used with another flag that replaces its addresses.', 'Use one of them.')
  if (effect === undefined) return work(flags)
  const target = await resolveTarget(flags)
  setAdvisedCluster(selectionFlags(target, flags))
  rejectIfReadOnly(target, effect)
  if (effect === 'destroys') await rejectFallback(target, flags)
  const isProtected = [target, ...(await checkMentions(target, effect, flags))].some(({ profile }) => profile?.readOnly)
  if (flags.verbose === true) reportIgnoredKeys(target, flags)
  await announceImplicitChoice(target, effect, flags)
  const code = await work({ ...flags, selectedProfile: target.profile, isProtected })
  if (effect === 'destroys' && flags.json !== true) say(`Used ${describeTarget(target)}.`)
  return code
}

/** Throws Failure if the target is a read-only profile, and the effect may change its cluster. */
export function rejectIfReadOnly({ profile }: Target, effect: Effect): void {
  if (effect === 'reads' || effect === 'serves' || profile?.readOnly !== true) return
  throw new Failure(exit.denied, `profile "${profile.name}" is read-only, and this command can change its cluster.`, {
    advice: 'Select another profile with --profile; "samsa profile list" shows all profiles.',
  })
}

/** Repeats the flags that have selected the cluster. Variables and defaults also apply to the user's next command. */
export function selectionFlags({ source }: Target, flags: CheckedFlags): string {
  const values = {
    bootstrap: flags.bootstrap ?? flags.bootstrapServer,
    profile: flags.profile,
    dir: source === 'local' && flags.isDirNamed === true ? flags.dir : undefined,
    'command-config': flags.commandConfig,
  }
  return Object.entries(values)
    .map(([name, value]) => (value === undefined ? '' : ` --${name} ${quoteForShell(value)}`))
    .join('')
}

function hasAddress({ bootstrap, bootstrapServer }: CheckedFlags): boolean {
  return (bootstrap ?? bootstrapServer) !== undefined
}

/** Whether only `samsa profile use` has selected the target. */
function isCurrentProfile({ source }: Target, flags: CheckedFlags): boolean {
  return source === 'profile' && (flags.profile ?? variable('SAMSA_PROFILE')) === undefined
}

/** Whether no flag or variable has named the target. */
function isImplicit(target: Target, flags: CheckedFlags): boolean {
  if (target.source !== 'local') return target.source === 'default' || isCurrentProfile(target, flags)
  return flags.isDirNamed !== true && variable('SAMSA_DIR') === undefined
}

/** Like the check of a destructive command's target, for a command that can use only a local cluster. */
export async function rejectLocalFallback(flags: CheckedFlags): Promise<void> {
  const state = await readState(flags.dir)
  if (state !== undefined) await rejectFallback(localTarget(state, flags.dir), flags)
}

/** Throws Failure if the search for a cluster has passed over the cluster that was meant. */
async function rejectFallback(target: Target, flags: CheckedFlags): Promise<void> {
  // A directory in --dir is checked with the other mentions.
  if (!isImplicit(target, flags) || flags.isDirNamed === true) return
  const { source, profile, state, addresses } = target
  if (addresses === variable('SAMSA_BOOTSTRAP')) return
  const flag = profile
    ? `--profile ${profile.name}`
    : state
      ? `--dir ${quoteForShell(state.dir)}`
      : `--bootstrap ${addresses}`
  const advice = `Nothing was changed. Start a local cluster with "samsa up", or add ${flag}.`
  const consequence = `so this command would use ${describeTarget(target)}.`
  if (source === 'default' && variable('SAMSA_DIR') === flags.dir)
    throw usageFailure(`SAMSA_DIR=${flags.dir} has no cluster, ${consequence}`, advice)
  const folder = folderOfRemovedCluster()
  if (folder !== undefined)
    throw usageFailure(
      `the local cluster of ${folder} was removed, ${consequence}`,
      `${advice}\nIf this folder no longer has local clusters, run "samsa profile use --forget-local".`,
    )
  // A stream's own state directory in --dir keeps the search from finding the folder's cluster.
  const own = source === 'local' ? undefined : await readState(defaultDir())
  if (own !== undefined && !(await isSameCluster(target, localTarget(own, own.dir), warningMs)))
    throw usageFailure(
      `--dir ${flags.dir} has no cluster, ${consequence}`,
      `Nothing was changed. Name the cluster with --bootstrap or --profile.`,
    )
}

function reportIgnoredKeys({ state, profile }: Target, { commandConfig }: CheckedFlags): void {
  const file = commandConfig ?? ((state ?? profile) === undefined ? variable('SAMSA_COMMAND_CONFIG') : undefined)
  const keys = file === undefined ? [] : ignoredKeys(readClientProperties(file))
  if (keys.length > 0) say(`samsa: these settings in ${file} have no effect: ${keys.join(', ')}.`)
}

/** Returns the mentioned targets that are the selected cluster. */
async function checkMentions(selected: Target, effect: Effect, flags: CheckedFlags): Promise<readonly Target[]> {
  const same: Target[] = []
  const timeoutMs = Math.min(Math.ceil(flags.timeout * 1000), effect === 'destroys' ? Infinity : warningMs)
  for (const { place, target } of await mentions(selected, flags)) {
    if (target !== undefined && (await isSameCluster(selected, target, timeoutMs))) {
      rejectIfReadOnly(target, effect)
      same.push(target)
      continue
    }
    const named = `${place} ${target === undefined ? 'has no cluster' : `names the cluster at ${target.addresses}`}`
    // A directory without a cluster is no alternative to the cluster that another flag names.
    const isClear = target === undefined && (hasAddress(flags) || flags.profile !== undefined)
    if (effect !== 'destroys' || isClear)
      say(`samsa: warning: ${named}, but this command uses ${describeTarget(selected)}.`)
    else
      throw usageFailure(
        `${named}, but this command would use ${describeTarget(selected)}.`,
        'Nothing was changed. Remove the flag or variable that you did not mean, or name the cluster with --bootstrap instead.',
      )
  }
  return same
}

async function mentions(selected: Target, flags: CheckedFlags): Promise<readonly Mention[]> {
  const { dir, commandConfig: file } = flags
  const all: Mention[] = []
  if (flags.isDirNamed === true && selected.source !== 'local') {
    const state = await readState(dir)
    all.push({ place: `--dir ${dir}`, target: state && localTarget(state, dir) })
  }
  // As in Kafka's tools, an address on the command line deliberately overrides the address in a file or variable.
  if (hasAddress(flags)) return all
  const inFile = file === undefined ? undefined : bootstrapIn(readClientProperties(file))
  if (inFile !== undefined) all.push({ place: `--command-config ${file}`, target: addressTarget(inFile, '', file) })
  const [addresses, name] = [variable('SAMSA_BOOTSTRAP'), variable('SAMSA_PROFILE')]
  if (addresses !== undefined && selected.source === 'local' && addresses !== selected.addresses)
    all.push({ place: 'SAMSA_BOOTSTRAP', target: addressTarget(addresses, '') })
  if (name !== undefined && selected.source !== 'profile' && flags.isDirNamed !== true)
    all.push({ place: `SAMSA_PROFILE=${name}`, target: profileTarget(requireProfile(readProfiles(), name)) })
  return all
}

/** Names a cluster that no flag or variable has selected, if the user may expect another one. */
async function announceImplicitChoice(target: Target, effect: Effect, flags: CheckedFlags): Promise<void> {
  const { source, addresses } = target
  if (source === 'local' && isImplicit(target, flags)) {
    const name = currentProfileName()
    if (name !== undefined)
      say(`samsa: using ${describeTarget(target)}, which takes precedence over profile "${name}".`)
  }
  if (effect === 'reads') return
  if (isCurrentProfile(target, flags)) say(`samsa: using ${describeTarget(target)}.`)
  if (source === 'default' && (await tryListen(defaultPort)) === 'EADDRINUSE') {
    const dir = await clusterOnPort(defaultPort)
    say(`samsa: no cluster in this folder: using ${addresses}${dir === undefined ? '' : `, the cluster in ${dir}`}.`)
  }
}

/** An invalid profiles file must not stop a command that uses no profile. */
function currentProfileName(): string | undefined {
  try {
    return currentProfile()?.name
  } catch (error) {
    if (error instanceof Failure) return undefined
    throw error
  }
}
