/** Registers `samsa down`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareDown } from './flags.ts'

export function addDown(program: CliCommand): void {
  declareDown(program).handler(async () => (await import('./down.ts')).down)
}
