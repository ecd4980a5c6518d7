/** Declares the arguments and flags of `samsa dump`, and their parsed types. */
import { copyChoice } from '../shared/choice-help.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { recordMapHelp } from '../shared/help.ts'
import { distinct } from '../shared/parsers.ts'
import { timeHelp } from '../shared/time.ts'

export const declareDump = (program: CliCommand) =>
  program
    .command('dump')
    .description('export topics with their configs, records and group offsets to a file')
    .argument('[topics...]', 'names of the topics', distinct)
    .option('-a, --all', 'all topics except internal ones')
    .option('--to <file>', 'file to write, compressed if it ends in .gz or .zst; "-" is standard output', '-')
    .addOption(
      new Option(
        '--format <name>',
        'json: one record per line; batches: Kafka record batches, which are faster and smaller',
      )
        .choices(['json', 'batches'])
        .default('json'),
    )
    .option('--from <place>', 'beginning, an offset, -N for the last N of each partition, or a time', 'beginning')
    .option('--until <place>', 'end, or an offset or time (exclusive)', 'end')
    .option('--map <file>', recordMapHelp)
    .clientOptions()
    .note(timeHelp)
    .note(copyChoice)
    .examples(
      'samsa dump orders payments --to shop.jsonl.gz',
      'samsa dump --all --format batches --to everything.dump',
      'samsa dump orders --from 1d --bootstrap kafka:9092 | samsa restore',
    )

export type DumpFlags = FlagsOf<typeof declareDump>
