/** `samsa exec`: runs a command against a temporary cluster. */
import type { ExecFlags } from './flags.ts'
import { mkdtemp, rm } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { exit } from '../../common/failure.ts'
import { logPath, olderLogPath, statePath } from '../../local-cluster/cluster-files.ts'
import { rejectReservedKeys } from '../../local-cluster/node-config.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { nodeFaults } from '../chaos/fault-words.ts'
import { say } from '../shared/output.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { exitWithSignal } from '../../../platform/signals.ts'
import { clusterVariables } from './cluster-variables.ts'
import { type CommandEnding, requireCommand, runCommand } from './command-process.ts'
import { emptyFolder, killNodes, removal, startTemporaryCluster, topicCreator } from './temporary-cluster.ts'
import { watchCluster } from './watchdog.ts'

/** Starts the cluster and creates its topics, runs the command, and returns the command's exit code. */
export async function exec(command: readonly string[], flags: ExecFlags): Promise<number> {
  rejectReservedKeys(flags.set ?? [])
  requireCommand(command)
  // The size of a saved cluster is not known yet, so `startFaults` checks it.
  if (flags.faults !== undefined)
    nodeFaults(flags.faults, flags.from === undefined ? (flags.nodes ?? flags.racks?.length ?? 1) : Infinity)
  const createTopics = await topicCreator(flags.topics, flags.timeout)
  const dir = await mkdtemp(join(tmpdir(), 'samsa-exec-'))
  const dismissWatchdog = watchCluster(dir)
  let ending: CommandEnding | undefined
  let keepsLogs = true
  try {
    const state = await startTemporaryCluster(dir, flags)
    keepsLogs = false
    const outcome = await createTopics(state)
    if (outcome !== exit.ok) return outcome
    const faults = flags.faults === undefined ? undefined : await startFaults(state, flags)
    const variables = { ...process.env, ...(await clusterVariables(state, flags.env)) }
    ending = await runCommand(command, variables)
    await faults?.report()
    keepsLogs = ending.code !== 0 && !ending.interrupted
    if (keepsLogs && faults === undefined && flags.kafkaTiming !== true) {
      const note = await (await import('./unplanned-failovers.ts')).unplannedFailoverNote(state)
      if (note !== undefined) say(note)
    }
  } finally {
    const state = await killNodes(dir)
    if (state !== undefined && keepsLogs) {
      const logs = state.nodes.flatMap(({ id }) => [logPath(dir, id), olderLogPath(dir, id)])
      await emptyFolder(dir, [statePath(dir), ...logs])
      // If the cluster failed to start, that error already includes the log path.
      if (ending !== undefined)
        say(`samsa: the logs of the nodes are kept in ${dir}: "samsa logs --dir ${quoteForShell(dir)}" prints them.`)
    } else await rm(dir, removal)
    dismissWatchdog()
  }
  if (ending.signal === null) return ending.code ?? exit.failed
  exitWithSignal(ending.signal)
  return 128 + constants.signals[ending.signal]
}

/** Injects faults until `report` is called, which prints when each fault occurred. */
async function startFaults(state: ClusterState, { faults = '', seed = systemRandom.below(1_000_000_000) }: ExecFlags) {
  const { SuiteFaults, watchSettings } = await import('./suite-faults.ts')
  const kinds = nodeFaults(faults, state.nodes.length)
  const describeSettings = await watchSettings(state)
  const running = new SuiteFaults(state, kinds, seed)
  return {
    report: async (): Promise<void> => {
      const lines = await running.end()
      say(
        `samsa: faults while the command ran (--seed ${seed}):${lines.length === 0 ? ' none, the command finished too quickly' : ''}`,
      )
      for (const line of lines) say(line)
      const settings = await describeSettings()
      if (lines.length > 0) for (const line of settings) say(line)
    },
  }
}
