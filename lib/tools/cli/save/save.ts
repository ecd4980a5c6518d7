/** `samsa save`: saves a cluster, lists saved ones, and deletes them. */
import { existsSync } from 'node:fs'
import type { SaveFlags } from './flags.ts'
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { exit, Failure, failureOfLines, usageFailure } from '../../common/failure.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { findProcesses } from '../../local-cluster/processes.ts'
import { duration, plural } from '../../../common/quantities.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { removePath } from '../../../platform/files.ts'
import { whilePaused } from '../../local-cluster/node-copies.ts'
import { dataPath } from '../../local-cluster/cluster-files.ts'
import { sealCopy } from '../../../node/start/disk/copied-data.ts'
import { isNodeDirectory } from '../../../node/start/disk/stopped-node.ts'
import { copyCluster } from './copy-cluster.ts'
import {
  markPath,
  requireSaved,
  savedClusters,
  savedFolder,
  savedVersion,
  type SavedCluster,
  type SavedMark,
  blankSavedDir,
} from './saved-clusters.ts'
import { createDirectory, flushPath, renameDurably, writeDurably } from '../../../platform/durable-files.ts'
import { lastWriteOf } from '../../local-cluster/saved-periods.ts'

/** Saves the cluster, deletes a saved one, or lists the saved clusters. */
export async function save(name: string | undefined, flags: SaveFlags): Promise<void> {
  if (name === undefined) {
    if (flags.delete !== undefined) return deleteSaved(flags.delete, flags)
    return list(flags)
  }
  if (!/^\w[\w.-]*$/.test(name))
    throw usageFailure(`"${name}" is not a valid name for a saved cluster.`, 'Use letters, digits, ".", "_" and "-".')
  const startedAt = performance.now()
  const dir = join(savedFolder(), name)
  if (existsSync(markPath(dir)))
    throw new Failure(exit.conflict, `a saved cluster named "${name}" already exists.`, {
      advice: `Choose another name, or delete it with "samsa save --delete ${name}".`,
    })
  const { nodes, isRunning } = await copyToNewFolder(await requireState(flags.dir), dir)
  if (flags.json === true) printJson(await requireSaved(name))
  else {
    const pause = isRunning ? '; its nodes were paused during the copy' : ''
    print(`Saved ${plural(nodes, 'node')} as "${name}" in ${duration(performance.now() - startedAt)}${pause}.`)
    say(`Start copies with "samsa up --from ${name}" or "samsa exec --from ${name} -- COMMAND".`)
  }
}

/** Copies the cluster to a temporary directory, and renames that directory once the copy is complete. */
async function copyToNewFolder(
  { dir }: ClusterState,
  saved: string,
): Promise<{ readonly nodes: number; readonly isRunning: boolean }> {
  const unfinished = join(saved, '..', `.${process.pid}`)
  await createDirectory(unfinished)
  // Concurrent commands share this file, so it is written in place.
  const gitignore = join(saved, '..', '.gitignore')
  await writeFile(gitignore, '*\n')
  await flushPath(gitignore)
  try {
    return await withDirectoryLock(dir, async () => {
      // This identity matches no directory, so a cluster started from the saved data is always treated as a copy, even
      // in the original directory.
      const state = { ...(await requireState(dir)), folder: { path: saved, id: 'saved' } }
      const running = [...(await findProcesses(state)).values()]
      // The copy of a cluster that was stopped long ago must not lose the records that have expired since.
      const lastWrite = running.length === 0 ? await lastWriteOf(state.nodes) : undefined
      const agedUntil = Math.min(lastWrite ?? Infinity, Date.now())
      await whilePaused(state.dir, running, () => copyCluster(state, unfinished))
      for (const { id } of state.nodes) await seal(id, dataPath(unfinished, id))
      const mark: SavedMark = {
        version: savedVersion,
        nodes: state.nodes.length,
        savedAt: new Date().toISOString(),
        agedUntil,
      }
      await flushPath(unfinished)
      await writeDurably(markPath(unfinished), `${JSON.stringify(mark)}\n`)
      await renameDurably(unfinished, saved)
      return { nodes: state.nodes.length, isRunning: running.length > 0 }
    })
  } finally {
    await removePath(unfinished)
  }
}

/** A corrupt directory is saved as it is, because users save clusters to reproduce faults. */
async function seal(id: number, dataDir: string): Promise<void> {
  try {
    if (await isNodeDirectory(dataDir)) await sealCopy(dataDir)
  } catch (error) {
    say(`The data of node ${id} was saved, but it could not be opened: ${failureOfLines(exit.failed, error).message}`)
  }
}

async function list(flags: SaveFlags): Promise<void> {
  const saved = await savedClusters()
  if (flags.json === true) printJson({ saved })
  else if (saved.length === 0) say('There are no saved clusters. "samsa save NAME" saves the running cluster.')
  else print(table(['NAME', 'NODES', 'SAVED'], saved.map(rowOf)))
}

function rowOf({ name, nodes, savedAt }: SavedCluster): readonly (string | number)[] {
  return [name, nodes, savedAt]
}

async function deleteSaved(name: string, flags: SaveFlags): Promise<void> {
  const dir = (await blankSavedDir(name)) ?? (await requireSaved(name)).dir
  await removePath(resolve(dir))
  if (flags.json === true) printJson({ deleted: name })
  else print(`Deleted "${name}".`)
}
