/** Registers `samsa redrive`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareRedrive } from './flags.ts'

export function addRedrive(program: CliCommand): void {
  declareRedrive(program).handler(async () => (await import('./redrive.ts')).redrive)
}
