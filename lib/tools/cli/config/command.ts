/** Registers `samsa config` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { resource, declareConfigDescribe } from './flags.ts'

export function addConfig(program: CliCommand): void {
  const config = program
    .command('config')
    .description('show, set and unset configs of topics, groups, brokers and the cluster')
  const load = () => import('./config.ts')
  declareConfigDescribe(config).handler(async () => (await load()).configDescribe)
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
