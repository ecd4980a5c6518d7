/** `samsa restore` */
import type { CliCommand, FlagsOf } from '../command.ts'
import { configEntry } from '../config-units.ts'
import { recordMapHelp } from '../help.ts'
import { keyValue } from '../parsers.ts'

const restore = (program: CliCommand) =>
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

export type RestoreFlags = FlagsOf<typeof restore>

export function addRestore(program: CliCommand): void {
  restore(program).handler(async () => (await import('../move/restore.ts')).restore)
}
