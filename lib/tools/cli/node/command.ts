/** Registers `samsa node start`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareNodeStart } from './flags.ts'

export function addNode(program: CliCommand): void {
  const node = program.command('node').description('run a single node')
  declareNodeStart(node).handler(async () => (await import('./start.ts')).nodeStart)
}
