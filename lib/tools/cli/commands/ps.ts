/** `samsa ps` */
import type { CliCommand, FlagsOf } from '../command.ts'

const ps = (program: CliCommand) =>
  program
    .command('ps')
    .description('list the clusters that are running on this machine')
    .option('--json', 'print JSON')
    .examples('samsa ps')

export type PsFlags = FlagsOf<typeof ps>

export function addPs(program: CliCommand): void {
  ps(program).handler(async () => (await import('../local-cluster/ps.ts')).ps)
}
