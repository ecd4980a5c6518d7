/** Gives all nodes of a local cluster the periods for which the cluster was saved. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { TimeSpan } from '../../common/data-age.ts'
import type { Timestamp } from '../../common/ids.ts'
import { readSavedPeriods, savedPeriodsPath } from '../../node/start/disk/saved-periods.ts'
import { createDirectory } from '../../platform/durable-files.ts'
import { type NodeState, writeAtomically } from './cluster-state.ts'

type Nodes = readonly Pick<NodeState, 'dataDir'>[]

/** Returns the periods of a cluster. A node with an unreadable file reports it when it starts. */
export async function savedPeriodsOf(nodes: Nodes): Promise<readonly TimeSpan[]> {
  const lists = await Promise.all(nodes.map(({ dataDir }) => readSavedPeriods(dataDir).catch(() => [])))
  return lists.reduce((longest, list) => (list.length > longest.length ? list : longest), [])
}

/** Stores the periods on nodes that are not running, which may be new or have lost their disks. Throws Failure. */
export async function storeSavedPeriods(nodes: Nodes, periods: readonly TimeSpan[]): Promise<void> {
  if (periods.length === 0) return
  for (const { dataDir } of nodes) {
    if ((await savedPeriodsOf([{ dataDir }])).length === periods.length) continue
    await createDirectory(dataDir)
    await writeAtomically(savedPeriodsPath(dataDir), `${JSON.stringify(periods)}\n`)
  }
}

/** Returns the time of the last write of stopped nodes, or undefined if they have no data. */
export async function lastWriteOf(nodes: Nodes): Promise<Timestamp | undefined> {
  let latest: Timestamp | undefined
  // Every change passes through the journal. Commands that only read a directory still rewrite its index.
  for (const folder of nodes.map(({ dataDir }) => join(dataDir, 'journal')))
    for (const name of await readdir(folder).catch(() => [])) {
      const stats = await stat(join(folder, name)).catch(() => undefined)
      if (stats !== undefined) latest = Math.max(latest ?? 0, Math.ceil(stats.mtimeMs))
    }
  return latest
}
