/** Tests that ACL denials identify the user, the resource and the missing ACL. */
import t from 'tap'
import { describeDenial, withUser } from '../../lib/client/acl-denials.ts'
import { parseAcls } from '../../lib/tools/access/acl-syntax.ts'

const refusals = [
  [
    'TOPIC_AUTHORIZATION_FAILED',
    { topic: 'orders', operation: 'write' },
    'this user may not write to topic "orders".',
    'samsa acl allow USER to write orders',
  ],
  [
    'TOPIC_AUTHORIZATION_FAILED',
    { topic: 'orders', operation: 'alterConfigs' },
    'this user may not alter the configs of topic "orders".',
    'samsa acl allow USER to alter-configs orders',
  ],
  [
    'GROUP_AUTHORIZATION_FAILED',
    { group: 'my group' },
    'this user may not read group "my group".',
    'samsa acl allow USER to read group "my group"',
  ],
  [
    'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    { transactionalId: 'samsa-produce-pjR9ndokVBo4iJKy-sMaXg' },
    'this user may not write to transactional id "samsa-produce-pjR9ndokVBo4iJKy-sMaXg".',
    'samsa acl allow USER to write transactional-id "samsa-produce-*"',
  ],
  [
    'CLUSTER_AUTHORIZATION_FAILED',
    { operation: 'describeConfigs' },
    'this user may not describe the configs of the cluster.',
    'samsa acl allow USER to describe-configs cluster',
  ],
] as const

t.test('a topic that is named like a keyword is not mistaken for the cluster', async (t) => {
  const denial = describeDenial('TOPIC_AUTHORIZATION_FAILED', { topic: 'cluster' })
  t.equal(denial?.command, 'samsa acl allow USER to describe topic cluster')
})

t.test('each denial includes its resource and a valid `samsa acl` command', (t) => {
  for (const [error, about, text, command] of refusals) {
    t.strictSame(describeDenial(error, about), { text, command })
    const words = withUser(command, 'app').match(/"[^"]*"|\S+/g) ?? []
    t.equal(parseAcls(words.slice(3).map((word) => word.replaceAll('"', '')))[0]?.principal, 'User:app')
  }
  t.equal(withUser('This user may not read group "g".', 'app'), 'user "app" may not read group "g".')
  t.equal(describeDenial('CLUSTER_AUTHORIZATION_FAILED', {}), undefined, 'the denied resource is unknown')
  t.equal(describeDenial('NOT_CONTROLLER', { topic: 'orders' }), undefined)
  t.end()
})
