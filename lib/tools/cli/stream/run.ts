/** `samsa stream run` */
import type { StreamRunFlags } from './flags.ts'
import { setMaxListeners } from 'node:events'
import { join } from 'node:path'
import { keepHeapSmall } from '../../../node/start/process/garbage-collection.ts'
import { runTasks } from '../../streams/worker/run-tasks.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit } from '../../common/failure.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { say } from '../shared/output.ts'
import { visible } from '../../common/visible-text.ts'
import { sourceTopics } from '../../streams/plan.ts'
import { InputWarnings } from './input-warnings.ts'
import { loadPrograms } from './load-program.ts'
import { runProcesses } from './processes.ts'
import { startupFailure, warnOfMissingTransactions } from '../shared/startup-failure.ts'
import { programFailure } from './program-failure.ts'
import { isIntermediate } from '../../../sql/syntax.ts'

/** Runs the application in this process, or in several child processes. */
export async function streamRun(file: string, flags: StreamRunFlags): Promise<number> {
  const { processes = 1, standby = false, verbose = false, dir } = flags
  const { graphs, statements = [], prepare, reword = (text) => text } = await loadPrograms(file, flags.only)
  if (processes > 1) return runProcesses(processes)
  keepHeapSmall()
  const ended = new AbortController()
  setMaxListeners(Infinity, ended.signal)
  // A child started by --processes exits together with its parent.
  process.once('disconnect', () => ended.abort())
  try {
    await withCluster(flags, async (cluster, timeoutMs) => {
      await warnOfMissingTransactions(cluster, timeoutMs)
      await prepare?.(cluster, flags.registry, timeoutMs).catch((error: unknown) => {
        throw startupFailure(error, `stream ${file}`)
      })
      // Before this point there is nothing to clean up, so a signal simply terminates the process.
      const interrupted = onInterrupt(() => ended.abort(), ['SIGINT', 'SIGTERM'])
      const runs = graphs.map((graph) =>
        runTasks(graph, {
          cluster,
          stateFolder: join(dir, 'streams'),
          hasStandbys: standby,
          acceptsInputs: flags.acceptInputs,
          requiresOutputs: isIntermediate(graph.name, statements),
          signal: ended.signal,
          say: (text) => say(`${graph.name}: ${reword(text)}`),
          onRetry: (error) => verbose && say(`${graph.name}: ${error.message} Retrying.`),
        }).catch((error: unknown) => {
          // The other programs of the file commit and stop too, so that the failure is noticed.
          ended.abort()
          throw startupFailure(programFailure(error, graph.name, reword), `stream ${file}`)
        }),
      )
      const inputs = new InputWarnings(cluster, sourceTopics(graphs.flatMap(({ steps }) => steps)))
      // The runs decide the outcome, and the end of the command closes the connections of this reader.
      inputs
        .follow(({ topic, message }) => say(`Warning about "${topic}": ${visible(message)}.`), ended.signal)
        .catch(() => undefined)
      await Promise.allSettled(runs)
      ended.abort()
      interrupted.removeListeners()
      await Promise.all(runs)
    })
  } finally {
    if (process.connected) process.disconnect()
  }
  return exit.ok
}
