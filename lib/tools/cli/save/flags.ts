/** Declares the arguments and flags of `samsa save`, and their parsed types. */
import { copyChoice } from '../shared/choice-help.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declareSave = (program: CliCommand) =>
  program
    .command('save')
    .description('save a cluster with its records and groups for "up --from" and "exec --from", or list saved clusters')
    .argument('[name]', 'name for the saved cluster; without one, all saved clusters are listed')
    .option('--delete <name>', 'delete a saved cluster')
    .dirOptions()
    .note(copyChoice)
    .examples('samsa save shop', 'samsa exec --from shop -- npm test', 'samsa save', 'samsa save --delete shop')

export type SaveFlags = FlagsOf<typeof declareSave>
