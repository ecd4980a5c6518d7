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
import { describeJsonError } from '../../../common/json-syntax.ts'

/** A named cluster. */
export interface Profile {
  readonly name: string
  readonly bootstrap: string
  /** The TLS and authentication settings of the brokers and the registry. Their paths are absolute. */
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
  const problem = problemOf(text)
  if (problem === undefined) return JSON.parse(text) as Profiles
  throw new Failure(exit.failed, `${path} is not a valid profiles file.`, {
    advice: `${problem}.\nCorrect it, or move it away and create the profiles again.`,
  })
}

function problemOf(text: string): string | undefined {
  let contents: unknown
  try {
    contents = JSON.parse(text)
  } catch {
    // Only the position is shown, because the description may quote a password.
    return `It has invalid JSON in ${/line \d+/.exec(describeJsonError(text))?.[0] ?? 'line 1'}`
  }
  if (!isObject(contents)) return 'It must contain a JSON object'
  const { version, current, profiles } = contents
  if (version !== 1) return '"version" must be 1'
  if (current !== null && typeof current !== 'string') return '"current" must be a string or null'
  if (!Array.isArray(profiles)) return '"profiles" must be an array'
  const problems = profiles.map(profileProblem)
  const index = problems.findIndex((problem) => problem !== undefined)
  return index < 0 ? undefined : `In profile ${index + 1}, ${problems[index]}`
}

function profileProblem(profile: unknown): string | undefined {
  if (!isObject(profile)) return 'an object is expected'
  const { name, bootstrap, properties, registry = '', readOnly } = profile
  if (!isObject(properties)) return '"properties" must be an object'
  if (typeof readOnly !== 'boolean') return '"readOnly" must be true or false'
  const invalid = Object.entries({ ...properties, name, bootstrap, registry }).find(
    ([, value]) => typeof value !== 'string',
  )
  return invalid && `"${invalid[0]}" must be a string`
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
