/** Declares the arguments and flags of `samsa storage`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import { topicOrPartition, topicPartition } from '../shared/parsers.ts'

const dataOption = ['--data <directory>', 'read the data of a stopped node, such as .samsa/node-1'] as const

export const declareLogDump = (storage: CliCommand, name: string) =>
  storage
    .command('dump')
    .description('print the batches of a partition: offsets, epochs, producers, codecs')
    .argument('<partition>', 'TOPIC/PARTITION', topicPartition)
    .option('--from <offset>', 'start at the batch with this offset (default: the first)', integer(0))
    .option('-n, --max <count>', 'maximum number of batches', integer(1))
    .option('--batches', 'print batches only (the default)')
    .option('--records', 'also print the records of each batch')
    .option('--node <id>', 'read the replica on this node (default: the leader)', integer(0))
    .option(...dataOption)
    .clientOptions()
    .examples(
      `samsa ${name} dump orders/3`,
      `samsa ${name} dump orders/3 --from 1000 --max 5 --records`,
      `samsa ${name} dump orders/3 --data .samsa/node-1 --json`,
    )

export type LogDumpFlags = FlagsOf<typeof declareLogDump>

export const declareLogVerify = (storage: CliCommand, name: string) =>
  storage
    .command('verify')
    .description('read logs from disk, and check every checksum, the order of batches and the index')
    .argument('[what]', 'TOPIC or TOPIC/PARTITION (default: all)', topicOrPartition)
    .option('--node <id>', 'only replicas on this node (default: all)', integer(0))
    .option(...dataOption)
    .clientOptions()
    .examples(
      `samsa ${name} verify`,
      `samsa ${name} verify orders/3 --node 2`,
      `samsa ${name} verify --data .samsa/node-1`,
    )
    .note('This command exits with 1 if a log is corrupt.')

export type LogFlags = FlagsOf<typeof declareLogVerify>

const declareStoppedNodeOptions = <Args extends readonly unknown[]>(command: CliCommand<Args>) =>
  command
    .requiredOption('--data <directory>', 'data directory of a stopped node, such as .samsa/node-1')
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')

export const declareTrust = (storage: CliCommand) =>
  declareStoppedNodeOptions(
    storage.command('trust').description('confirm that a data directory was moved only after its node had exited'),
  )
    .note('Never use this for an older copy or a backup: its vote could then make the cluster lose changes.')
    .examples('samsa storage trust --data /var/lib/samsa')

export type TrustFlags = FlagsOf<typeof declareTrust>

const idHelp = 'id of a log, as "list" prints it; without "/PARTITION", all partitions with that id'

const declareQuarantineSource = <Args extends readonly unknown[]>(command: CliCommand<Args>) =>
  command
    .option('--node <id>', 'only logs on this running broker (default: all)', integer(0))
    .option('--data <directory>', 'data directory of a stopped node, such as .samsa/node-1')
    .clientOptions()

export const declareQuarantineList = (quarantine: CliCommand) =>
  declareQuarantineSource(
    quarantine.command('list').description('list the quarantined logs of the running brokers, or of a stopped node'),
  ).examples('samsa storage quarantine list', 'samsa storage quarantine list --data /var/lib/samsa')

export type QuarantineFlags = FlagsOf<typeof declareQuarantineList>

export const declareQuarantineExport = (quarantine: CliCommand) =>
  declareStoppedNodeOptions(
    quarantine
      .command('export')
      .description('write the records of a quarantined log to a file for "samsa restore"')
      .argument('<id>', idHelp),
  )
    .option('--to <file>', 'file to write, compressed if it ends in .gz or .zst; "-" is standard output', '-')
    .option('--topic <name>', 'topic that "samsa restore" creates (default: TOPIC-recovered)')
    .note('Records of aborted transactions are omitted. Put "--" before an id that starts with a dash.')
    .examples('samsa storage quarantine export q2XUTD7wR1eZ0Yk3pLx9aA --data /var/lib/samsa --to orders.jsonl')

export type QuarantineExportFlags = FlagsOf<typeof declareQuarantineExport>

export const declareQuarantineRemove = (quarantine: CliCommand) =>
  declareQuarantineSource(
    quarantine.command('remove').description('delete quarantined logs permanently').argument('[id]', idHelp),
  )
    .option('--all', 'all quarantined logs')
    .option('--execute', 'delete the logs; without this flag, the command only lists them')
    .dryRunOption('only list the logs (the default)')
    .examples(
      'samsa storage quarantine remove --all --node 3 --execute',
      'samsa storage quarantine remove q2XUTD7wR1eZ0Yk3pLx9aA/0 --data /var/lib/samsa --execute',
    )

export type QuarantineRemoveFlags = FlagsOf<typeof declareQuarantineRemove>
