/** The scenario of `samsa chaos run -- COMMAND`: the user's process, and the faults of the local cluster. */
import type { Fault } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { startCommand, startRepairScript, type UserCommand } from '../../../platform/user-command.ts'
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
    play: async (signal, replicas) =>
      runScript(command, { ...(await clusterVariables(initial)), ...runVariables(topic, replicas) }, output, signal),
    async observe() {
      // A node that dies delays this request, so the processes are read after it.
      for (const [id, faults] of await activeFaults(previous, observationTimeoutMs)) injected.set(id, faults)
      const [before, state] = [previous, (previous = await requireState(initial.dir))]
      const processes = await processesOf(state)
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

/** Returns the variables that describe a run to its script. */
export function runVariables(topic: string, [leader, ...followers]: readonly NodeId[]): NodeJS.ProcessEnv {
  return { SAMSA_CHAOS_TOPIC: topic, SAMSA_CHAOS_LEADER: String(leader), SAMSA_CHAOS_FOLLOWERS: followers.join(' ') }
}

/** Runs the command of a local scenario with additional variables. Rejects if it fails. */
async function runScript(
  command: readonly string[],
  variables: NodeJS.ProcessEnv,
  output: Output,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return
  const script = await startCommand(command, {
    stdio: ['ignore', output, output],
    env: { ...process.env, ...variables },
  })
  const kill = (): void => script.signal('SIGKILL')
  process.on('exit', kill)
  try {
    await awaitScript(script, command, signal)
  } finally {
    process.off('exit', kill)
    // A background job of the script must not inject faults during the recovery.
    kill()
  }
}

/** Runs the command of a remote scenario. The processes that it leaves behind may be brokers, so they keep running. */
export async function runRemoteScript(
  command: readonly string[],
  variables: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return
  const script = await startRepairScript(command, { stdio: ['ignore', 2, 2], env: { ...process.env, ...variables } })
  await awaitScript(script, command, signal)
}

async function awaitScript(
  script: Pick<UserCommand, 'exited' | 'stop'>,
  [program]: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // The grace period lets an interrupted script undo the faults that only it knows.
  const interrupt = (): void => void script.stop()
  if (signal.aborted) interrupt()
  signal.addEventListener('abort', interrupt)
  const ending = await script.exited
  signal.removeEventListener('abort', interrupt)
  if (ending.code !== 0) throw new Error(`"${program}" exited with ${ending.code ?? ending.signal}`)
}
