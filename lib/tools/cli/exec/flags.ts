/** Declares the arguments and flags of `samsa exec`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import { variableNames } from '../shared/parsers.ts'

export const declareFixture = (program: CliCommand) =>
  program
    .command('fixture')
    .temporaryOptions(1)
    .summary('run a temporary cluster for a test fixture')
    .description('run a temporary cluster until standard input is closed, for the fixture of a test framework')
    .note(
      'This command prints the variables of "samsa exec" as NAME=VALUE lines, followed by an empty line. The input line "reset" deletes all data and is answered with "ok". The input line "save-logs" is answered with the path of a copy of the logs. The input line "stop" deletes the cluster.',
    )
    .examples('samsa fixture --nodes 3')

export type FixtureFlags = FlagsOf<typeof declareFixture>

export const declareExec = (program: CliCommand) =>
  program
    .command('exec')
    .temporaryOptions(1)
    .summary('run tests against a temporary cluster')
    .description('run a command, such as a test suite, against a temporary cluster that is deleted afterwards')
    .argument('<command...>', 'the command with its arguments, after "--"')
    .option('--from <name>', 'start from a cluster saved with "samsa save"')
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
    .note(
      'The command receives the bootstrap address in KAFKA_BROKERS, KAFKA_BOOTSTRAP_SERVERS, SPRING_KAFKA_BOOTSTRAP_SERVERS and SAMSA_BOOTSTRAP, and the address of the schema registry in SCHEMA_REGISTRY_URL. Any samsa commands that it runs use the temporary cluster. "samsa exec" exits with the command\'s exit code.',
      'With --advertise, the addresses for containers are in SAMSA_ADVERTISED_BOOTSTRAP and SAMSA_ADVERTISED_REGISTRY_URL.',
    )
    .examples(
      'samsa exec -- pytest',
      'samsa exec --nodes 3 --topics topics.yaml -- go test ./...',
      'samsa exec --nodes 3 --faults kill,pause --seed 7 -- npm test',
      'samsa exec --env KAFKA_URL --set num.partitions=6 -- npm test',
    )

export type ExecFlags = FlagsOf<typeof declareExec>
