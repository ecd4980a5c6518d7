/** The nodes of a local cluster as targets of faults, and the files in which its commands remember those faults. */
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Repair } from '../../common/fault-table.ts'
import type { NodeId, Timestamp } from '../../common/ids.ts'
import { createDirectory } from '../../platform/durable-files.ts'
import type { FaultNodes } from '../chaos/fault-nodes.ts'
import { requireNode, requireState } from '../local-cluster/cluster-state.ts'
import { activeController, groupCoordinator, partitionLeaders } from '../local-cluster/node-targets.ts'
import { healNodes, inject } from './fault-injection.ts'
import { historiesPath } from './history-file.ts'
import { type ActionOptions, actOnNodes, type NodeOutcome } from './node-actions.ts'
import { processesOf } from './node-processes.ts'

/** Returns the nodes of the cluster in `folder`. Each call reads the state again, as a restart changes a pid. */
export async function localNodes(folder: string, options: ActionOptions): Promise<FaultNodes<NodeOutcome>> {
  const initial = await requireState(folder)
  const [{ dir }, timeoutMs] = [initial, options.timeout * 1000]
  // Each node and repair has its own file, so concurrent commands need no lock.
  const rolePath = (repair: Repair, id: NodeId): string => join(historiesPath(dir), `${repair}-${id}.role`)
  return {
    members: initial.nodes.map(({ id, port, votes, rack }) => ({ id, isBroker: port !== null, isVoter: votes, rack })),
    timeoutMs,
    requireNode: (id) => void requireNode(initial, id),
    states: async () => processesOf(await requireState(dir)),
    controller: async () => activeController(await requireState(dir), timeoutMs),
    leaders: async (topic) => partitionLeaders(await requireState(dir), topic, timeoutMs),
    coordinator: async (groupId) => groupCoordinator(await requireState(dir), groupId, timeoutMs),
    async act(action, ids, selection) {
      const state = await requireState(dir)
      const nodes = ids.map((id) => requireNode(state, id))
      if (action === 'heal') return healNodes(state, nodes, timeoutMs)
      if (action !== 'start' && action !== 'resume') await recordFault(dir)
      return actOnNodes(action, state, nodes, options, selection === 'all')
    },
    async inject(injection) {
      const state = await requireState(dir)
      await recordFault(dir)
      return inject(state, injection, timeoutMs)
    },
    roleOf: (repair, id) => readFile(rolePath(repair, id), 'utf8').catch(() => undefined),
    async setRole(repair, id, role) {
      if (role === undefined) return rm(rolePath(repair, id), { force: true })
      await createDirectory(historiesPath(dir))
      await writeFile(rolePath(repair, id), role)
    },
    tolerate(failure) {
      throw failure
    },
    warn: (message) => options.warn(`Warning: ${message}`),
  }
}

const firstFaultPath = (dir: string): string => join(historiesPath(dir), 'first-fault.time')

/** Records the time of a cluster's first fault. Errors are ignored, because a full disk must not prevent a fault. */
export async function recordFault(dir: string): Promise<void> {
  await createDirectory(historiesPath(dir))
    .then(() => writeFile(firstFaultPath(dir), String(Date.now()), { flag: 'wx' }))
    .catch(() => undefined)
}

/** Returns when the first fault was injected into a cluster, or Infinity if there was none. */
export function firstFaultTime(dir: string): Promise<Timestamp> {
  return readFile(firstFaultPath(dir), 'utf8').then(Number, () => Infinity)
}
