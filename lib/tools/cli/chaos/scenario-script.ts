/** The scenario of `samsa chaos run -- COMMAND`: the user's process, and the faults of the local cluster. */
import type { Fault } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { startCommand } from '../../../platform/user-command.ts'
import { faultsOfNode, type Scenario } from '../../chaos/scenario.ts'
import { activeFaults } from '../../local-cluster/active-faults.ts'
import { processesOf } from '../../local-chaos/node-processes.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { clusterVariables } from '../exec/cluster-variables.ts'

/** The destination of the script's output. Standard output is reserved for the verdict. */
type Output = 2 | 'ignore'

const observationTimeoutMs = 500

export function scenarioScript(
  command: readonly string[],
  initial: ClusterState,
  topic: string,
  output: Output = 2,
): Scenario {
  let previous = initial
  /** The last response of each broker. A broker that does not respond still has its faults. */
  const injected = new Map<NodeId, readonly Fault[]>()
  return {
    play: async (signal) =>
      runScript(
        command,
        { ...process.env, ...(await clusterVariables(initial)), SAMSA_CHAOS_TOPIC: topic },
        output,
        signal,
      ),
    async observe() {
      const [before, state] = [previous, (previous = await requireState(initial.dir))]
      const processes = await processesOf(state)
      for (const [id, faults] of await activeFaults(state, observationTimeoutMs)) injected.set(id, faults)
      return state.nodes.flatMap(({ id, pid }) => {
        // A new pid reveals a restart between two observations.
        const hasRestarted = before.nodes.some((node) => node.id === id && node.pid !== pid)
        const process = hasRestarted ? 'gone' : processes.get(id)
        if (process === 'gone') injected.delete(id)
        return faultsOfNode(id, process, injected.get(id) ?? [])
      })
    },
  }
}

async function runScript(
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  output: Output,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return
  const script = await startCommand(command, { stdio: ['ignore', output, output], env })
  const kill = (): void => script.signal('SIGKILL')
  // The grace period lets an interrupted script undo the faults that only it knows.
  const interrupt = (): void => void script.stop()
  signal.addEventListener('abort', interrupt)
  process.on('exit', kill)
  try {
    const ending = await script.exited
    if (ending.code !== 0) throw new Error(`"${command[0]}" exited with ${ending.code ?? ending.signal}`)
  } finally {
    signal.removeEventListener('abort', interrupt)
    process.off('exit', kill)
    // A background job of the script must not inject faults during the recovery.
    kill()
  }
}
