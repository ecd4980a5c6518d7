/** Output of `--dry-run`: the changes that a command would make, and the checks that a dry run cannot perform. */
import type { ClientFlags } from './base-command.ts'
import { usageFailure } from '../../common/failure.ts'
import { print, printJson, say } from './output.ts'

/** Flags of commands with `dryRunOption`. */
export interface DryRunFlags extends ClientFlags {
  readonly dryRun?: true
}

/** A `notChecked` entry. For most changes, the Kafka protocol cannot check permissions without applying the change. */
export const permission = 'whether you have permission'

/** The changes that a command would make. */
export interface Preview {
  /** The document that the command would print with `--json`. */
  readonly json: object
  /** The changes. Each is printed after "Would ". */
  readonly would: readonly string[]
  /** The skipped checks, printed after "Not checked: ". Empty if the cluster validated the request. */
  readonly notChecked: readonly string[]
}

/** Prints the result of a dry run. */
export function showPreview({ json, would, notChecked }: Preview, flags: Pick<ClientFlags, 'json'>): void {
  if (flags.json === true) return printJson({ ...json, dryRun: true, notChecked })
  for (const change of would) print(`Would ${change}`)
  if (would.length === 0) say('Nothing would change.')
  else if (notChecked.length === 0) say('The cluster checked this, and changed nothing.')
  else say(`Nothing was changed. Not checked: ${notChecked.join(', and ')}.`)
}

/** Throws Failure if both `--dry-run` and `--execute` are given. */
export function rejectDryRunWithExecute({
  dryRun,
  execute,
}: {
  readonly dryRun?: true
  readonly execute?: true
}): void {
  if (execute === true && dryRun === true)
    throw usageFailure('--dry-run and --execute cannot be used together.', 'Without --execute nothing is changed.')
}

/** Returns the mode in which a command runs its change. */
export function modeOf({ dryRun }: DryRunFlags): 'validate' | 'perform' {
  return dryRun === true ? 'validate' : 'perform'
}
