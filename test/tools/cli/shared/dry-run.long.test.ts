/** Tests that `--dry-run` reports what each command would change, and changes nothing. */
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import { effectOf } from '../../../../lib/tools/cli/shared/effects.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { allCommands } from './command-tree.ts'

/** The modifying commands that have no `--dry-run`, by reason. Faults are meant for disposable clusters. */
const without: Readonly<Record<string, readonly string[]>> = {
  'writes records': ['produce'],
  'runs a program or a server': ['exec', 'fixture', 'http', 'node start', 'stream run', 'connect run'],
  'changes only local files': [
    'save',
    'cert renew',
    'storage trust',
    'profile create',
    'profile use',
    'profile delete',
  ],
}

t.test('every command that modifies a cluster has --dry-run', (t) => {
  const lacking = allCommands()
    .filter(({ name, has }) => effectOf(name, {}) !== 'reads' && !has('--dry-run') && !name.startsWith('chaos '))
    .map(({ name }) => name)
  t.strictSame(lacking.sort(), Object.values(without).flat().sort())
  t.end()
})

t.test('--dry-run reports changes to a running cluster without applying them', async (t) => {
  const cluster = await createCluster({
    topics: { orders: { partitions: 1 } },
    set: { 'authorizer.class.name': standardAuthorizer, 'super.users': 'User:ANONYMOUS' },
  })
  t.teardown(() => cluster.stop())
  const cwd = await mkdtemp(join(tmpdir(), 'samsa-dry-run-'))
  t.teardown(() => rm(cwd, { recursive: true }))
  const run = (command: string, input = '') =>
    runCommand(command.split(' '), { input, cwd, env: { SAMSA_BOOTSTRAP: cluster.bootstrap } })
  const state = async (): Promise<string> => {
    const listed = ['acl list', 'quota list', 'user list', 'group lag billing', 'topic describe', 'quorum describe']
    const outputs = []
    for (const command of listed) outputs.push(JSON.parse((await run(`${command} --json`)).stdout))
    const changing = /(ago|agoMs|observedMs|offset|lag|watermark)$/i
    return JSON.stringify(outputs, (key, value: unknown) => (changing.test(key) ? 0 : value))
  }
  const prepared = ['acl allow app to read orders', 'quota set user app write 1MB', 'user create app --generate']
  for (const command of prepared) assertMatch(t, await run(command), { code: 0 })
  await run('produce orders', 'a\n')
  assertMatch(t, await run('consume orders --group billing --exit-at-end'), { code: 0, stdout: 'a\n' })
  await run('dump orders --to dump.jsonl')
  const before = await state()

  const expected: Readonly<Record<string, string>> = {
    'acl allow app to read,write orders': 'Would create: allow app to write topic orders\n',
    'acl remove app': 'Would remove: allow app to read topic orders\n',
    'quota set user app write 2MB': 'Would set: user app write 2MB\n',
    'quota remove user app': 'Would remove: user app write 1MB\n',
    'user create other': 'Would create user other.\n',
    'user password app': 'Would change the password of app.\n',
    'user delete app': 'Would delete user app.\n',
    'group delete billing': 'Would delete group "billing" and its offsets.\n',
    'group delete-offsets billing --topic orders': 'Would delete the offset of group "billing" for orders/0.\n',
    'topic alter orders --partitions 3': 'Would alter topic "orders": 1 to 3 partitions.\n',
    'restore dump.jsonl --rename orders=copy':
      'Would restore topic "copy".\nWould set the offsets of group "billing".\n',
    [`mirror --from ${cluster.bootstrap} --rename *=copy-*`]: 'Would copy topic "orders" to "copy-orders".\n',
    'leader elect': '',
    'reassign cancel': '',
  }
  for (const [command, stdout] of Object.entries(expected)) {
    const ran = await run(`${command} --dry-run`)
    assertMatch(t, ran, { code: 0, stdout }, command)
    assertMatch(
      t,
      ran.stderr,
      stdout === '' ? 'Nothing would change.\n' : /changed nothing|Nothing was changed/,
      command,
    )
    assertMatch(t, JSON.parse((await run(`${command} --dry-run --json`)).stdout), { dryRun: true }, command)
  }
  // A dry run fails in the cases where the real command would.
  for (const [command, code] of Object.entries({
    'group delete nobody': 5,
    'user create app': 6,
    'user delete nobody': 5,
    'acl remove nobody': 5,
    'cluster unregister 99': 5,
    'transaction abort nobody': 5,
    'leader elect --topics orders --partition 7': 5,
  })) {
    t.equal((await run(`${command} --dry-run`)).code, code, command)
    t.equal((await run(command)).code, code, command)
  }
  t.equal(await state(), before)
})

t.test('--dry-run does not create a cluster that does not exist yet', async (t) => {
  const cwd = await mkdtemp(join(tmpdir(), 'samsa-dry-run-'))
  t.teardown(() => rm(cwd, { recursive: true }))
  const port = await freePort()
  const run = (flags: string) =>
    runCommand(['up', '--dry-run', '--port', `${port}`, ...flags.split(' ')], { cwd, env: { SAMSA_DIR: '' } })
  assertMatch(t, await run('--nodes 1'), {
    code: 0,
    stdout: containing(`Would start node 1 on 127.0.0.1:${port}, with its data in `),
  })
  assertMatch(t, await run('--nodes 1 --set retention.ms=7d'), {
    code: 2,
    stderr: 'samsa: invalid config:\n  --set: unknown config "retention.ms"; did you mean "log.retention.ms"?\n',
  })
  assertMatch(t, await run('--from monday'), {
    code: 5,
    stderr: 'samsa: there is no saved cluster "monday".\n  Save a running cluster with "samsa save NAME".\n',
  })
  t.strictSame(await readdir(cwd), [])
})
