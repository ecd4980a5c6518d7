/** Cleans up the cluster and the command if `samsa exec` is killed. */
import { spawn } from 'node:child_process'
import { dirname } from 'node:path'

/**
 * Waits for the pipe to close, and then cleans up. This is a shell script because a shell starts quickly. "samsa down"
 * also stops nodes that are paused or that the command started. A node whose pid has not been recorded yet exits
 * because its config file is gone.
 */
const script = `
command=
while read -r line; do command=$line; done
rm -f "$0"/*.properties
[ -z "$command" ] || kill -s TERM -- $command
"$@"
[ -z "$command" ] || kill -s KILL -- $command
rm -rf "$0"
`

/** A process that outlives this one in order to stop the command and the nodes, and to delete their directory. */
export class Watchdog {
  readonly #shell

  constructor(dir: string) {
    const down = ['down', '--wipe', '--grace', '0.01', '--dir', dir]
    this.#shell = spawn('/bin/sh', ['-c', script, dir, process.execPath, process.argv[1] ?? '', ...down], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
      cwd: dirname(dir),
    })
    // Errors are ignored, because the watchdog matters only if "samsa exec" is killed.
    this.#shell.on('error', () => undefined)
    this.#shell.stdin.on('error', () => undefined)
  }

  /** Sets the pids (or negated process group ids) to terminate. Call it without arguments once they have exited. */
  watch(...targets: readonly number[]): void {
    this.#shell.stdin.write(`${targets.join(' ')}\n`)
  }

  /** Stops the watchdog after a normal cleanup. */
  dismiss(): void {
    this.#shell.kill('SIGKILL')
  }
}
