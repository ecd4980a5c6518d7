/** `samsa stream …` */
import { type CliCommand, type FlagsOf, Option } from '../command.ts'
import { integer } from '../../common/values.ts'

const file = 'JavaScript or TypeScript file whose default export is the stream application'

const streamRun = (stream: CliCommand) =>
  stream
    .command('run')
    .description('run a stream application until interrupted; all of its instances share the work')
    .argument('<file>', file)
    .option('--processes <count>', 'number of processes; a process that crashes is restarted', integer(1, 64))
    .option('--standby', 'keep standby copies of the state of other processes, for fast failover')
    .clientOptions()
    .examples('samsa stream run fraud.js', 'samsa stream run fraud.js --processes 4')

export type StreamRunFlags = FlagsOf<typeof streamRun>

const streamDescribe = (stream: CliCommand) =>
  stream
    .command('describe')
    .description('show the operators, topics and state of a stream application')
    .argument('<file>', file)
    .option('--json', 'print JSON')
    .examples('samsa stream describe fraud.js')

export type StreamDescribeFlags = FlagsOf<typeof streamDescribe>

const streamReset = (stream: CliCommand) =>
  stream
    .command('reset')
    .description('reset a stream application by deleting its offsets, state and internal topics')
    .argument('<file>', file)
    .addOption(
      new Option('--to <position>', 'where the application starts reading')
        .choices(['earliest', 'latest'])
        .default('earliest'),
    )
    .option('--execute', 'apply the reset; the application must be stopped')
    .dryRunOption('only show what would be deleted (the default)')
    .clientOptions()
    .examples('samsa stream reset fraud.js', 'samsa stream reset fraud.js --to latest --execute')

export type StreamResetFlags = FlagsOf<typeof streamReset>

export function addStream(program: CliCommand): void {
  const stream = program.command('stream').description('run, inspect and reset stream applications')
  streamRun(stream).handler(async () => (await import('../stream/run.ts')).streamRun)
  streamDescribe(stream).handler(async () => (await import('../stream/describe.ts')).streamDescribe)
  stream
    .command('status')
    .description(
      'show the lag, stream time, and late, unmatched and failed records for each input topic of an application',
    )
    .argument('<name>', 'name of the application, which is also its group id')
    .clientOptions()
    .examples('samsa stream status fraud')
    .handler(async () => (await import('../stream/status.ts')).streamStatus)
  stream
    .command('state')
    .description('print the state that each operator stores per key, for a running or stopped application')
    .argument('<name>', 'name of the application')
    .argument('[key]', 'print only the state of this key')
    .clientOptions()
    .examples('samsa stream state fraud', 'samsa stream state fraud card-17 --json')
    .handler(async () => (await import('../stream/state.ts')).streamState)
  streamReset(stream).handler(async () => (await import('../stream/reset.ts')).streamReset)
}
