/** Stores the user's profiles in one file. It contains passwords, so no message quotes it. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { quoteForShell } from '../../../platform/shell.ts'
import { isOpenToOthers, userConfigFolder } from '../../../platform/user-config.ts'
import { type ClientProperties, readClientFile } from '../../common/client-properties.ts'
import { exit, Failure, similarName, usageFailure, writeFailure } from '../../common/failure.ts'
import { decodeTextFile } from '../../../common/text-file.ts'
import { writeAtomically } from '../../local-cluster/cluster-state.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { isObject } from '../shared/partition-list.ts'
import { createDirectory } from '../../../platform/durable-files.ts'

/** A named cluster. */
export interface Profile {
  readonly name: string
  readonly bootstrap: string
  /** The TLS and SASL settings. Their paths are absolute. */
  readonly properties: ClientProperties
  /** The URL of a separate schema registry, which may contain a password. */
  readonly registry?: string | undefined
  readonly readOnly: boolean
}

/** The contents of the file. */
export interface Profiles {
  readonly version: 1
  /** The name that `samsa profile use` has selected. */
  readonly current: string | null
  readonly profiles: readonly Profile[]
}

/** Returns the absolute path of the file, or undefined if the user has no folder for settings. */
export function profilesPath(): string | undefined {
  const [file, folder] = [process.env['SAMSA_PROFILES_FILE'], userConfigFolder()]
  return file ? resolve(file) : folder && resolve(folder, 'samsa', 'profiles.json')
}

/** Reads all profiles. Throws Failure. */
export function readProfiles(): Profiles {
  const path = profilesPath()
  if (path === undefined || !existsSync(path)) return { version: 1, current: null, profiles: [] }
  const { text } = decodeTextFile(readClientFile(path))
  if (isOpenToOthers(path))
    throw new Failure(exit.denied, `other users have access to ${path}, which can contain passwords.`, {
      advice: `Restrict it with: chmod 600 ${quoteForShell(path)}`,
    })
  try {
    const contents: unknown = JSON.parse(text)
    if (isProfiles(contents)) return contents
  } catch {
    // Invalid JSON is reported below.
  }
  throw new Failure(exit.failed, `${path} is not a valid profiles file.`, {
    advice: 'Correct it, or move it away and create the profiles again.',
  })
}

function isProfiles(contents: unknown): contents is Profiles {
  if (!isObject(contents)) return false
  const { version, current, profiles } = contents
  return (
    version === 1 &&
    (current === null || typeof current === 'string') &&
    Array.isArray(profiles) &&
    profiles.every(isProfile)
  )
}

function isProfile(profile: unknown): boolean {
  if (!isObject(profile)) return false
  const { name, bootstrap, properties, registry = '', readOnly } = profile
  if (!isObject(properties) || typeof readOnly !== 'boolean') return false
  return [name, bootstrap, registry, ...Object.values(properties)].every((value) => typeof value === 'string')
}

/** Returns the profile with this name. Throws Failure. */
export function requireProfile({ profiles }: Profiles, name: string): Profile {
  const profile = profiles.find((candidate) => candidate.name === name)
  if (profile !== undefined) return profile
  const names = profiles.map((candidate) => candidate.name)
  throw new Failure(exit.notFound, `profile "${name}" does not exist.`, {
    advice: similarName(name, names) ?? '"samsa profile list" shows all profiles.',
  })
}

/** Returns the profile that `samsa profile use` has selected, if any. Throws Failure. */
export function currentProfile(): Profile | undefined {
  const all = readProfiles()
  return all.current === null ? undefined : requireProfile(all, all.current)
}

/** Changes the file atomically, even if other commands change it at the same time. Throws Failure. */
export async function updateProfiles(change: (before: Profiles) => Profiles): Promise<void> {
  const path = profilesPath()
  if (path === undefined) throw usageFailure('this user has no home directory.', 'Set SAMSA_PROFILES_FILE to a path.')
  await createDirectory(dirname(path), 0o700).catch((error: unknown) => {
    throw writeFailure(path, error)
  })
  await withDirectoryLock(dirname(path), () =>
    writeAtomically(path, `${JSON.stringify(change(readProfiles()), undefined, 2)}\n`, 0o600),
  )
}
