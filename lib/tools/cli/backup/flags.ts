/** Declares the arguments and flags of `samsa backup`, and their parsed types. */
import { parseTime } from '../../../common/time-text.ts'
import type { BackupChoice } from '../../backup/select.ts'
import { durationMs, integer, InvalidValue } from '../../common/values.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { names, seconds } from '../shared/parsers.ts'

const locationHelp = 'a folder, or s3://BUCKET/PREFIX'

/** The help for S3 locations. */
export const s3Help =
  'An S3 location finds its credentials and region as the AWS command line does: in AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN and AWS_REGION, in the profile AWS_PROFILE, or through a role. For a store other than AWS, set AWS_ENDPOINT_URL.'

/** Parses the id of a backup, or a time. The two cannot be confused, because a Unix time has at least nine digits. */
export function backupChoice(text: string): BackupChoice {
  if (/^0*[1-9]\d{0,7}$/.test(text)) return { id: Number(text) }
  const time = parseTime(text, Date.now())
  if (time !== undefined && !Number.isNaN(new Date(time).getTime())) return { time }
  throw new InvalidValue('Expected the id of a backup, or a time, such as 2026-01-31T12:00:00Z or 2h ago.')
}

export const declareCreate = (backup: CliCommand) =>
  backup
    .command('create', { isDefault: true })
    .description('back up a running cluster, copying only what the location lacks (the default)')
    .argument('<location>', locationHelp)
    .option('--full', 'copy all records again')
    .option('--exclude <names>', 'comma-separated topics to leave out', names)
    .clientOptions()
    .note(s3Help)
    .examples('samsa backup /var/backups/samsa', 'samsa backup s3://backups/shop')

const onLocation = (backup: CliCommand, name: string, description: string) =>
  backup
    .command(name)
    .description(description)
    .argument('<location>', locationHelp)
    .option('--timeout <seconds>', 'how long to retry', seconds, 15)
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .note(s3Help)

export const declareList = (backup: CliCommand) =>
  onLocation(backup, 'list', 'list the backups in a location').examples('samsa backup list /var/backups/samsa')

export const declareVerify = (backup: CliCommand) =>
  onLocation(backup, 'verify', 'read all backups, and name every gap and every missing or corrupt object')
    .option('--backup <id>', 'verify only this backup; a time selects the last backup before it', backupChoice)
    .examples('samsa backup verify s3://backups/shop')

export const declarePrune = (backup: CliCommand) =>
  onLocation(backup, 'prune', 'delete old backups except the last complete one, and the data that only they need')
    .option('--keep <count>', 'keep this many of the newest backups', integer(1))
    .option(
      '--keep-within <duration>',
      'keep all backups of this period, such as 30d, and always the newest',
      durationMs,
    )
    .dryRunOption()
    .examples('samsa backup prune /var/backups/samsa --keep 7')

export type CreateFlags = FlagsOf<typeof declareCreate>
export type ListFlags = FlagsOf<typeof declareList>
export type VerifyFlags = FlagsOf<typeof declareVerify>
export type PruneFlags = FlagsOf<typeof declarePrune>
