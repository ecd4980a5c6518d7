/** The scenario of `samsa chaos run -- COMMAND`: the user's process, and the faults of the local cluster. */
import { once } from 'node:events'
import { describeFault } from '../../../common/fault-text.ts'
import type { Fault } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { hasProcessGroups, signalTree, spawnCommand } from '../../../platform/process-trees.ts'
import type { ObservedFault, Scenario } from '../../chaos/scenario.ts'
import { activeFaults } from '../../local-chaos/fault-injection.ts'
import { processesOf } from '../../local-chaos/node-processes.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { clusterVariables } from '../exec/cluster-variables.ts'

/** The time in which an interrupted script can undo the faults that only it knows. */
const graceMs = 5000
const observationTimeoutMs = 500

export function scenarioScript(command: readonly string[], initial: ClusterState, topic: string): Scenario {
  let previous = initial
  /** The last response of each broker. A broker that does not respond still has its faults. */
  const injected = new Map<NodeId, readonly Fault[]>()
  return {
    play: async (signal) =>
      runScript(command, { ...process.env, ...(await clusterVariables(initial)), SAMSA_CHAOS_TOPIC: topic }, signal),
    async observe() {
      const [before, state] = [previous, (previous = await requireState(initial.dir))]
      const processes = await processesOf(state)
      for (const [id, faults] of await activeFaults(state, observationTimeoutMs)) injected.set(id, faults)
      return state.nodes.flatMap(({ id, pid }): readonly ObservedFault[] => {
        const nodes = [id]
        // A new pid reveals a restart between two observations.
        if (processes.get(id) === 'gone' || before.nodes.some((node) => node.id === id && node.pid !== pid)) {
          injected.delete(id)
          return [{ kind: 'down', nodes, what: `node ${id} is down` }]
        }
        const faults = (injected.get(id) ?? []).map((fault) => ({
          kind: fault.kind,
          nodes,
          what: `node ${id}: ${describeFault(fault)}`,
        }))
        return processes.get(id) === 'paused'
          ? [...faults, { kind: 'pause', nodes, what: `node ${id} is paused` }]
          : faults
      })
    },
  }
}

async function runScript(command: readonly string[], env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  // Standard output is reserved for the verdict.
  const child = spawnCommand(command, { stdio: ['ignore', 2, 2], env, detached: hasProcessGroups })
  const kill = (): void => signalTree(child, 'SIGKILL')
  let timer: NodeJS.Timeout | undefined
  const interrupt = (): void => {
    signalTree(child, 'SIGTERM')
    timer = setTimeout(kill, graceMs)
  }
  signal.addEventListener('abort', interrupt)
  process.on('exit', kill)
  try {
    await once(child, 'exit')
    if (child.exitCode !== 0) throw new Error(`"${command[0]}" exited with ${child.exitCode ?? child.signalCode}`)
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', interrupt)
    process.off('exit', kill)
    // A background job of the script must not inject faults during the recovery.
    kill()
  }
}
