/** Selects the cluster that a command uses, together with the credentials that belong to it. */
import { clientDeps } from '../../../client/api/open-cluster.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import { readClientProperties } from '../../common/client-properties.ts'
import { type ClusterState, readState } from '../../local-cluster/cluster-state.ts'
import { localClientDeps } from '../../local-cluster/node-client.ts'
import { defaultPort } from '../../local-cluster/port-search.ts'
import { currentProfile, type Profile, readProfiles, requireProfile } from '../profile/profiles-file.ts'
import { credentialsOf, registryOf } from './credentials.ts'

/** The parts of the selection that are not flags of the command line, or have computed defaults. */
export interface ComputedFlags {
  readonly dir: string
  /** Whether `dir` comes from the command line. */
  readonly isDirNamed?: boolean
  /** Whether a cluster in `dir` takes precedence over SAMSA_BOOTSTRAP. */
  readonly prefersLocal?: boolean
  /** The profile that the command was checked with. A concurrent `samsa profile use` does not change it. */
  readonly selectedProfile?: Profile | undefined
  /** Whether a read-only profile protects the selected cluster. */
  readonly isProtected?: boolean
  /** Whether the command itself retries, and reports the delay, if no broker accepts a connection. */
  readonly isPolling?: boolean
}

/** The flags that select a cluster. */
export interface TargetFlags extends ComputedFlags {
  readonly bootstrap?: string
  readonly bootstrapServer?: string
  readonly commandConfig?: string
  readonly profile?: string
  /** The flag or file that supplied `bootstrap`, if it is not `--bootstrap`. */
  readonly addressFlag?: string
}

/** A cluster, and the way to connect to it. */
export interface Target {
  readonly source: 'address' | 'profile' | 'local' | 'default'
  readonly addresses: string
  /** Where the addresses came from. It is printed after "The address is ". */
  readonly origin: string
  /** Set for a local cluster. */
  readonly state?: ClusterState
  readonly profile?: Profile
  /** Returns the TLS and SASL settings, and the separate schema registry. Throws Failure. */
  readonly credentials: () => Promise<ClientDeps>
}

/** Returns an environment variable. An empty variable counts as not set. */
export function variable(name: `SAMSA_${string}`): string | undefined {
  return process.env[name] || undefined
}

/** Returns the cluster that the flags and the environment select, without contacting it. Throws Failure. */
export async function resolveTarget(flags: TargetFlags): Promise<Target> {
  const { commandConfig } = flags
  const target = await firstTarget(flags)
  if (commandConfig === undefined) return target
  const credentials = async (): Promise<ClientDeps> => {
    const deps = await credentialsOf(readClientProperties(commandConfig), commandConfig)
    const { properties = {}, registry } = target.profile ?? {}
    return { ...deps, registry: (await registryOf(properties, registry)) ?? deps.registry }
  }
  return { ...target, credentials }
}

/** Scripts and fixtures that do not know about profiles keep their target, because all their choices come first. */
async function firstTarget(flags: TargetFlags): Promise<Target> {
  const given = flags.bootstrap ?? flags.bootstrapServer
  if (given !== undefined) return addressTarget(given, flags.addressFlag ?? '--bootstrap')
  if (flags.selectedProfile !== undefined) return profileTarget(flags.selectedProfile)
  if (flags.profile !== undefined) return profileTarget(requireProfile(readProfiles(), flags.profile))
  const [addresses, profileName] = [variable('SAMSA_BOOTSTRAP'), variable('SAMSA_PROFILE')]
  const state = await readState(flags.dir)
  const local = state && localTarget(state, flags.dir)
  if (addresses !== undefined) {
    // "samsa exec" sets both SAMSA_BOOTSTRAP and SAMSA_DIR. The state is then preferred, because it has more detail.
    const isLocal = local !== undefined && (flags.prefersLocal === true || addresses === local.addresses)
    return isLocal ? local : addressTarget(addresses, 'SAMSA_BOOTSTRAP')
  }
  if (flags.isDirNamed === true || variable('SAMSA_DIR') !== undefined) return local ?? defaultTarget(flags.dir)
  if (profileName !== undefined) return profileTarget(requireProfile(readProfiles(), profileName))
  if (local !== undefined) return local
  // A client config without an address has always been meant for the default address.
  const current = (flags.commandConfig ?? variable('SAMSA_COMMAND_CONFIG')) === undefined ? currentProfile() : undefined
  return current === undefined ? defaultTarget(flags.dir) : profileTarget(current)
}

/** Returns the target for addresses from `place`, with the credentials in the file `config`. */
export function addressTarget(addresses: string, place: string, config = variable('SAMSA_COMMAND_CONFIG')): Target {
  const credentials = async (): Promise<ClientDeps> =>
    config === undefined ? clientDeps() : credentialsOf(readClientProperties(config), config)
  return { source: 'address', addresses, origin: `from ${place}`, credentials }
}

/** Returns the target for a local cluster. `dir` is its directory as the user knows it. */
export function localTarget(state: ClusterState, dir: string): Target {
  const credentials = async (): Promise<ClientDeps> => localClientDeps(state.dir)
  return { source: 'local', addresses: state.bootstrap, origin: `from the cluster in ${dir}`, state, credentials }
}

export function profileTarget(profile: Profile): Target {
  const place = `profile "${profile.name}"`
  const credentials = (): Promise<ClientDeps> => credentialsOf(profile.properties, place, profile.registry)
  return { source: 'profile', addresses: profile.bootstrap, origin: `from ${place}`, profile, credentials }
}

function defaultTarget(dir: string): Target {
  const origin = `the default, since there is no cluster in ${dir}`
  return { ...addressTarget(`127.0.0.1:${defaultPort}`, ''), source: 'default', origin }
}

/** Names a cluster in a message. */
export function describeTarget({ state, addresses, origin }: Target): string {
  return state === undefined ? `the cluster at ${addresses} (${origin})` : `the cluster in ${state.dir}`
}
