/** `ssl.principal.mapping.rules`, with the examples of KIP-371. */
import t from 'tap'
import { distinguishedName, mappingProblems, principalMapping } from '../../lib/config/principal-mapping.ts'
import { configOf } from '../../lib/config/resolve.ts'
import { checkNewNode } from '../../lib/node/start/config-warnings.ts'
import { assertThrows, containing } from '../support/assertions.ts'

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

const ann = 'CN=Ann,OU=Sales,O=Acme'

/** Rules, a subject, and the name that the SslPrincipalMapper of Kafka 4.4.0 has returned for them. */
const namesInKafka = [
  ['DEFAULT', ann, ann],
  ['RULE:^CN=(.*?),.*$/$1/', ann, 'Ann'],
  ['RULE:^CN=(.*?),.*$/$1/L', ann, 'ann'],
  ['RULE:^CN=(.*?),.*$/$1/U', ann, 'ANN'],
  ['RULE:CN=(.*?),OU=(.*?),.*/$1@$2/', ann, 'Ann@Sales'],
  ['RULE:^CN=(?<name>.*?),.*$/${name}/', ann, 'Ann'],
  ['RULE:^CN=.*$/$0/', ann, ann],
  ['RULE:^CN=(.*?),.*$/$0/L', ann, 'cn=ann,ou=sales,o=acme'],
  [String.raw`RULE:^CN=(.*?),.*$/\$1/`, ann, '$1'],
  ['RULE:^CN=(.*?),.*$/$2/', ann, '$2'],
  ['RULE:^CN=(.*?),.*$/$10/', ann, 'Ann0'],
  ['RULE:^CN=(.*?),.*$/$01/', ann, 'Ann'],
  ['RULE:^CN=(.*?),.*$/$25/', ann, '$25'],
  [String.raw`RULE:^CN=(.*?),.*$/a\/$1/`, ann, 'a/Ann'],
  [String.raw`RULE:^CN=(.*?),.*$/a\\$1/`, ann, 'a\\Ann'],
  ['RULE:^CN=(.*?),(X)?.*$/$1$2/', ann, 'Ann'],
  ['RULE:^CN=(.*?),.*$//', ann, ''],
  ['RULE:(.*)/$1/', ann, ann],
  ['RULE:^.*$/fixed/', ann, 'fixed'],
  ['RULE:CN=(.*?)/$1/', ann, 'Ann,OU=Sales,O=Acme'],
  ['RULE:^CN=(.*?),OU=(.*?)/$1@$2/', ann, 'Ann@Sales,O=Acme'],
  ['RULE:^CN=([^,]+)/$1/', ann, undefined],
  ['RULE:^CN=([^,]+)/$1/,DEFAULT', ann, ann],
  [String.raw`RULE:^CN=(\p{Alpha}+),.*$/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:^CN=(\p{L}+),.*$/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:^CN=(\p{Lu}\p{Ll}+),.*$/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:^CN=(\P{Digit}+?),.*$/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:^CN=([\p{Alnum}._-]+),.*$/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:\ACN=(.*?),.*\z/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:^CN\=(\w+)\,.*$/$1/,DEFAULT`, ann, 'Ann'],
  [String.raw`RULE:^CN=([\w-.]+),.*$/$1/,DEFAULT`, ann, 'Ann'],
  ['RULE:^O=(.*)$/$1/ , DEFAULT', ann, ann],
  ['RULE:^O=(.*)$/$1/,', ann, undefined],
  ['', ann, undefined],
  [String.raw`RULE:^CN=(\w+)\/(\w+)$/$2/`, 'CN=a/b', 'b'],
  [String.raw`RULE:^CN=(\S+)$/$1/,DEFAULT`, 'CN=a\u00a0b', 'a\u00a0b'],
  [String.raw`RULE:^CN=(\p{L}+)$/$1/U`, 'CN=Jürß', 'JÜRSS'],
  ['DEFAULT', '', ''],
  ['RULE:^CN=(.*)$/$1/', '', undefined],
  ['RULE:^CN=(.*)$/$1/', 'CN=ANONYMOUS', 'ANONYMOUS'],
] as const

