/** Copies, empties and replaces the data directories of the nodes of a local cluster. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createDirectory, flushPath } from '../../platform/durable-files.ts'
import { describeQuorum } from '../../client/admin/quorum.ts'
import { nodeNames } from '../../common/enumeration.ts'
import { diskLossRisks } from '../chaos/core/disk-loss.ts'
import type { DiskActions } from '../chaos/deps.ts'
import { exit, Failure, writeFailure } from '../common/failure.ts'
import { dataPath } from '../local-cluster/cluster-files.ts'
import { type ClusterState, type NodeState, requireNode, requireState } from '../local-cluster/cluster-state.ts'
import { withDirectoryLock } from '../local-cluster/directory-lock.ts'
import { killNode } from '../local-cluster/launch.ts'
import { queryNodes } from '../local-cluster/node-client.ts'
import { runningBrokers } from '../local-cluster/node-targets.ts'
import { findProcess, findProcesses, waitUntil } from '../local-cluster/processes.ts'
import { removePath, renamePath } from '../../platform/files.ts'
import { copyDataDirectory, whilePaused } from '../local-cluster/node-copies.ts'
import { historiesPath } from './history-file.ts'

/** The timeout of each request that checks whether a disk can be lost safely. */
const requestMs = 2000

/** The path of a node's backup. A chaos run uses a separate path, so that it does not overwrite the user's backups. */
export function backupPath(dir: string, nodeId: number, owner: 'user' | 'run'): string {
  return join(historiesPath(dir), owner === 'user' ? 'backups' : 'run-backups', `node-${nodeId}`)
}

/**
 * Copies a node's directory. A running node is paused during the copy, so the result is equivalent to a machine
 * snapshot.
 */
export async function backUpDirectory(state: ClusterState, node: NodeState, backup: string): Promise<void> {
  if (!existsSync(node.dataDir)) throw new Failure(exit.notFound, `node ${node.id} has no data directory to copy.`)
  const found = await findProcess({ dir: state.dir, ...node })
  await whilePaused(state.dir, found === undefined ? [] : [found], () => copyDirectory(node.dataDir, backup))
  await flushPath(backup)
}

/** Replaces `to` with a copy of `from`. The old directory stays until the copy is complete. */
async function copyDirectory(from: string, to: string): Promise<void> {
  const partial = `${to}.partial`
  try {
    await removePath(partial)
    await createDirectory(dirname(to))
    await copyDataDirectory(from, partial)
    await removePath(to)
    await renamePath(partial, to)
  } catch (error) {
    await removePath(partial).catch(() => undefined)
    throw writeFailure(to, error)
  }
}

/** Kills a node, and deletes its directory or replaces it with a copy of `backup`. Returns whether it was running. */
export function replaceDirectory(dir: string, nodeId: number, backup: string | undefined): Promise<boolean> {
  // The lock prevents other commands from starting the node in the meantime.
  return withDirectoryLock(dir, async () => {
    const wasRunning = await killNode(dir, requireNode(await requireState(dir), nodeId))
    if (backup === undefined) await removePath(dataPath(dir, nodeId))
    else {
      await copyDirectory(backup, dataPath(dir, nodeId))
      await flushPath(dataPath(dir, nodeId))
    }
    return wasRunning
  })
}

/** Describes the data that may be lost with these nodes' disks. Waits up to `waitMs` for lagging replicas. */
export async function risksOfLosing(dir: string, ids: readonly number[], waitMs: number): Promise<readonly string[]> {
  let risks: readonly string[] = []
  await waitUntil(waitMs, async () => {
    risks = await currentRisks(await requireState(dir), ids)
    return risks.length === 0
  })
  return risks
}

async function currentRisks(state: ClusterState, ids: readonly number[]): Promise<readonly string[]> {
  const processes = await findProcesses(state)
  const running = state.nodes.filter(({ id }) => processes.get(id)?.paused === false).map(({ id }) => id)
  const brokers = await runningBrokers(state)
  const unknown = ['The cluster is not responding, so it is unknown whether other nodes have all the data.']
  if (brokers.length === 0) return unknown
  return queryNodes(brokers, requestMs, async (cluster) => {
    const { voters, highWatermark } = await describeQuorum(cluster, requestMs)
    const { topics } = await cluster.metadata(null)
    const partitions = topics.flatMap((topic) =>
      topic.partitions.map(({ partition, replicas, isr }) => ({ name: `${topic.name}/${partition}`, replicas, isr })),
    )
    return diskLossRisks(ids, { running, partitions, voters, highWatermark })
  }).catch(() => unknown)
}

/** Creates the failure for a command that would put data at risk. */
export function unsafeLossFailure(ids: readonly number[], advice: readonly string[]): Failure {
  return new Failure(exit.conflict, `the cluster may not survive losing the data on ${nodeNames(ids)}.`, {
    advice: advice.join('\n'),
  })
}

/** Returns the disk actions for a chaos run on the cluster in a directory. The actions throw Failure. */
export function diskActions(dir: string, waitMs: number): DiskActions {
  return {
    async untilRedundant(id) {
      const risks = await risksOfLosing(dir, [id], waitMs)
      if (risks.length > 0) throw unsafeLossFailure([id], risks)
    },
    async backUp(id) {
      const state = await requireState(dir)
      await backUpDirectory(state, requireNode(state, id), backupPath(dir, id, 'run'))
    },
    wipe: async (id) => void (await replaceDirectory(dir, id, undefined)),
    rollBack: async (id) => void (await replaceDirectory(dir, id, backupPath(dir, id, 'run'))),
  }
}

/** Deletes the backups that a run has made. */
export async function removeRunBackups({ dir, nodes }: ClusterState): Promise<void> {
  for (const { id } of nodes) await removePath(backupPath(dir, id, 'run'))
}
