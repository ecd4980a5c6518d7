/** The notice of the commands that show only a local cluster. */
import { say } from '../shared/output.ts'
import type { ComputedFlags } from './resolve.ts'

/** Warns if SAMSA_PROFILE sends other commands to another cluster. */
export function reportIgnoredProfile({ isDirNamed }: ComputedFlags): void {
  const name = process.env['SAMSA_PROFILE']
  if (name && isDirNamed !== true)
    say(
      `samsa: warning: this command ignores SAMSA_PROFILE, and shows the local cluster. Use "samsa ui --profile ${name}".`,
    )
}
