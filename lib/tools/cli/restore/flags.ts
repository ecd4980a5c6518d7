/** Declares the arguments and flags of `samsa restore`, and their parsed types. */
import { integer, InvalidValue } from '../../common/values.ts'
import { backupChoice, s3Help } from '../backup/flags.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { configEntry } from '../shared/config-units.ts'
import { recordMapHelp } from '../shared/help.ts'
import { keyValue, names } from '../shared/parsers.ts'
import { time, timeHelp } from '../shared/time.ts'

function settingsChoice(text: string): 'include' | 'skip' | 'only' {
  if (text === 'include' || text === 'skip' || text === 'only') return text
  throw new InvalidValue('Expected include, skip or only.')
}

export const declareRestore = (program: CliCommand) =>
  program
    .command('restore')
    .description('load a backup or a dump into a running cluster')
    .argument('[file]', 'a location of "samsa backup", or a file written by "samsa dump"; "-" is standard input', '-')
    .option('--append', 'for a dump: allow writing to topics that already contain records')
    .option('-c, --config <key=value>', 'override a config for all restored topics; can be repeated', configEntry)
    .option('--rename <old=new>', 'rename a topic; "*=copy-*" renames all remaining topics; can be repeated', keyValue)
    .option('--copy-schemas', "for a dump: register its schemas, and replace the ids in its records with the cluster's")
    .option('--map <file>', recordMapHelp)
    .option(
      '--backup <id>',
      'the backup to restore; a time selects the last one before it (default: the newest)',
      backupChoice,
    )
    .option(
      '--until <time>',
      'for a backup: restore only the records up to this time, from the first backup after it',
      time,
    )
    .option('--topic <names>', 'for a backup: restore only these topics and their group offsets', names)
    .option('--skip-groups', 'for a backup: restore no group offsets')
    .option(
      '--settings <choice>',
      'for a backup: "include" or "skip" users, ACLs, quotas, and cluster and group configs, or restore "only" them (default: include them in a whole restore into a new cluster)',
      settingsChoice,
    )
    .option(
      '--offset-gap <count>',
      'for a backup: skip this many offsets at the end of each partition',
      integer(0, 1e12),
    )
    .dryRunOption()
    .clientOptions()
    .note(timeHelp)
    .note(s3Help)
    .examples(
      'samsa restore s3://backups/shop',
      'samsa restore /var/backups/samsa --backup 12 --topic orders',
      "samsa restore /var/backups/samsa --until '2026-01-31 12:00' --dry-run",
      'samsa restore shop.jsonl.gz',
      "samsa restore shop.jsonl.gz --rename '*=test-*' --config retention.ms=-1",
    )

export type RestoreFlags = FlagsOf<typeof declareRestore>
