/** `samsa config …` */
import type { CliCommand, FlagsOf } from '../command.ts'

const resource = '"topic NAME", "group NAME", "broker ID" or "cluster"'

const configDescribe = (config: CliCommand) =>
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

export type ConfigDescribeFlags = FlagsOf<typeof configDescribe>

export function addConfig(program: CliCommand): void {
  const config = program
    .command('config')
    .description('show, set and unset configs of topics, groups, brokers and the cluster')
  const load = () => import('../admin/config.ts')
  configDescribe(config).handler(async () => (await load()).configDescribe)
  config
    .command('set')
    .description('set configs')
    .argument('<what...>', `${resource}, then KEY=VALUE`)
    .dryRunOption()
    .clientOptions()
    .examples(
      'samsa config set topic orders retention.ms=7d',
      'samsa config set group billing consumer.session.timeout.ms=10000',
      'samsa config set cluster log.retention.ms=3600000',
    )
    .handler(async () => (await load()).configSet)
  config
    .command('unset')
    .description('reset configs to their defaults')
    .argument('<what...>', `${resource}, then names of configs`)
    .dryRunOption()
    .clientOptions()
    .examples('samsa config unset topic orders retention.ms')
    .handler(async () => (await load()).configUnset)
}
