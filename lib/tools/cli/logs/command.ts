/** Registers `samsa logs`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareLogs } from './flags.ts'

export function addLogs(program: CliCommand): void {
  declareLogs(program).handler(async () => (await import('./logs.ts')).logs)
}
