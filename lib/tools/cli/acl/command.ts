/** Registers `samsa acl` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'

const grammar = 'USER to OPERATION[,…] RESOURCE [from ADDRESS]'
const runGrammar = 'USER to run stream|connect|mirror-source|mirror-target FILE|NAME [on TOPIC,…]'

export function addAcl(program: CliCommand): void {
  const acl = program
    .command('acl')
    .description('list and change ACLs, which grant or deny permissions (enable them with authorizer.class.name)')
  const load = () => import('./acl.ts')
  acl
    .command('allow')
    .description('allow a user to perform an operation on a resource')
    .argument('<words...>', `${grammar}, or ${runGrammar}`)
    .dryRunOption()
    .clientOptions()
    .note(
      '"run stream" executes a JavaScript file with your privileges. For an untrusted one, pass its name and topics.',
    )
    .examples(
      'samsa acl allow app to write orders',
      'samsa acl allow billing to read topic "orders-*"',
      'samsa acl allow billing to read group billing',
      'samsa acl allow ops to all cluster from 10.0.0.7',
      'samsa acl allow app to run stream fraud.js',
    )
    .handler(async () => (await load()).aclCreate, 'allow')
  acl
    .command('deny')
    .description('deny a user an operation, even if another ACL allows it')
    .argument('<words...>', grammar)
    .dryRunOption()
    .clientOptions()
    .examples('samsa acl deny app to write orders', 'samsa acl deny everyone to read secrets from 10.0.0.9')
    .handler(async () => (await load()).aclCreate, 'deny')
  acl
    .command('list')
    .description('list ACLs')
    .argument('[user]', 'list only the ACLs of this user')
    .clientOptions()
    .examples('samsa acl list', 'samsa acl list app --json')
    .handler(async () => (await load()).aclList)
  acl
    .command('remove')
    .description('remove ACLs')
    .argument('<words...>', `${grammar}, or only USER for all ACLs of a user`)
    .dryRunOption()
    .clientOptions()
    .examples('samsa acl remove app to write orders', 'samsa acl remove app')
    .handler(async () => (await load()).aclRemove)
}
