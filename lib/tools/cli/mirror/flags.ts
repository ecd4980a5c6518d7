/** Declares the arguments and flags of `samsa mirror`, and their parsed types. */
import { integer } from '../../common/values.ts'
import type { CliCommand, ClientFlags, FlagsOf } from '../shared/base-command.ts'
import { configEntry } from '../shared/config-units.ts'
import { recordMapHelp } from '../shared/help.ts'
import { keyValue, names, seconds } from '../shared/parsers.ts'

export const clustersHelp =
  'Name the source with --from-profile, or with --from and --from-config, and the target likewise. A side that is not named is the cluster that other commands use.'

export const defaultGroup = 'samsa-mirror'

const withRoute = (command: CliCommand) =>
  command
    .option('--from <addresses>', 'bootstrap brokers of the source')
    .option('--from-config <file>', 'client properties of the source')
    .option('--from-profile <name>', 'profile of the source')
    .option('--to <addresses>', 'bootstrap brokers of the target')
    .option('--to-config <file>', 'client properties of the target')
    .option('--to-profile <name>', 'profile of the target')
    .option('--topics <names>', 'comma-separated topic names (default: all except internal topics)', names)
    .option('--exclude <names>', 'comma-separated topics to leave out', names)
    .option('--groups <names>', 'groups whose offsets are copied (default: all)', names)
    .option(
      '-g, --group <group>',
      'consumer group of the mirror; processes in the same group share the work',
      defaultGroup,
    )
    .option('--rename <old=new>', 'rename a topic; "*=copy-*" renames all remaining topics; can be repeated', keyValue)
    .note(clustersHelp)

const withSettings = (command: CliCommand) =>
  withRoute(command)
    .option('-c, --config <key=value>', 'override a config for all topics in the target; can be repeated', configEntry)
    .option('--clear-invalid-timestamps', 'copy records without their timestamp if Samsa cannot store it')
    .option('--copy-acls', 'add the ACLs of the source to the target')
    .option('--copy-quotas', 'add the client quotas of the source to the target')

export const declareRun = (mirror: CliCommand) =>
  withSettings(mirror.command('run', { isDefault: true }))
    .description('copy until interrupted (the default)')
    .option(
      '--keep-offsets',
      'keep the offsets of records; the target must be Samsa, and rejects producers until the cutover',
    )
    .option('--replicas <count>', 'replication factor in the target', integer(1, 32_767))
    .option('--copy-schemas', "register the records' schemas in the target, and replace their ids with the target's")
    .option('--map <file>', recordMapHelp)
    .option('--append', 'allow other records in the target topics, and copy no group offsets')
    .option('-e, --exit-at-end', 'exit after copying the records that existed when the command started')
    .dryRunOption('only check, and show the plan')
    .clientOptions()
    .examples(
      'samsa mirror run --from-profile old --to-profile new --keep-offsets',
      'samsa mirror run --from kafka:9092 --topics orders,payments --exit-at-end',
    )

export const declareStatus = (mirror: CliCommand) =>
  withRoute(mirror.command('status'))
    .description('show the lag, open transactions and the groups that can move, with or without a running mirror')
    .clientOptions()
    .examples('samsa mirror status --from-profile old --to-profile new --json')

export const declareCutover = (mirror: CliCommand) =>
  withSettings(mirror.command('cutover'))
    .description('compare the topics that --keep-offsets has copied with the source, and open them for producers')
    .option('-y, --yes', 'state that the producers have stopped, instead of being asked after the comparison')
    .option('--answer-timeout <seconds>', 'how long to wait for the answer without a terminal', seconds, 600)
    .option('--without-source', 'open the topics as they are, because the source is gone')
    .option('--quiet-period <seconds>', 'how long the source must have had no writes', seconds, 5)
    .dryRunOption('only compare the records that have been copied')
    .clientOptions()
    .examples('samsa mirror cutover --from-profile old --to-profile new --topics orders,payments')

export const declareReset = (mirror: CliCommand) =>
  withRoute(mirror.command('reset'))
    .description('delete the copies that --topics names, but keep the positions of groups, to migrate them again')
    .option('-y, --yes', 'do not ask for confirmation')
    .dryRunOption('only check, and show the plan')
    .clientOptions()
    .examples('samsa mirror reset --from-profile old --to-profile new --topics orders')

/** The flags that all subcommands have. */
export type RouteFlags = FlagsOf<typeof withRoute> & ClientFlags
/** The flags of the subcommands that change the target. */
export type SettingsFlags = FlagsOf<typeof withSettings> & ClientFlags
export type MirrorFlags = FlagsOf<typeof declareRun>
export type CutoverFlags = FlagsOf<typeof declareCutover>
export type ResetFlags = FlagsOf<typeof declareReset>
