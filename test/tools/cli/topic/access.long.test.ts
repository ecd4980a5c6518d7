/** Tests the ACLs, quotas and users of topics files on secure clusters. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { commandsWith } from '../../../support/commands.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { pageSection } from '../../../support/pages.ts'

const cwd = await temporaryFolder()
const passwords = { BILLING_PASSWORD: 'first-secret', OPS_PASSWORD: 'ops-secret', ADMIN_PASSWORD: 'admin-secret' }
const env = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '', ...passwords }
const commands = commandsWith(() => ({ cwd, env }))
const run = (line: string, input = '') => commands.run(`${line} --timeout 2m`, input)
const output = (line: string, input = '') => commands.output(`${line} --timeout 2m`, input)
t.teardown(async () => {
  for (const dir of ['.samsa', 'copy']) await commands.run(`down --wipe --grace 1 --dir ${dir}`)
  await removeFolder(cwd)
})

const example = /^topics:[^$]*/m.exec(pageSection('docs/operate/access-files.md', '## Declare access'))[0]
await writeFile(join(cwd, 'cluster.yaml'), example)
const up = `up --secure --port 0 --json ${setOptions(patientDetectors)}`
const { bootstrap } = JSON.parse(await output(`${up} --topics cluster.yaml`))

/** Returns the flags with which a command logs in as a user. */
async function login(user: string, password: string): Promise<string> {
  const settings = await commands.output(`user settings ${user} --for librdkafka`)
  await writeFile(join(cwd, `${user}-${password}`), settings.replace('PASSWORD', password))
  return `--bootstrap ${bootstrap} --command-config ${user}-${password}`
}
const apply = async (text: string, flags = '') => {
  const { code, stdout, stderr } = await run(`topic apply - --json ${flags}`.trim(), text)
  return { code, stderr, ...JSON.parse(stdout) }
}
const securityEvents = () => output('events --json --kind user,acl,quota')

t.test('a new cluster has the declared access, and the same file then changes nothing', async (t) => {
  const billing = await login('billing', 'first-secret')
  t.equal((await run(`produce invoices ${billing}`, 'a')).code, 0)
  t.equal((await run(`produce orders ${billing}`, 'a')).code, 4)
  const before = await securityEvents()
  assertMatch(t, await apply(example, '--prune'), { code: 0, changes: [], accessChanges: [], uncomparedPasswords: [] })
  t.equal(await securityEvents(), before)
})

t.test('a changed password replaces the old one, and is never printed', async (t) => {
  env.BILLING_PASSWORD = 'second-secret'
  const preview = await run('topic apply cluster.yaml --dry-run --verbose')
  assertMatch(t, preview, { code: 6, stdout: /alter +user +billing: new password/ })
  t.equal((await run(`topic list ${await login('billing', 'first-secret')}`)).code, 0)
  const result = await apply(example, '--verbose')
  t.strictSame(result.accessChanges, [{ kind: 'user', action: 'password', name: 'billing' }])
  const codes = []
  for (const password of ['first-secret', 'second-secret'])
    codes.push((await run(`topic list ${await login('billing', password)}`)).code)
  t.strictSame(codes, [4, 0])
  assertExcludes(
    t,
    JSON.stringify([preview, result]) + (await readFile(join(cwd, '.samsa/node-1.log'), 'utf8')),
    '-secret',
  )
})

t.test('export and apply reproduce the cluster, and two applications can run at once', async (t) => {
  await commands.output('acl deny everyone to write secret-* from 10.0.0.0/8')
  const exported = await output('topic export --access')
  await output(`${up} --nodes 3 --dir copy`)
  const results = await Promise.all([1, 2].map(() => apply(exported, '--dir copy')))
  assertMatch(t, results, [{ code: 0 }, { code: 0, stderr: /were not created: billing/ }])
  const withoutUsers = (text: string) => text.replace(/^users:\n( .*\n)*/m, '')
  t.equal(withoutUsers(await output('topic export --access --dir copy')), withoutUsers(exported))
  assertMatch(t, await apply(exported, '--dir copy --prune'), { code: 0, changes: [], accessChanges: [] })
  assertExcludes(t, await output('topic export'), 'acls')
  await commands.output('down --wipe --grace 1 --dir copy')
})

t.test('pruning affects only declared principals, and never locks out its caller', async (t) => {
  const own = 'users: { ops: { password: { env: OPS_PASSWORD } } }\n'
  await apply(`${own}acls: [allow ops to all cluster, allow ops to all old]`)
  const [ops, others] = [await login('ops', 'ops-secret'), await output('acl list billing')]
  for (const text of [`${own}acls: []`, 'acls: [deny everyone to alter cluster]', 'users: { ops: { state: absent } }'])
    assertMatch(t, await apply(`topics: { old: {} }\n${text}`, `--prune ${ops}`), {
      code: 6,
      changes: false,
      stderr: /could lock out User:ops/,
    })
  assertMatch(t, await apply('acls: [allow ops to alter cluster]', ops), { code: 0, stderr: /without --prune: 2 ACLs/ })
  assertMatch(t, await apply('acls: [allow ops to alter cluster]', `--prune ${ops}`), { code: 0 })
  t.strictSame(
    [await output('acl list ops'), await output('acl list billing')],
    ['allow ops to alter cluster\n', others],
  )
})

t.test('a rejected quota or a missing permission changes nothing', async (t) => {
  const before = [await securityEvents(), await output('topic list')]
  const text = 'topics: { other: {} }\nacls: [allow x to read y]\n'
  assertMatch(t, await apply(`${text}quotas: [user x connections 5]`), { code: 1 })
  await commands.output('acl allow app to describe cluster')
  const app = `--bootstrap ${bootstrap} --command-config .samsa/security/app.properties`
  assertMatch(t, await apply('acls: [allow app to all cluster]', `--dry-run ${app}`), { code: 4 })
  t.strictSame(
    [(await securityEvents()).split('\n').length, await output('topic list')],
    [before[0].split('\n').length + 1, before[1]],
  )
})

t.test('the caller can change its own password, and delete another user', async (t) => {
  const text = 'users: { admin: { password: { env: ADMIN_PASSWORD } }, ops: { state: absent } }'
  assertMatch(t, await apply(text), { code: 0, accessChanges: [{ action: 'delete' }, { action: 'password' }] })
  assertMatch(t, await apply(text), { code: 0, accessChanges: [] })
  assertMatch(t, await commands.output('user settings admin'), /admin-secret/)
  assertExcludes(t, await output('user list'), 'ops')
})

t.test('a cluster without security skips the ACLs at its start, but apply rejects them', async (t) => {
  const script = '"$0" "$1" quota list && "$0" "$1" topic apply cluster.yaml'
  const words = [
    'exec',
    '--timeout=2m',
    '--topics',
    'cluster.yaml',
    '--',
    'sh',
    '-c',
    script,
    process.execPath,
    program,
  ]
  assertMatch(t, await samsa(words, { cwd, env }), {
    code: 6,
    stdout: /^user billing /m,
    stderr: /Skipping \d+ ACLs[^]*No ACL, quota or user was changed/,
  })
})
