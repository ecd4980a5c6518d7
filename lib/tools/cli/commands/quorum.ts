/** `samsa quorum …` */
import type { CliCommand, FlagsOf } from '../command.ts'

const recover = (quorum: CliCommand) =>
  quorum
    .command('recover')
    .description('make a stopped node the only voter, after the majority of the voters has been lost')
    .requiredOption('--data <directory>', 'data directory of the stopped node')
    .option('--metadata-from <directory>', 'take the metadata from another stopped node, such as a broker')
    .option('--execute', 'modify the data directory; without this flag, the command only shows what would happen')
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .note(
      'Use this command only if the other voters cannot be restored. Metadata changes that only they stored are lost.',
    )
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
    .description('promote an observer to a voter')
    .argument('<node>', 'id of the observer, or ID@HOST:PORT:DIRECTORY')
    .dryRunOption()
    .clientOptions()
    .examples('samsa quorum add-voter 4')
    .handler(async () => (await load()).quorumAddVoter)
  quorum
    .command('remove-voter')
    .description('demote a voter to an observer')
    .argument('<node>', 'id of the voter, or ID@HOST:PORT:DIRECTORY')
    .dryRunOption()
    .clientOptions()
    .examples('samsa quorum remove-voter 4')
    .handler(async () => (await load()).quorumRemoveVoter)
  quorum
    .command('transfer')
    .description('transfer leadership to another voter')
    .argument('<node>', 'id of the voter')
    .dryRunOption()
    .clientOptions()
    .examples('samsa quorum transfer 2')
    .handler(async () => (await load()).quorumTransfer)
  recover(quorum).handler(async () => (await import('../storage/recover-quorum.ts')).quorumRecover)
}
