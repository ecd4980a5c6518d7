/** Finds the clusters that `samsa save` stored in `.samsa/saved`, in the current directory or a parent. */
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join, resolve, sep } from 'node:path'
import { exit, Failure, similarName } from '../../common/failure.ts'
import { isBlank } from '../../local-cluster/cluster-state.ts'
import { say } from '../shared/output.ts'
import type { Timestamp } from '../../../common/ids.ts'

/** The newest format of saved clusters that this version can read. */
export const savedVersion = 1

/** A saved cluster, as `--json` prints it. */
export interface SavedCluster {
  readonly name: string
  /** An absolute path. */
  readonly dir: string
  readonly nodes: number
  /** An ISO 8601 timestamp. */
  readonly savedAt: string
}

/** Contents of saved.json in the folder of a saved cluster. */
export interface SavedMark extends Omit<SavedCluster, 'name' | 'dir'> {
  readonly version: number
  /** The start of the period in which the data does not age. Release 0.8.0 and earlier ones omit it. */
  readonly agedUntil?: Timestamp
}

/** Returns the directory of saved clusters. It ignores SAMSA_DIR, which `samsa exec` deletes afterwards. */
export function savedFolder(): string {
  const ofDir = (dir: string): string => resolve(dir, '.samsa', 'saved')
  for (let dir = resolve('.'); ; dir = resolve(dir, '..')) {
    if (existsSync(ofDir(dir))) return ofDir(dir)
    if (dir === resolve(dir, '..')) return ofDir('.')
  }
}

/** Path of the file that marks a saved cluster. */
export function markPath(dir: string): string {
  return join(dir, 'saved.json')
}

/** Returns all saved clusters, sorted by name. */
export async function savedClusters(): Promise<readonly SavedCluster[]> {
  const folder = savedFolder()
  const names = (await readdir(folder).catch(() => [])).sort()
  return (await Promise.all(names.map((name) => savedIn(name, join(folder, name))))).flat()
}

/** Finds a saved cluster by its name, or by a path with a slash. Throws Failure. */
export async function requireSaved(name: string): Promise<SavedCluster> {
  const [saved] = await savedIn(
    name,
    name.includes('/') || name.includes(sep) ? resolve(name) : join(savedFolder(), name),
  )
  if (saved !== undefined) return saved
  const names = (await savedClusters()).map((cluster) => cluster.name)
  const advice = names.length > 0 ? `Use one of ${names.join(', ')}.` : 'Save a running cluster with "samsa save NAME".'
  throw new Failure(exit.notFound, `there is no saved cluster "${name}".`, {
    advice: similarName(name, names) ?? advice,
  })
}

/** Returns the directory of a saved cluster that an earlier release had not flushed before a power loss. */
export async function blankSavedDir(name: string): Promise<string | undefined> {
  const dir = join(savedFolder(), name)
  return isBlank(await readFile(markPath(dir), 'utf8').catch(() => undefined)) ? dir : undefined
}

async function savedIn(name: string, dir: string): Promise<readonly SavedCluster[]> {
  const text = await readFile(markPath(dir), 'utf8').catch(() => undefined)
  if (text === undefined) return []
  if (isBlank(text)) {
    say(`A power loss has left the saved cluster "${name}" incomplete. "samsa save --delete ${name}" deletes it.`)
    return []
  }
  const { version, nodes, savedAt } = JSON.parse(text) as SavedMark
  if (version > savedVersion)
    throw new Failure(exit.failed, `"${name}" was saved by a newer version of Samsa.`, {
      advice: `Use that version, or remove ${dir}.`,
    })
  return [{ name, dir, nodes, savedAt }]
}
