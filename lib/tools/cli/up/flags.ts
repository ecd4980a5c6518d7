/** Declares the arguments and flags of `samsa up`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { kafkaTimingOption } from '../../local-cluster/kafka-timing.ts'
import { racksOption } from '../../local-cluster/racks.ts'
import { configEntry } from '../shared/config-units.ts'
import { newClusterDir } from '../../local-cluster/cluster-files.ts'
import { integer } from '../../common/values.ts'
import { seconds, integers } from '../shared/parsers.ts'
import { advertiseOption, hostOption } from '../shared/address-flags.ts'

export const declareUp = (program: CliCommand) =>
  program
    .command('up')
    .summary('start a cluster, or its stopped nodes')
    .description('start a cluster, or its stopped nodes, in the background')
    .option(
      '--nodes <count>',
      'number of nodes, each a broker and a controller; a higher number than before adds nodes (default: 3)',
      integer(1, 99),
    )
    .option(
      '--controllers <count>',
      'number of separate controllers (1, 3 or 5); the other nodes are then brokers only',
      integer(1, 5),
    )
    .option(
      '--port <port>',
      'client port of the first node; the other nodes use the following ports; each node also uses the first free ports from 500 higher for HTTP and from 1000 higher for its peers (default: as in the last start, else 9092; 0 picks free ports)',
      integer(0, 65535),
    )
    .option(...hostOption)
    .option(...advertiseOption)
    .option('--secure', 'enable TLS and authentication, with the users "admin" for samsa and "app" for applications')
    .option('--reset-admin', 'give the user "admin" of a stopped secure cluster a new password, without the old one')
    .option('--set <key=value>', 'Kafka broker config to set on every node; can be repeated', configEntry)
    .option(...racksOption)
    .option(...kafkaTimingOption)
    .option('--no-kafka-timing', "return to Samsa's own timing")
    .option('--topics <file>', 'create and change topics as "samsa topic apply FILE" does, when the nodes are ready')
    .option('--from <name>', 'start a copy of a cluster saved with "samsa save"')
    .option('--timeout <seconds>', 'how long to wait until all nodes are ready', seconds, 30)
    .option('--wait', 'wait until all nodes are ready', true)
    .option('--no-wait', 'return immediately')
    .option('--foreground', 'show the events and the warnings of the nodes, and stop the nodes on Ctrl-C')
    .option('--logs', 'with --foreground, show the whole logs instead, as --json does')
    .option('--only <ids>', 'with --foreground, run only these nodes of the cluster', integers(1))
    // Accepted because Docker users type it out of habit. The nodes run in the background by default.
    .addOption(new Option('-d, --detach').hideHelp())
    .dryRunOption('only check, and show which nodes would start')
    .dirOptions(newClusterDir())
    .note('With --verbose, the command also lists the nodes, and explains the durability of acknowledged records.')
    .examples(
      'samsa up --port 9092',
      'samsa up --foreground',
      'samsa up --dir other --port 9192 --set num.partitions=6 --json',
      'samsa up --nodes 1 --topics topics.yaml',
      'samsa up --secure --host 192.168.1.20',
      'samsa up --advertise host.docker.internal',
      'samsa up --nodes 3 --controllers 3',
      'samsa up --nodes 6 --racks a,b,c',
    )

export type UpFlags = FlagsOf<typeof declareUp>
