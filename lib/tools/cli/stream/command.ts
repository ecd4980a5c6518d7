/** Registers `samsa stream` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareStreamRun, declareStreamDescribe, declareStreamReset, declareStreamSkip } from './flags.ts'

export function addStream(program: CliCommand): void {
  const stream = program.command('stream').description('run, inspect and reset stream applications')
  declareStreamRun(stream).handler(async () => (await import('./run.ts')).streamRun)
  declareStreamDescribe(stream).handler(async () => (await import('./describe.ts')).streamDescribe)
  stream
    .command('status')
    .description(
      'show the lag, stream time, and late, unmatched and failed records for each input topic of an application',
    )
    .argument('<name>', 'name of the application, which is also its group id')
    .clientOptions()
    .examples('samsa stream status fraud')
    .handler(async () => (await import('./status.ts')).streamStatus)
  stream
    .command('state')
    .description('print the state that each operator stores per key, for a running or stopped application')
    .argument('<name>', 'name of the application')
    .argument('[key]', 'print only the state of this key')
    .clientOptions()
    .examples('samsa stream state fraud', 'samsa stream state fraud card-17 --json')
    .handler(async () => (await import('./state.ts')).streamState)
  declareStreamSkip(stream).handler(async () => (await import('./skip.ts')).streamSkip)
  declareStreamReset(stream).handler(async () => (await import('./reset.ts')).streamReset)
}
