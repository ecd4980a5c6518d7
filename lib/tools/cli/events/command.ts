/** Registers `samsa events`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareEvents } from './flags.ts'

export function addEvents(program: CliCommand): void {
  declareEvents(program).handler(async () => (await import('./events.ts')).events)
}
