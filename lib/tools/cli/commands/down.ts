/** `samsa down` */
import type { CliCommand, FlagsOf } from '../command.ts'
import { positiveNumber } from '../parsers.ts'

const down = (program: CliCommand) =>
  program
    .command('down')
    .summary('stop the cluster; --wipe deletes its data')
    .description('stop a local cluster that "samsa up" started')
    .option('--wipe', 'also delete all its data')
    .option('--grace <seconds>', 'how long to wait for a graceful shutdown before a node is killed', positiveNumber, 15)
    .dryRunOption('only show which nodes would stop, and what --wipe would delete')
    .dirOptions()
    .examples('samsa down', 'samsa down --wipe')

export type DownFlags = FlagsOf<typeof down>

export function addDown(program: CliCommand): void {
  down(program).handler(async () => (await import('../local-cluster/down.ts')).down)
}
