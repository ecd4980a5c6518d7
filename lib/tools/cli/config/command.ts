/** Registers `samsa config` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareConfigChange, declareConfigDescribe } from './flags.ts'

export function addConfig(program: CliCommand): void {
  const config = program
    .command('config')
    .description('show, set and unset configs of topics, groups, brokers and the cluster')
  const load = () => import('./config.ts')
  declareConfigDescribe(config).handler(async () => (await load()).configDescribe)
  declareConfigChange(config, 'set', 'set configs', 'KEY=VALUE')
    .examples(
      'samsa config set topic orders retention.ms=7d',
      "samsa config set topic 'logs-*' retention.ms=1d --yes",
      'samsa config set group billing consumer.session.timeout.ms=10000',
      'samsa config set cluster log.retention.ms=3600000',
    )
    .handler(async () => (await load()).configSet)
  declareConfigChange(config, 'unset', 'reset configs to their defaults', 'names of configs')
    .examples('samsa config unset topic orders retention.ms')
    .handler(async () => (await load()).configUnset)
}
