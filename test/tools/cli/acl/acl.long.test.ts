/** Tests `samsa acl` and `samsa user`. */
import t from 'tap'
import type { Acl } from '../../../../lib/common/acls.ts'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import { describeAcl, parseAcls } from '../../../../lib/tools/access/acl-syntax.ts'
import { assertExcludes, assertMatch, assertThrows } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { startNodeProcess } from '../../../support/node-process.ts'

t.test('parses and formats the command-line syntax of ACLs', (t) => {
  const allow = (text: string): Acl[] => parseAcls(text.split(' ')).map((acl) => ({ ...acl, permission: 'allow' }))
  const words = {
    'app to write orders': 'allow app to write topic orders',
    'everyone to read,describe-configs topic logs-* from ::1':
      'allow everyone to read topic logs-* from ::1; allow everyone to describe-configs topic logs-* from ::1',
    'Role:ops to all cluster': 'allow Role:ops to all cluster',
    'app to read group *': 'allow app to read group *',
    'app to write transactional-id pay': 'allow app to write transactional-id pay',
  }
  for (const [text, described] of Object.entries(words)) t.equal(allow(text).map(describeAcl).join('; '), described)
  assertMatch(t, allow('app to read a*')[0], { patternType: 'prefixed', resourceName: 'a' })
  for (const wrong of ['app', 'app write orders', 'app to', 'app to fly orders', 'app to read', 'app to read a b c'])
    assertThrows(t, () => allow(wrong), { name: 'Failure' }, wrong)
  t.end()
})

t.test('creates, lists and removes ACLs and users on a running node', async (t) => {
  const node = await startNodeProcess({
    set: { 'authorizer.class.name': standardAuthorizer, 'super.users': 'User:ANONYMOUS' },
  })
  t.teardown(() => node.stop())
  const used = `Used the cluster at ${node.address} (from --bootstrap).\n`
  const run = async (text: string, code = 0): Promise<string> => {
    const ran = await runCommand([...text.split(' '), '--bootstrap', node.address])
    t.equal(ran.code, code, `samsa ${text}: ${ran.stderr}`)
    return ran.stdout + ran.stderr
  }
  assertMatch(
    t,
    await run('acl allow app to read,write orders'),
    'Created: allow app to read topic orders\nCreated: allow app to write topic orders\n',
  )
  await run('acl deny app to write orders from 10.0.0.1')
  assertMatch(t, JSON.parse(await run('acl list app --json')), {
    acls: [
      { operation: 'read', principal: 'User:app', resourceName: 'orders', permission: 'allow', host: '*' },
      { operation: 'write' },
      { operation: 'write' },
    ],
  })
  assertMatch(t, await run('acl remove app to write orders'), `Removed: allow app to write topic orders\n${used}`)
  assertMatch(
    t,
    await run('acl remove app'),
    `Removed: allow app to read topic orders\nRemoved: deny app to write topic orders from 10.0.0.1\n${used}`,
  )
  assertMatch(t, await run('acl remove app', 5), 'samsa: there is no ACL "app".\n  "samsa acl list" shows all ACLs.\n')
  assertMatch(t, await run('acl list'), 'There are no ACLs.\n')
  assertMatch(t, await run('user create app --generate'), /^[\w-]{24}$/m)
  await run('user create app --generate', 6)
  assertMatch(
    t,
    await run('acl allow apps to read orders'),
    'Created: allow apps to read topic orders\nThere is no user "apps" with a password yet. Did you mean "app"?\n',
  )
  assertExcludes(t, await run('acl allow app to read orders'), 'no user')
  assertMatch(t, JSON.parse(await run('user list --json')), {
    users: [{ name: 'app', mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }],
  })
  await run('user delete app')
  assertMatch(
    t,
    await run('user password app', 5),
    'samsa: there is no user "app".\n  "samsa user list" shows all users.\n',
  )
})