/** Rules that fail in Kafka or that need more of Java, with a part of the reason for refusing them. */
const refusals = [
  ['RULE:^CN=(?<name>.*?),.*$/$<name>/', 'Kafka cannot substitute "$<"'],
  ['RULE:^CN=(?<name>.*?),.*$/${other}/', 'Kafka cannot substitute "${other}"'],
  ['RULE:^CN=(.*?),.*$/$&/', 'Kafka cannot substitute "$&"'],
  ['RULE:^CN=(.*?),.*$/$$1/', 'Kafka cannot substitute "$$"'],
  ['RULE:^CN=(.*?),.*$/$1$/', 'Kafka cannot substitute "$"'],
  ['RULE:^CN=.*$/$1/', 'Kafka cannot substitute "$1"'],
  ['RULE:(.*)/user-$1/', 'Kafka would replace parts of the subject'],
  ['RULE:.*/fixed/', 'Kafka would replace parts of the subject'],
  ['RULE:CN=(.*?)(,.*)?/$1/', 'Kafka would replace parts of the subject'],
  ['RULE:CN=(ann|anna)(,.*)?/$1/', 'Kafka would replace parts of the subject'],
  ['RULE:(?i)^cn=(.*?),.*$/$1/', '"(?i" is not supported'],
  ['RULE:^(?i)cn=(.*?),.*$/$1/', '"(?i" is not supported'],
  [String.raw`RULE:^CN=(\p{IsLatin}+),.*$/$1/,DEFAULT`, '"\\p{IsLatin}" is not supported'],
  [String.raw`RULE:^\QCN=\E(.*?),.*$/$1/,DEFAULT`, '"\\Q" is not supported'],
  ['RULE:^CN=([A-Za-z&&[^x]]+),.*$/$1/,DEFAULT', '"&&" is not supported'],
  ['RULE:^CN=([[A-Z][a-z]]+),.*$/$1/,DEFAULT', '"[" is not supported'],
  ['RULE:^CN=([^,]++),.*$/$1/,DEFAULT', '"++" is not supported'],
  [String.raw`RULE:^CN=(?>[^,]+),OU=(\w+).*$/$1/,DEFAULT`, '"(?>" is not supported'],
  [String.raw`RULE:^CN=(\H+?),\h*OU.*$/$1/,DEFAULT`, '"\\H" is not supported'],
  [String.raw`RULE:^CN=(\x{41}nn),.*$/$1/,DEFAULT`, '"\\x{" is not supported'],
  [String.raw`RULE:^CN=([]\w]+),.*$/$1/,DEFAULT`, '"[]" is not supported'],
  ['RULE:^CN=(.*?),.*$/$1/l', 'invalid rule at'],
  ['RULE:^CN=(.*?),.*$/$1', 'invalid rule at'],
  ['RULE:^CN=(.*?),.*$/$1/ DEFAULT', 'invalid rule at'],
  ['RULE:^CN=(.*/$1/', 'the pattern is not valid'],
  ['RULE:(?i)^CN=(ü)$/$1/,DEFAULT', '"(?i" is not supported'],
] as const

t.test('a rule gives the name that it gives in Kafka', async (t) => {
  for (const [rules, subject, name] of namesInKafka)
    t.strictSame([principalMapping(rules)(subject), mappingProblems(rules)], [name, []], rules)
})

t.test('a new node refuses any other rule by name', async (t) => {
  for (const [rules, reason] of refusals) {
    const start = () => {
      checkNewNode(configOf({ 'listener.name.ssl.ssl.principal.mapping.rules': rules }))
      principalMapping(rules)
    }
    assertThrows(t, start, containing(reason), rules)
  }
})

t.test('a refused rule keeps its meaning on a node that has already used it', async (t) => {
  t.strictSame(
    ['RULE:^CN=(?<name>.*?),.*$/$<name>/', 'RULE:.*/fixed/', 'RULE:CN=(.*?)(,.*)?/$1/'].map((rules) =>
      principalMapping(rules)(ann),
    ),
    ['Ann', 'fixed', 'Ann'],
  )
})
