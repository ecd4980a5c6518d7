/** Connects to the source and the target of a mirror, each with its own credentials. */
import { keepProcessAlive } from '../../../common/system-deps.ts'
import { bootstrapIn, readClientProperties } from '../../common/client-properties.ts'
import { usageFailure } from '../../common/failure.ts'
import type { Route } from '../../mirror/route.ts'
import { TopicFailure } from '../../mirror/topic-failure.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import type { Effect } from '../shared/effects.ts'
import { renaming } from '../shared/renames.ts'
import { startupFailure } from '../shared/startup-failure.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { rejectIfReadOnly } from '../target/checks.ts'
import { resolveTarget, type Target } from '../target/resolve.ts'
import { withAdvice } from './advice.ts'
import type { RouteFlags } from './flags.ts'

type Side = 'from' | 'to'

/** Runs `work` with clients of both clusters. `effect` is the effect on the target. Throws Failure. */
export async function withRoute(
  flags: RouteFlags,
  effect: Effect,
  work: (route: Route, timeoutMs: number) => Promise<number>,
): Promise<number> {
  const [from, to] = [flagsOf('from', flags), flagsOf('to', flags)]
  if (from === flags && to === flags)
    throw usageFailure(
      'neither a source nor a target was specified.',
      'Specify the source with --from or --from-profile, the target with --to or --to-profile, or both.',
    )
  const resolved = { from: await resolveTarget(from), to: await resolveTarget(to) }
  rejectIfReadOnly(resolved.to, effect)
  await rejectSharedSecret(flags, resolved)
  const { group: groupId, groups, topics } = flags
  const names = { groupId, rename: renaming(flags.rename), translates: (id: string) => groups?.includes(id) ?? true }
  const allowExit = keepProcessAlive()
  return withCluster(from, (source, timeoutMs) =>
    withCluster(to, (target) =>
      work({ source, target, ...names }, timeoutMs).catch((error: unknown) => {
        throw startupFailure(
          error instanceof TopicFailure ? withAdvice(error, flags) : error,
          `mirror ${groupId}${topics === undefined ? '' : ` on ${topics.join(',')}`}`,
        )
      }),
    ),
  ).finally(allowExit)
}

/** Returns the flags that select one side, which are the command's own flags if that side is not named. */
export function flagsOf(side: Side, flags: RouteFlags): ClientFlags {
  const [addresses, config, profile] = [flags[side], flags[`${side}Config`], flags[`${side}Profile`]]
  const { dir, timeout } = flags
  if (profile !== undefined) {
    if ((addresses ?? config) === undefined) return { dir, timeout, profile }
    throw usageFailure(
      `--${side}-profile cannot be used with --${side} or --${side}-config.`,
      'A profile has both the addresses and the credentials.',
    )
  }
  if ((addresses ?? config) === undefined) return flags
  const bootstrap = addresses ?? bootstrapIn(readClientProperties(config ?? ''))
  if (bootstrap === undefined)
    throw usageFailure(`--${side}-config ${config} has no bootstrap.servers.`, `Add --${side} HOST:PORT.`)
  const commandConfig = config ?? flags.commandConfig
  const addressed = { dir, timeout, bootstrap, addressFlag: addresses === undefined ? `--${side}-config` : `--${side}` }
  return commandConfig === undefined ? addressed : { ...addressed, commandConfig }
}

/** One client config may serve both clusters only if it reveals no secret to them, as with SCRAM and certificates. */
async function rejectSharedSecret(flags: RouteFlags, targets: Readonly<Record<Side, Target>>): Promise<void> {
  const usesCommonConfig = (side: Side): boolean =>
    (flags[`${side}Config`] ?? flags[`${side}Profile`]) === undefined &&
    (flags.commandConfig !== undefined || ['address', 'default'].includes(targets[side].source))
  if (!usesCommonConfig('from') || !usesCommonConfig('to') || targets.from.addresses === targets.to.addresses) return
  const mechanism = (await targets.from.credentials()).login?.mechanism
  if (mechanism === undefined || mechanism.startsWith('SCRAM-')) return
  throw usageFailure(
    `one client config would send the same ${mechanism} credentials to both clusters.`,
    'Give each cluster its own with --from-config and --to-config, which may name the same file, or use profiles.',
  )
}
