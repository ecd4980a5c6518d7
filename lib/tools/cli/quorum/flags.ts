/** Declares the arguments and flags of `samsa quorum`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'

export const declareDescribe = (quorum: CliCommand) =>
  quorum
    .command('describe')
    .description('show leader, voters and observers')
    .option('--bootstrap-controller <addresses>', 'ask these controller listeners, for example if no broker is running')
    .clientOptions()
    .examples('samsa quorum describe', 'samsa quorum describe --bootstrap-controller 127.0.0.1:10092')

export type QuorumDescribeFlags = FlagsOf<typeof declareDescribe>

export const declareRecover = (quorum: CliCommand) =>
  quorum
    .command('recover')
    .description('make a stopped node the only voter, after a restore or the loss of the majority')
    .requiredOption('--data <directory>', 'data directory of the stopped node')
    .option('--metadata-from <directory>', 'take the metadata from another stopped node, such as a broker')
    .option('--node-id <id>', 'with --metadata-from: create --data as a new directory for this controller', integer(0))
    .option('--execute', 'modify the data directory; without this flag, the command only shows what would happen')
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .note(
      'Stop all nodes first, and recover only one directory. Metadata changes that only other nodes stored are lost.',
    )
    .examples('samsa quorum recover --data /var/lib/samsa', 'samsa quorum recover --data /var/lib/samsa --execute')

export type RecoverFlags = FlagsOf<typeof declareRecover>
