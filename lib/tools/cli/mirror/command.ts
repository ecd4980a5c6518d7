/** Registers `samsa mirror`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareMirror } from './flags.ts'

export function addMirror(program: CliCommand): void {
  declareMirror(program).handler(async () => (await import('./mirror.ts')).mirror)
}
