/** Declares the arguments and flags of `samsa status`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option, profileOption } from '../shared/base-command.ts'
import { seconds } from '../shared/parsers.ts'

export const declareStatus = (program: CliCommand) =>
  program
    .command('status')
    .summary('show nodes, addresses and problems')
    .description('show the nodes, quorum and partitions of a cluster')
    .option(
      '-b, --bootstrap <addresses>',
      'HOST:PORT[,HOST:PORT]… of any cluster (default: the cluster in --dir, else SAMSA_BOOTSTRAP)',
    )
    .addOption(new Option('--bootstrap-server <addresses>').hideHelp())
    .option(
      '--command-config <file>',
      'Kafka client properties for TLS and authentication (default: SAMSA_COMMAND_CONFIG)',
    )
    .option(...profileOption)
    .option('--timeout <seconds>', 'how long to wait for the nodes to respond', seconds, 4)
    .option('--fail-on-warning', 'exit with 1 if there is a warning, such as a disk that will soon be full')
    .option('--wide', 'show all columns, even if the terminal is too narrow')
    .dirOptions()
    .examples('samsa status --json', 'samsa status --bootstrap 127.0.0.1:9092')
    .note(
      'This command exits with 0 if all nodes are running and the quorum has a leader, and with 3 otherwise.',
      'It exits with 1 if all nodes are running, but a node or a link is slow, a disk is full, or files are missing.',
      'With --bootstrap, it exits with 1 for every other problem too, such as a partition that is not fully replicated.',
    )

export type StatusFlags = FlagsOf<typeof declareStatus>
