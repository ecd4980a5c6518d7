/** Asks the user to confirm a risky change. */
import { createInterface } from 'node:readline/promises'
import { exit, Failure } from '../../common/failure.ts'

/** Throws Failure unless the user agrees. `change` completes "This will …", and `advice` is for scripts. */
export async function confirm(change: string, advice: string): Promise<void> {
  if (!process.stdin.isTTY) throw new Failure(exit.usage, `this would ${change}.`, { advice })
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const answer = await terminal.question(`This will ${change}.\nContinue? [y/N] `)
  terminal.close()
  if (!/^y(es)?$/i.test(answer.trim())) throw new Failure(exit.failed, 'nothing was changed.')
}
