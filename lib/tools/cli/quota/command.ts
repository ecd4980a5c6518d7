/** Registers `samsa quota` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'

const entityHelp =
  'user NAME, client ID, both, or ip ADDRESS; "each user", "each client" and "each ip" set the defaults'

export function addQuota(program: CliCommand): void {
  const quota = program
    .command('quota')
    .description('list and change quotas, which limit the resources that clients use on each broker')
  const load = () => import('./quota.ts')
  quota
    .command('set')
    .description('limit the produce rate, fetch rate, request time, partition mutation rate or connection rate')
    .argument('<words...>', `WHO LIMIT VALUE …: ${entityHelp}`)
    .dryRunOption()
    .clientOptions()
    .examples(
      'samsa quota set user app write 10MB read 50MB',
      'samsa quota set each client write 1MB',
      'samsa quota set user app client import time 20% changes 5',
      'samsa quota set each ip connections 10',
    )
    .handler(async () => (await load()).quotaSet)
  quota
    .command('list')
    .description('list quotas')
    .clientOptions()
    .examples('samsa quota list --json')
    .handler(async () => (await load()).quotaList)
  quota
    .command('remove')
    .description('remove quotas')
    .argument('<words...>', `WHO [LIMIT …]: ${entityHelp}`)
    .dryRunOption()
    .clientOptions()
    .examples('samsa quota remove user app', 'samsa quota remove each client write')
    .handler(async () => (await load()).quotaRemove)
}
