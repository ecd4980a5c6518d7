/** `samsa quorum …` */
import type { CliCommand, FlagsOf } from '../command.ts'

const recover = (quorum: CliCommand) =>
  quorum
    .command('recover')
    .description('make a stopped node the only voter, after the majority of the voters has been lost')
    .requiredOption('--data <directory>', 'data directory of the stopped node')
    .option('--metadata-from <directory>', 'take the metadata from another stopped node, such as a broker')
    .option('--execute', 'change the directory; without it, the command only shows what would happen')
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .note('Use it only if the other voters cannot be brought back. Changes that only they had are lost.')
    .examples('samsa quorum recover --data /var/lib/samsa', 'samsa quorum recover --data /var/lib/samsa --execute')

export type RecoverFlags = FlagsOf<typeof recover>

export function addQuorum(program: CliCommand): void {
  const quorum = program.command('quorum').description('show and change the voters of the metadata quorum')
  const load = () => import('../admin/quorum.ts')
  quorum
    .command('describe')
    .description('show leader, voters and observers')
    .clientOptions()
    .examples('samsa quorum describe')
    .handler(async () => (await load()).quorumDescribe)
  quorum
    .command('add-voter')
    .description('make an observer a voter')
    .argument('<node>', 'id of the observer, or ID@HOST:PORT:DIRECTORY')
    .dryRunOption()
    .clientOptions()
    .examples('samsa quorum add-voter 4')
    .handler(async () => (await load()).quorumAddVoter)
  quorum
    .command('remove-voter')
    .description('make a voter an observer')
    .argument('<node>', 'id of the voter, or ID@HOST:PORT:DIRECTORY')
    .dryRunOption()
    .clientOptions()
    .examples('samsa quorum remove-voter 4')
    .handler(async () => (await load()).quorumRemoveVoter)
  quorum
    .command('transfer')
    .description('hand leadership to another voter')
    .argument('<node>', 'id of the voter')
    .dryRunOption()
    .clientOptions()
    .examples('samsa quorum transfer 2')
    .handler(async () => (await load()).quorumTransfer)
  recover(quorum).handler(async () => (await import('../storage/recover-quorum.ts')).quorumRecover)
}
