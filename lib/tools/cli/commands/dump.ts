/** `samsa dump` and `samsa restore` */
import { type CliCommand, type FlagsOf, Option } from '../command.ts'
import { configEntry } from '../config-units.ts'
import { distinct, keyValue } from '../parsers.ts'
import { timeHelp } from '../time.ts'

const mapHelp = 'JavaScript file whose default export is called for each record to transform or drop it'

const dump = (program: CliCommand) =>
  program
    .command('dump')
    .description('export topics with their configs, records and group offsets to a file')
    .argument('[topics...]', 'names of the topics', distinct)
    .option('-a, --all', 'all topics except internal ones')
    .option('--to <file>', 'file to write, compressed if it ends in .gz or .zst; "-" is standard output', '-')
    .addOption(
      new Option('--format <name>', 'json: one record per line; batches: Kafka record batches, which are faster and smaller')
        .choices(['json', 'batches'])
        .default('json'),
    )
    .option('--from <position>', 'beginning, an offset, -N for the last N of each partition, or a time', 'beginning')
    .option('--until <position>', 'end, or an offset or time (exclusive)', 'end')
    .option('--map <file>', mapHelp)
    .clientOptions()
    .note(timeHelp)
    .examples(
      'samsa dump orders payments --to shop.jsonl.gz',
      'samsa dump --all --format batches --to everything.dump',
      'samsa dump orders --from 1d --bootstrap kafka:9092 | samsa restore',
    )

export type DumpFlags = FlagsOf<typeof dump>

const restore = (program: CliCommand) =>
  program
    .command('restore')
    .description('import the topics, records and group offsets of a dump')
    .argument('[file]', 'a file written by "samsa dump"; "-" is standard input', '-')
    .option('--append', 'allow writing to topics that already contain records')
    .option(
      '-c, --config <key=value>',
      'override a config for all restored topics; can be repeated',
      configEntry,
    )
    .option('--rename <old=new>', 'rename a topic; "*=copy-*" renames all remaining topics; can be repeated', keyValue)
    .option('--map <file>', mapHelp)
    .dryRunOption()
    .clientOptions()
    .examples('samsa restore shop.jsonl.gz', "samsa restore shop.jsonl.gz --rename '*=test-*' --config retention.ms=-1")

export type RestoreFlags = FlagsOf<typeof restore>

export function addDump(program: CliCommand): void {
  dump(program).handler(async () => (await import('../move/dump.ts')).dump)
  restore(program).handler(async () => (await import('../move/restore.ts')).restore)
}
