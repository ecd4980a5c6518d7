/** Registers `samsa leader elect`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareLeaderElect } from './flags.ts'

export function addLeader(program: CliCommand): void {
  const leader = program.command('leader').description('elect partition leaders')
  declareLeaderElect(leader).handler(async () => (await import('./elect.ts')).leaderElect)
}
