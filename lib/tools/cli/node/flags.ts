/** Declares the arguments and flags of `samsa node`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { configEntry } from '../shared/config-units.ts'
import { integer } from '../../common/values.ts'

export const declareNodeStart = (node: CliCommand) =>
  node
    .command('start')
    .description('run a node in this terminal until Ctrl-C')
    .option('--config <file>', "server.properties with Kafka's keys, or a YAML file")
    .option('--set <key=value>', 'config that overrides the file; can be repeated', configEntry)
    .option('--data <path>', 'data directory (log.dirs)')
    .option('--port <port>', 'port for clients', integer(0, 65535))
    .option('--kafka-env', "read configs from KAFKA_* variables, as Kafka's container images do")
    .option(
      '--node-id-from-hostname [offset]',
      "take node.id from the number that ends the host name, such as a pod's ordinal, plus this offset",
      integer(0, 1_000_000_000),
    )
    .option(
      '--initial-voters <voters>',
      'format an empty data directory for a new cluster with these voters, ID@HOST:PORT:DIRECTORY[,…]',
    )
    .option('--verbose', 'on failure, show details')
    .examples(
      'samsa node start --data ./data --port 9092',
      'samsa node start --config server.properties --set message.max.bytes=2000000',
      'samsa node start --config controller.properties',
      'samsa node start --kafka-env --node-id-from-hostname',
    )

export type NodeStartFlags = FlagsOf<typeof declareNodeStart>
