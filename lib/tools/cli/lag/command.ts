/** Registers `samsa lag`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareLag } from './flags.ts'

export function addLag(program: CliCommand): void {
  declareLag(program).handler(async () => (await import('../group/lag.ts')).lag)
}
