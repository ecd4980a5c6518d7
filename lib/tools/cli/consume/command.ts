/** Registers `samsa consume`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareConsume } from './flags.ts'

export function addConsume(program: CliCommand): void {
  declareConsume(program).handler(async () => (await import('./consume.ts')).consume)
}
