/** Registers `samsa save`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareSave } from './flags.ts'

export function addSave(program: CliCommand): void {
  declareSave(program).handler(async () => (await import('./save.ts')).save)
}
