/** Connects a chaos run to the processes of a local cluster. */
import type { ChaosDeps } from '../chaos/deps.ts'
import { scheduleActions } from '../chaos/fault-commands.ts'
import { type ClusterState, requireState } from '../local-cluster/cluster-state.ts'
import { localClientDeps } from '../local-cluster/node-client.ts'
import { activeController } from '../local-cluster/node-targets.ts'
import { localNodes } from './local-nodes.ts'
import { watchCrashes } from './node-crashes.ts'
import { processesOf, usageOf } from './node-processes.ts'

/** Returns the dependencies of a run that saves no history. */
export function localRunDeps(state: ClusterState, warn: (message: string) => void): ChaosDeps {
  return {
    client: localClientDeps(state.dir),
    actions: scheduleActions(() => localNodes(state.dir, { timeout: 30, warn })),
    controller: () => activeController(state, 1500).catch(() => undefined),
    processes: async () => processesOf(await requireState(state.dir)),
    watchCrashes: () => watchCrashes(state.dir),
    usage: async () => usageOf(await requireState(state.dir)),
    append: () => undefined,
  }
}
