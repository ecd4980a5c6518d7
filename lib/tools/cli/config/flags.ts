/** Declares the arguments and flags of `samsa config`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

const resource = '"topic NAME", "group NAME", "broker ID" or "cluster"'

export const declareConfigDescribe = (config: CliCommand) =>
  config
    .command('describe')
    .description('show configs that are set (also "get" and "show")')
    .argument('<what...>', `${resource}, optionally followed by the names of the configs to show`)
    .option('-a, --all', 'include defaults')
    .clientOptions()
    .examples(
      'samsa config describe topic orders',
      'samsa config describe broker 1 --all',
      'samsa config describe topic orders retention.ms',
    )

export type ConfigDescribeFlags = FlagsOf<typeof declareConfigDescribe>

export const declareConfigChange = (config: CliCommand, name: string, description: string, words: string) =>
  config
    .command(name)
    .description(description)
    .argument('<what...>', `${resource}, then ${words}; a topic can be a pattern in quotes`)
    .option('-y, --yes', 'do not ask for confirmation when a pattern is used')
    .dryRunOption()
    .clientOptions()

export type ConfigChangeFlags = FlagsOf<typeof declareConfigChange>
