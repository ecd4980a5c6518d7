/** `samsa stream run` */
import type { StreamRunFlags } from './flags.ts'
import { join } from 'node:path'
import { keepHeapSmall } from '../../../node/start/process/garbage-collection.ts'
import { runTasks } from '../../streams/worker/run-tasks.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit } from '../../common/failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { say } from '../shared/output.ts'
import { loadProgram } from './load-program.ts'
import { runProcesses } from './processes.ts'
import { startupFailure, warnOfMissingTransactions } from '../shared/startup-failure.ts'
import { programFailure } from './program-failure.ts'

/** Runs the application in this process, or in several child processes. */
export async function streamRun(file: string, flags: StreamRunFlags): Promise<number> {
  const { processes = 1, standby = false, verbose = false, dir } = flags
  const graph = await loadProgram(file)
  if (processes > 1) return runProcesses(processes)
  keepHeapSmall()
  const ended = new AbortController()
  // A child started by --processes exits together with its parent.
  process.once('disconnect', () => ended.abort())
  try {
    await withCluster(flags, async (cluster, timeoutMs) => {
      await warnOfMissingTransactions(cluster, timeoutMs)
      // Before this point there is nothing to clean up, so a signal simply terminates the process.
      const interrupted = onInterrupt(() => ended.abort(), ['SIGINT', 'SIGTERM'])
      await runTasks(graph, {
        cluster,
        stateFolder: join(dir, 'streams'),
        hasStandbys: standby,
        signal: ended.signal,
        say: (text) => say(`${graph.name}: ${text}`),
        onRetry: (error) => verbose && say(`${graph.name}: ${error.message} Retrying.`),
      })
        .catch((error: unknown) => {
          throw startupFailure(programFailure(error, graph.name), `stream ${file}`)
        })
        .finally(interrupted.removeListeners)
    })
  } finally {
    if (process.connected) process.disconnect()
  }
  return exit.ok
}
