/** Registers `samsa node` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareNodeRestart, declareNodeStop } from '../restart/flags.ts'
import { declareNodeStart } from './flags.ts'

export function addNode(program: CliCommand): void {
  const node = program.command('node').description('run a single node, or stop and restart nodes of a local cluster')
  const load = () => import('../restart/restart.ts')
  declareNodeStart(node).handler(async () => (await import('./start.ts')).nodeStart)
  declareNodeStop(node).handler(async () => (await load()).nodeStop)
  declareNodeRestart(node).handler(async () => (await load()).nodeRestart)
}
