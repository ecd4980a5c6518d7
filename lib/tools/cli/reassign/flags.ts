/** Declares the arguments and flags of `samsa reassign`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { byteCount, integer } from '../../common/values.ts'
import { integers, names, seconds } from '../shared/parsers.ts'

const planFile =
  'plan in the format of "samsa reassign plan --json" or kafka-reassign-partitions; "-" is standard input'

/** The help for `--yes` of all commands that move replicas. */
export const fewerRacksHelp = 'do not ask for confirmation if partitions end up in fewer racks'

/** Declares a command with the options that generate a plan. */
const declarePlanning = (reassign: CliCommand, name: string) =>
  reassign
    .command(name)
    .option('--topics <names>', 'only these topics (default: all)', names)
    .option('--brokers <ids>', 'spread replicas evenly over these brokers only (default: all live ones)', integers(0))
    .option('--drain <ids>', 'move replicas off these brokers, and leave all other replicas in place', integers(0))
    .option(
      '-r, --replication-factor <count>',
      'change the replication factor, and leave all other replicas in place',
      integer(1, 32767),
    )

export const declareReassignPlan = (reassign: CliCommand) =>
  declarePlanning(reassign, 'plan')
    .description('show which replicas would move')
    .clientOptions()
    .examples(
      'samsa reassign plan',
      'samsa reassign plan --drain 3 --json > plan.json',
      'samsa reassign plan --topics orders --replication-factor 3',
    )

export type ReassignPlanFlags = FlagsOf<typeof declareReassignPlan>

export const declareReassignExecute = (reassign: CliCommand) =>
  declarePlanning(reassign, 'execute')
    .description('move replicas')
    .argument('[file]', planFile)
    .option(
      '--throttle <bytes>',
      "limit each broker's reassignment traffic, in bytes per second, such as 10M",
      byteCount,
    )
    .option('--wait [seconds]', 'wait for the reassignment to complete, optionally with a timeout', seconds)
    .option('-y, --yes', fewerRacksHelp)
    .dryRunOption()
    .clientOptions()
    .examples(
      'samsa reassign execute plan.json --throttle 10M',
      'samsa reassign execute --drain 3 --wait',
      'samsa reassign execute --replication-factor 3 --wait 600',
    )

export type ReassignExecuteFlags = FlagsOf<typeof declareReassignExecute>

export const declareReassignStatus = (reassign: CliCommand) =>
  reassign
    .command('status')
    .description('show the progress of reassignments, and remove the throttle once all have completed')
    .option('--throttle <bytes>', 'change the throttle to this many bytes per second', byteCount)
    .option('--keep-throttle', 'keep the throttle after all reassignments have completed')
    .clientOptions()
    .examples('samsa reassign status', 'samsa reassign status --throttle 50M')

export type ReassignStatusFlags = FlagsOf<typeof declareReassignStatus>

export const declareReassignCancel = (reassign: CliCommand) =>
  reassign
    .command('cancel')
    .description('cancel reassignments that are in progress')
    .argument('[file]', planFile)
    .option('--topics <names>', 'only partitions of these topics', names)
    .dryRunOption()
    .clientOptions()
    .examples('samsa reassign cancel', 'samsa reassign cancel --topics orders', 'samsa reassign cancel plan.json')

export type ReassignCancelFlags = FlagsOf<typeof declareReassignCancel>
