/** Declares the arguments and flags of `samsa lag`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { distinct, seconds } from '../shared/parsers.ts'

export const declareLag = (program: CliCommand) =>
  program
    .command('lag')
    .summary('alias of "samsa group lag"')
    .description('show the lag of groups by topic, as "samsa group lag --by topic" does')
    .argument('[groups...]', 'names of the groups (default: all)', distinct)
    .addOption(new Option('-w, --watch', 'refresh until Ctrl-C').implies({ interval: 2 }))
    .option('--interval <seconds>', 'time between updates with --watch (default: 2)', seconds)
    .clientOptions()
    .examples('samsa lag', 'samsa lag billing --watch', 'samsa lag --watch --interval 10 --json >> lag.jsonl')

export type LagFlags = FlagsOf<typeof declareLag>
