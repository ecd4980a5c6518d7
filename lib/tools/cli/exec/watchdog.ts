/** Removes a temporary cluster if the command that owns it, such as `samsa exec`, is killed. */
import { spawnCleanup } from '../../../platform/process-trees.ts'

/**
 * A process that outlives this one in order to stop the nodes, and to delete their directory. "samsa
 * down" also stops nodes that are paused or that the command started. A node whose pid has not been recorded yet exits
 * because its config file is gone.
 */
export class Watchdog {
  readonly #cleanup

  constructor(dir: string) {
    const down = ['down', '--wipe', '--grace', '0.01', '--dir', dir]
    this.#cleanup = spawnCleanup(dir, [process.execPath, process.argv[1] ?? '', ...down])
    // Errors are ignored, because the watchdog matters only if "samsa exec" is killed.
    this.#cleanup.on('error', () => undefined)
  }

  /** Stops the watchdog after a normal cleanup. */
  dismiss(): void {
    this.#cleanup.kill('SIGKILL')
  }
}
