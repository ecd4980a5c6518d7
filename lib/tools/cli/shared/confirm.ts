/** Asks the user to confirm a risky change. */
import { createInterface } from 'node:readline/promises'
import { exit, Failure } from '../../common/failure.ts'
import { describeTarget, resolveTarget, type TargetFlags } from '../target/resolve.ts'
import { say } from './output.ts'

/** Throws Failure unless the user agrees. `change` completes "This will …", and `advice` is for scripts. */
export async function confirm(change: string, advice: string, flags: TargetFlags): Promise<void> {
  const place = `It applies to ${describeTarget(await resolveTarget(flags))}.`
  if (!process.stdin.isTTY) throw new Failure(exit.usage, `this would ${change}.`, { advice: `${advice}\n${place}` })
  say(`This will ${change}.\n${place}`)
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const answer = await terminal.question('Continue? [y/N] ')
  terminal.close()
  if (!/^y(es)?$/i.test(answer.trim())) throw new Failure(exit.failed, 'nothing was changed.')
}
