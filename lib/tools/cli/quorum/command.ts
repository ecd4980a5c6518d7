/** Registers `samsa quorum` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareDescribe, declareRecover } from './flags.ts'

export function addQuorum(program: CliCommand): void {
  const quorum = program.command('quorum').description('show and change the voters of the metadata quorum')
  const load = () => import('./quorum.ts')
  declareDescribe(quorum).handler(async () => (await load()).quorumDescribe)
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
  declareRecover(quorum).handler(async () => (await import('./recover.ts')).quorumRecover)
}
