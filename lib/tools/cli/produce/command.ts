/** Registers `samsa produce`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareProduce } from './flags.ts'

export function addProduce(program: CliCommand): void {
  declareProduce(program).handler(async () => (await import('./produce.ts')).produce)
}
