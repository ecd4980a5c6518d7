/** Removes a temporary cluster if the command that owns it, such as `samsa exec`, is killed. */
import { spawnCleanup } from '../../../platform/process-trees.ts'

/**
 * Starts a process that outlives this one in order to stop the nodes and delete their directory, and returns the
 * function that dismisses it after a normal cleanup. "samsa down" also stops nodes that are paused or that the command
 * started. A node whose pid has not been recorded yet exits because its config file is gone.
 */
export function watchCluster(dir: string): () => void {
  const down = ['down', '--wipe', '--grace', '0.01', '--dir', dir]
  // Errors are ignored, because the watchdog matters only if this process is killed.
  const cleanup = spawnCleanup(dir, [process.execPath, process.argv[1] ?? '', ...down]).on('error', () => undefined)
  return () => void cleanup.kill('SIGKILL')
}
