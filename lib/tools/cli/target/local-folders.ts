/**
 * Remembers the folders that have had a local cluster, whose scripts must not fall back to any other cluster. The
 * marks are next to the profiles file, because `down --wipe` and `git clean` leave nothing in the folder itself.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile, realpath, rm } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { messageOf } from '../../../common/errors.ts'
import { createDirectory } from '../../../platform/durable-files.ts'
import { writeAtomically } from '../../local-cluster/cluster-state.ts'
import { profilesPath } from '../profile/profiles-file.ts'
import { say } from '../shared/output.ts'
import { statePath } from '../../local-cluster/cluster-files.ts'

/** Above this number of marks, the marks of deleted folders are removed. */
const prunedAbove = 100

function markOf(folder: string): string | undefined {
  const path = profilesPath()
  return path && join(`${path}.folders`, createHash('sha256').update(folder).digest('hex'))
}

/** Marks the folder of a cluster directory, if commands find that directory without a flag. */
export async function rememberLocalCluster(dir: string): Promise<void> {
  if (basename(resolve(dir)) !== '.samsa') return
  const folder = await realpath(dirname(resolve(dir)))
  const mark = markOf(folder)
  if (mark === undefined || existsSync(mark)) return
  try {
    await createDirectory(dirname(mark), 0o700)
    await prune(dirname(mark))
    await writeAtomically(mark, folder, 0o600)
  } catch (error) {
    // A user without profiles, as in a container with a read-only home directory, needs no mark.
    if (existsSync(profilesPath() ?? ''))
      say(`samsa: warning: without its cluster, this folder will use the current profile: ${messageOf(error)}`)
  }
}

async function prune(marks: string): Promise<void> {
  const paths = (await readdir(marks)).filter((name) => !name.includes('.')).map((name) => join(marks, name))
  for (const path of paths.length > prunedAbove ? paths : [])
    if (!existsSync(await readFile(path, 'utf8').catch(() => ''))) await rm(path, { force: true })
}

/** Returns the nearest marked folder among `folder` and its parents, unless a folder with a cluster comes first. */
export function folderOfRemovedCluster(folder = process.cwd()): string | undefined {
  if (existsSync(statePath(join(folder, '.samsa')))) return undefined
  if (existsSync(markOf(folder) ?? '')) return folder
  return dirname(folder) === folder ? undefined : folderOfRemovedCluster(dirname(folder))
}

/** Removes the marks that apply to the working directory. */
export async function forgetLocalClusters(): Promise<void> {
  for (let folder = folderOfRemovedCluster(); folder !== undefined; folder = folderOfRemovedCluster())
    await rm(markOf(folder) ?? '', { force: true })
}
