/**
 * Restarts a node inside its process after it has detected a fork. Every component has state that derives from the
 * discarded metadata, so replacing all of them is the only simple way to continue, and it needs no supervisor.
 */
import { type NodeOptions, type RunningNode, stoppedEarly } from './types.ts'

/** Thrown by a startup that has detected a fork, after the node has been shut down. */
export class RestartNeeded extends Error {
  override readonly name = 'RestartNeeded'
}

/** Starts one run of a node. It calls `restart` if it detects a fork after it has started. */
export type StartRun = (options: NodeOptions, restart: () => void) => Promise<RunningNode>

/** Returns a node that delegates to its current run. */
export async function withRestarts(options: NodeOptions, startRun: StartRun): Promise<RunningNode> {
  const stopping = new AbortController()
  let restarting: Promise<void> = Promise.resolve()
  const start = async (runOptions: NodeOptions): Promise<RunningNode> => {
    for (;;) {
      if (stopping.signal.aborted) throw stoppedEarly()
      try {
        return await startRun(runOptions, restart)
      } catch (error) {
        if (!(error instanceof RestartNeeded)) throw error
      }
    }
  }
  const restart = (): void => {
    restarting = (async () => {
      await run.kill()
      run = await start({ ...options, stop: stopping.signal })
      Object.assign(node, run, ends)
    })().catch((error: Error) => (stopping.signal.aborted ? undefined : options.onFailure(error)))
  }
  const end = async (how: 'stop' | 'kill'): Promise<void> => {
    stopping.abort()
    await Promise.all([run[how](), restarting.then(() => run[how]())])
  }
  const ends = { stop: () => end('stop'), kill: () => end('kill') }
  let run = await start(options)
  const node = { ...run, ...ends }
  return node
}
