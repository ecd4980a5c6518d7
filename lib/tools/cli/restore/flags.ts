/** Declares the arguments and flags of `samsa restore`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { configEntry } from '../shared/config-units.ts'
import { recordMapHelp } from '../shared/help.ts'
import { keyValue } from '../shared/parsers.ts'

export const declareRestore = (program: CliCommand) =>
  program
    .command('restore')
    .description('import the topics, records and group offsets of a dump')
    .argument('[file]', 'a file written by "samsa dump"; "-" is standard input', '-')
    .option('--append', 'allow writing to topics that already contain records')
    .option('-c, --config <key=value>', 'override a config for all restored topics; can be repeated', configEntry)
    .option('--rename <old=new>', 'rename a topic; "*=copy-*" renames all remaining topics; can be repeated', keyValue)
    .option('--map <file>', recordMapHelp)
    .dryRunOption()
    .clientOptions()
    .examples('samsa restore shop.jsonl.gz', "samsa restore shop.jsonl.gz --rename '*=test-*' --config retention.ms=-1")

export type RestoreFlags = FlagsOf<typeof declareRestore>
