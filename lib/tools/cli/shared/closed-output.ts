/** Handles errors of the standard streams, so that the exit code always describes the command's work. */
import { hangUp } from '../../../platform/signals.ts'
import { exit } from '../../common/failure.ts'
import type { ClosedOutputRule } from './effects.ts'

let rule: ClosedOutputRule = 'finish'

/** Sets the rule of the command that is about to run. */
export function setClosedOutputRule(next: ClosedOutputRule): void {
  rule = next
}

/** Applies the rule if stdout is closed. Any other error of stdout is a failure, and errors of stderr are ignored. */
export function handleOutputErrors(): void {
  let hasFailed = false
  process.stderr.on('error', () => undefined)
  process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    const isClosed = code === 'EPIPE'
    if (isClosed && rule === 'succeed') process.exit(exit.ok)
    if ((isClosed && rule === 'finish') || hasFailed) return
    hasFailed = true
    // A command that cleans up after a signal must also do so after its terminal has been closed.
    if (code === 'EIO' && process.stdout.isTTY && rule !== 'finish') return hangUp()
    process.stderr.write(`samsa: cannot write the output: ${isClosed ? 'the reader has closed it.' : message}\n`)
    if (rule !== 'finish') process.exit(exit.failed)
    process.once('exit', (exitCode) => (process.exitCode = exitCode || exit.failed))
  })
}
