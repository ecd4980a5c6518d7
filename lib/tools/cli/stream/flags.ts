/** Declares the arguments and flags of `samsa stream`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { registryOption } from '../shared/registry-flags.ts'
import { integer } from '../../common/values.ts'

const file = 'JavaScript or TypeScript file whose default export is the stream application, or a .sql file'
const onlyOption = ['--only <name>', 'use only the statement of a .sql file that creates this topic'] as const

export const declareStreamRun = (stream: CliCommand) =>
  stream
    .command('run')
    .description('run a stream application until interrupted; all of its instances share the work')
    .argument('<file>', file)
    .option(...onlyOption)
    .option('--processes <count>', 'number of processes; a process that crashes is restarted', integer(1, 64))
    .option('--standby', 'keep standby copies of the state of other processes, for fast failover')
    .option('--accept-inputs', 'continue with a recreated table, or with offsets that the application did not commit')
    .option('--registry <url>', `for a .sql file, the ${registryOption[1]}`, registryOption[2])
    .clientOptions()
    .examples('samsa stream run fraud.js', 'samsa stream run fraud.js --processes 4', 'samsa stream run sales.sql')

export type StreamRunFlags = FlagsOf<typeof declareStreamRun>

export const declareStreamDescribe = (stream: CliCommand) =>
  stream
    .command('describe')
    .description('show the operators, topics and state of a stream application')
    .argument('<file>', file)
    .option(...onlyOption)
    .option('--json', 'print JSON')
    .examples('samsa stream describe fraud.js')

export type StreamDescribeFlags = FlagsOf<typeof declareStreamDescribe>

export const declareStreamReset = (stream: CliCommand) =>
  stream
    .command('reset')
    .description('reset a stream application by deleting its offsets, state and internal topics')
    .argument('<file>', file)
    .option(...onlyOption)
    .addOption(
      new Option('--to <place>', 'where the application starts reading')
        .choices(['earliest', 'latest'])
        .default('earliest'),
    )
    .option(
      '--keep-outputs',
      'for a .sql file, keep the rows of its tables and the records of its intermediate streams',
    )
    .option('--execute', 'apply the reset; the application must be stopped')
    .dryRunOption('only show what would be deleted (the default)')
    .clientOptions()
    .examples('samsa stream reset fraud.js', 'samsa stream reset fraud.js --to latest --execute')

export type StreamResetFlags = FlagsOf<typeof declareStreamReset>

export const declareStreamSkip = (stream: CliCommand) =>
  stream
    .command('skip')
    .description('make a stopped application skip one record when it runs again')
    .argument('<name>', 'name of the application')
    .requiredOption('--topic <name>', 'topic of the record')
    .requiredOption('--partition <number>', 'partition of the record', integer(0))
    .requiredOption('--offset <offset>', 'offset of the record', integer(0, Number.MAX_SAFE_INTEGER))
    .dryRunOption()
    .clientOptions()
    .examples('samsa stream skip fraud --topic payments --partition 0 --offset 900')

export type StreamSkipFlags = FlagsOf<typeof declareStreamSkip>
