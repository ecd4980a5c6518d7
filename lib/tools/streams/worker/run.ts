/** The implementation of `Program.run`. */
import type { ClientOptions } from '../../../client/api/client-options.ts'
import { Lifetime } from '../../../client/api/lifetime.ts'
import { openCluster } from '../../../client/api/open-cluster.ts'
import { warn } from '../../../common/system-deps.ts'
import type { Graph } from '../core/graph.ts'
import { runTasks } from './run-tasks.ts'

/** Options for `Program.run`: the client's connection options, and where to keep local state. */
export interface RunOptions extends Partial<ClientOptions> {
  /**
   * The directory for the local state of all programs, `.samsa/streams` by default. Missing state is restored from
   * Kafka.
   */
  readonly stateDir?: string
  /**
   * Keeps standby replicas of the state of other processes' tasks, so that this process can take them over immediately.
   */
  readonly standby?: boolean
  /** Continues with a table that was recreated, or with offsets that another application has committed. */
  readonly acceptInputs?: boolean
  /** Called with status messages, and with warnings about dropped records, which otherwise are process warnings. */
  readonly onMessage?: (text: string) => void
  /** Called with each error that is retried. */
  readonly onRetry?: (error: Error) => void
}

/** See `Program.run`. */
export async function runProgram(graph: Graph, options: RunOptions = {}): Promise<void> {
  const { bootstrapServers = '127.0.0.1:9092', stateDir = '.samsa/streams', standby = false, signal } = options
  const { onMessage = () => undefined, onRetry = () => undefined } = options
  const cluster = openCluster({ clientId: graph.name, ...options, bootstrapServers })
  const ended = new AbortController()
  const lifetime = new Lifetime(signal, () => Promise.resolve(ended.abort()))
  try {
    await lifetime.during(() =>
      runTasks(graph, {
        cluster,
        stateFolder: stateDir,
        hasStandbys: standby,
        acceptsInputs: options.acceptInputs,
        say: onMessage,
        warn: options.onMessage ?? ((text) => warn(`${graph.name}: ${text}`)),
        onRetry,
        signal: ended.signal,
      }),
    )
  } finally {
    await lifetime.close()
    cluster.close()
  }
}
