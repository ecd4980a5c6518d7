/** `ssl.principal.mapping.rules`, with the examples of KIP-371. */
import t from 'tap'
import { distinguishedName, principalMapping } from '../../../../lib/node/server/security/principal-mapping.ts'
import { assertThrows } from '../../../support/assertions.ts'

t.test('the first principal mapping rule that matches the whole certificate subject applies', (t) => {
  const rules =
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L, RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U,DEFAULT'
  const nameOf = principalMapping(rules)
  t.equal(nameOf('CN=kafka-server1,OU=KAFKA'), 'KAFKA')
  t.equal(nameOf('CN=serviceuser,OU=ServiceUsers,O=Unknown'), 'serviceuser')
  t.equal(nameOf('CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown'), 'adminuser@admin')
  t.equal(nameOf('OU=nobody'), 'OU=nobody')
  t.equal(distinguishedName('C=DE\nO=a\\,b\nCN=x'), 'CN=x,O=a\\,b,C=DE', 'as Java writes it')
  assertThrows(t, () => principalMapping('RULE:^CN=(.*)$'), /invalid rule at/)
  t.equal(principalMapping('RULE:^CN=(.*)$/$1/')('O=x'), undefined)
  t.end()
})
