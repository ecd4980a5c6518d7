/** Declares the arguments and flags of `samsa exec`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { configEntry } from '../shared/config-units.ts'
import { integer } from '../../common/values.ts'
import { positiveNumber, variableNames } from '../shared/parsers.ts'

export const declareExec = (program: CliCommand) =>
  program
    .command('exec')
    .summary('run tests against a temporary cluster')
    .description('run a command, such as a test suite, against a temporary cluster that is deleted afterwards')
    .argument('<command...>', 'the command with its arguments, after "--"')
    .option('--nodes <count>', 'number of nodes (default: 1)', integer(1, 99))
    .option('--from <name>', 'start from a cluster saved with "samsa save"')
    .option('--topics <file>', 'create these topics first, as "samsa topic apply FILE" does')
    .option('--set <key=value>', 'Kafka broker config to set on every node; can be repeated', configEntry)
    .option(
      '--env <name>',
      'additional environment variable to set to the bootstrap address; can be repeated',
      variableNames,
    )
    .option('--faults <kinds>', 'inject faults while the command runs, as "samsa chaos run" does: kill,pause')
    .option(
      '--seed <number>',
      'random seed; the same seed injects the same faults (default: random)',
      integer(0, 0xffffffff),
    )
    .option('--timeout <seconds>', 'how long to wait until all nodes are ready', positiveNumber, 60)
    .note(
      'The command receives the bootstrap address in KAFKA_BROKERS, KAFKA_BOOTSTRAP_SERVERS, SPRING_KAFKA_BOOTSTRAP_SERVERS and SAMSA_BOOTSTRAP, and the address of the schema registry in SCHEMA_REGISTRY_URL. Any samsa commands that it runs use the temporary cluster. "samsa exec" exits with the command\'s exit code.',
    )
    .examples(
      'samsa exec -- pytest',
      'samsa exec --nodes 3 --topics topics.yaml -- go test ./...',
      'samsa exec --nodes 3 --faults kill,pause --seed 7 -- npm test',
      'samsa exec --env KAFKA_URL --set num.partitions=6 -- npm test',
    )

export type ExecFlags = FlagsOf<typeof declareExec>
