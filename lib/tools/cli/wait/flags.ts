/** Declares the arguments and flags of `samsa wait`, and their parsed types. */
import { integer } from '../../common/values.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

/** Adds a subcommand whose `--timeout` limits the whole wait. */
export const declareCondition = (wait: CliCommand, name: string, description: string) =>
  wait.command(name).description(description).clientOptions({ help: 'how long to wait', seconds: 60 })

export const declareWaitGroup = (wait: CliCommand) =>
  declareCondition(wait, 'group', 'wait until a group is stable, or has caught up')
    .argument('<group>', 'id of the group')
    .option('--members <count>', 'wait until the group is stable with exactly this many members', integer(0))
    .option('--caught-up', 'wait until the group has no lag; it need not have members')
    .examples('samsa wait group billing --members 3', 'samsa wait group billing --caught-up --timeout 5m')

export type WaitGroupFlags = FlagsOf<typeof declareWaitGroup>
