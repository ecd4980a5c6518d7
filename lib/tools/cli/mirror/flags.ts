/** Declares the arguments and flags of `samsa mirror`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { recordMapHelp } from '../shared/help.ts'
import { keyValue, names } from '../shared/parsers.ts'

export const declareMirror = (program: CliCommand) =>
  program
    .command('mirror')
    .description('continuously copy topics, records and group offsets to another cluster until interrupted')
    .option('--from <addresses>', 'bootstrap brokers of the source (default: the cluster that other commands use)')
    .option('--to <addresses>', 'bootstrap brokers of the target (default: the cluster that other commands use)')
    .option('--topics <names>', 'comma-separated topic names (default: all except internal topics)', names)
    .option('--groups <names>', 'groups whose offsets are translated (default: all)', names)
    .option(
      '-g, --group <group>',
      'consumer group of the mirror; processes in the same group share the work',
      'samsa-mirror',
    )
    .option('--rename <old=new>', 'rename a topic; "*=copy-*" renames all remaining topics; can be repeated', keyValue)
    .option('--map <file>', recordMapHelp)
    .option('-e, --exit-at-end', 'exit after copying the records that existed when the command started')
    .dryRunOption('only check, and show which topics would be copied')
    .clientOptions()
    .examples(
      'samsa mirror --from kafka:9092 --to localhost:9092',
      'samsa mirror --from kafka:9092 --topics orders,payments --exit-at-end',
    )

export type MirrorFlags = FlagsOf<typeof declareMirror>
