/** `samsa profile create|list|use|delete` */
import { resolve } from 'node:path'
import {
  bootstrapIn,
  type ClientProperties,
  readClientProperties,
  ignoredKeys,
  isSecurityKey,
} from '../../common/client-properties.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { defaultDir } from '../../local-cluster/cluster-files.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { parseAddresses } from '../shared/with-cluster.ts'
import { describeTarget, resolveTarget } from '../target/resolve.ts'
import type { ProfileCreateFlags, ProfileFlags, ProfileUseFlags } from './flags.ts'
import { type Profile, profilesPath, readProfiles, requireProfile, updateProfiles } from './profiles-file.ts'
import { registryUrls } from '../../../client/schemas/requests.ts'
import { credentialsOf } from '../target/credentials.ts'
import { forgetLocalClusters } from '../target/local-folders.ts'

/** Saves a profile. It does not become the current one, because that would redirect other commands. */
export async function profileCreate(name: string, flags: ProfileCreateFlags): Promise<void> {
  if (!/^\w[\w.-]*$/.test(name))
    throw usageFailure(`"${name}" is not a valid profile name.`, 'Use letters, digits, ".", "_" and "-".')
  if (flags.readOnly === true && flags.readWrite === true)
    throw usageFailure('specify either --read-only or --read-write.')
  const given = flags.commandConfig === undefined ? {} : readClientProperties(flags.commandConfig)
  const bootstrap = flags.bootstrap ?? bootstrapIn(given)
  if (bootstrap === undefined)
    throw usageFailure('a profile needs an address.', 'Add --bootstrap, or a --command-config with bootstrap.servers.')
  const properties = securityProperties(given)
  // Reject invalid settings now, instead of at their first use.
  parseAddresses(bootstrap)
  const registry = flags.registry ?? (given['schema.registry.url'] || undefined)
  await credentialsOf(properties, flags.commandConfig ?? name)
  const profile = { name, bootstrap, properties, registry, readOnly: flags.readOnly === true }
  const dropped = ignoredKeys(given)
  const notes =
    dropped.length === 0 ? [] : [`These settings have no effect, and were not saved: ${dropped.join(', ')}.`]
  await updateProfiles((before) => {
    const old = before.profiles.find((other) => other.name === name)
    if (old !== undefined && flags.replace !== true)
      throw new Failure(exit.conflict, `profile "${name}" already exists.`, { advice: 'Add --replace to replace it.' })
    if (old?.readOnly === true && (flags.readOnly ?? flags.readWrite) === undefined) {
      profile.readOnly = true
      notes.push('The profile stays read-only. --read-write makes it writable.')
    }
    if (old?.registry !== undefined && registry === undefined)
      notes.push(`The profile no longer uses the registry at ${summaryOf(old).registry}. --registry adds it again.`)
    const others = before.profiles.filter((other) => other !== old)
    return { ...before, profiles: [...others, profile].sort((a, b) => (a.name < b.name ? -1 : 1)) }
  })
  for (const note of notes) say(note)
  if (flags.json === true) return printJson(summaryOf(profile))
  print(`Saved profile "${name}" in ${profilesPath()}.`)
  say(`Select it with --profile ${name}, SAMSA_PROFILE=${name} or "samsa profile use ${name}".`)
}

/** Returns the TLS and authentication settings, with paths that work in every directory. */
function securityProperties(properties: ClientProperties): ClientProperties {
  return Object.fromEntries(
    Object.entries(properties)
      .filter(([key]) => isSecurityKey(key))
      .map(([key, value]) => [
        key,
        key.endsWith('.location') && !['', 'probe'].includes(value) ? resolve(value) : value,
      ]),
  )
}

/** Returns the parts of a profile that are not secret. */
function summaryOf({ name, bootstrap, properties, registry, readOnly }: Profile) {
  const protocol = properties['security.protocol']?.toUpperCase() ?? 'PLAINTEXT'
  const urls =
    registry &&
    registryUrls(registry)
      .map((url) => url.replace(/(^\w+:\/\/)?.*@/, '$1'))
      .join()
  return { name, bootstrap, protocol, registry: urls ?? null, readOnly }
}

export async function profileList(flags: ProfileFlags): Promise<void> {
  const { current, profiles } = readProfiles()
  const summaries = profiles.map(summaryOf)
  if (flags.json === true) return printJson({ current, profiles: summaries })
  if (profiles.length === 0) return say('There are no profiles. "samsa profile create" saves one.')
  const rows = summaries.map(({ name, bootstrap, protocol, registry, readOnly }) => [
    name === current ? `${name} (current)` : name,
    ...[bootstrap, protocol, registry ?? '-', readOnly ? 'read-only' : 'read-write'],
  ])
  print(table(['PROFILE', 'BOOTSTRAP', 'PROTOCOL', 'REGISTRY', 'ACCESS'], rows))
}

export async function profileUse(name: string | undefined, flags: ProfileUseFlags): Promise<void> {
  if (name === undefined && flags.none !== true && flags.forgetLocal === true) {
    await forgetLocalClusters()
    if (flags.json === true) return printJson({ current: readProfiles().current })
    return print('Destructive commands in this folder may now use other clusters.')
  }
  if ((name === undefined) !== (flags.none === true)) throw usageFailure('specify either a profile or --none.')
  await updateProfiles((before) => ({
    ...before,
    current: name === undefined ? null : requireProfile(before, name).name,
  }))
  if (flags.forgetLocal === true) await forgetLocalClusters()
  if (flags.json === true) printJson({ current: name ?? null })
  else print(name === undefined ? 'There is no current profile now.' : `The current profile is "${name}".`)
  if (name === undefined) return
  const target = await resolveTarget({ dir: defaultDir() })
  if (target.profile?.name !== name)
    say(`samsa: warning: without --profile ${name}, commands here still use ${describeTarget(target)}.`)
}

export async function profileDelete(name: string, flags: ProfileFlags): Promise<void> {
  await updateProfiles((before) => {
    const deleted = requireProfile(before, name)
    const profiles = before.profiles.filter((profile) => profile !== deleted)
    return { ...before, current: before.current === name ? null : before.current, profiles }
  })
  if (flags.json === true) printJson({ deleted: name })
  else print(`Deleted profile "${name}".`)
}
