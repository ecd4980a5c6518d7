/** Compares the meaning of security settings with results recorded from the classes of Kafka 4.4.0 and its JDK. */
import { getCiphers } from 'node:tls'
import t from 'tap'
import { jaasOptions } from '../../../lib/config/jaas.ts'
import { plainUsers } from '../../../lib/config/listener-configs.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { listedPasswords } from '../../../lib/node/server/security/sasl/plain.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { securityWarnings } from '../../../lib/node/security/setting-warnings.ts'
import { AclIndex } from '../../../lib/node/authorizer/acl-index.ts'
import { opensslCipherName } from '../../../lib/node/security/cipher-names.ts'
import { whyIneffective } from '../../../lib/tools/cli/acl/ineffective.ts'

const acl = {
  resourceType: 'topic',
  patternType: 'literal',
  resourceName: 't',
  principal: 'User:a',
  host: '*',
  operation: 'read',
  permission: 'allow',
} as const
const matches = (rule, requester) =>
  new AclIndex([{ ...acl, ...rule }]).decide({ principal: 'User:a', host: '::1', ...requester }, 'read', {
    type: 'topic',
    name: 't',
  }) === 'allowed'

t.test('the host of an ACL matches the same clients, and a host that matches none is reported', async (t) => {
  const subnet = ['10.0.0.0', '10.0.0.9', '10.0.0.255']
  const clients = [...subnet, '10.0.1.0', '2001:db8::1', '2001:db9::1']
  const recorded = {
    '10.0.0.0/24': subnet,
    '10.0.0.9/24': subnet,
    '010.0.0.0/24': subnet,
    '10.0.0.9/32': ['10.0.0.9'],
    '10.0.0.8/31': ['10.0.0.9'],
    '0.0.0.0/0': [...subnet, '10.0.1.0'],
    '::/0': ['2001:db8::1', '2001:db9::1'],
    '2001:db8::/32': ['2001:db8::1'],
    '2001:db8::1/128': ['2001:db8::1'],
    '::ffff:10.0.0.0/120': [],
    '10.0.0.0/33': [],
    '10.0.0/24': [],
    '10.0.0.0/': [],
    '10.0.0.0/255.0.0.0': [],
    '10.0.0.*': [],
    localhost: [],
  }
  for (const [host, matched] of Object.entries(recorded)) {
    t.strictSame(
      clients.filter((client) => matches({ host }, { host: client })),
      matched,
      host,
    )
    t.equal(whyIneffective({ ...acl, host }) === undefined, matched.length > 0, host)
  }
})

t.test('names that can never match are reported', async (t) => {
  const rules = [{ resourceName: '*-pii' }, { resourceName: 'a,b' }, { principal: 'user:a' }, { resourceName: '*' }]
  t.strictSame(
    rules.map((rule) => whyIneffective({ ...acl, ...rule }) !== undefined),
    [true, true, true, false],
  )
  const subjects = [
    'O = Acme, CN = ann',
    'O=Acme, CN=ann',
    '/O=Acme/CN=ann',
    'CN=ann,O=Acme',
    'CN=a\\, b=c',
    'CN=a + OU=b',
  ]
  t.strictSame(
    subjects.map((subject) => whyIneffective({ ...acl, principal: `User:${subject}` }) !== undefined),
    [true, true, true, false, false, false],
  )
})

t.test('both spellings of a subject match its certificate, and no other', async (t) => {
  const subjects = {
    '1.2.840.113549.1.9.1=#160f616e6e406578616d706c652e6f7267,CN=ann,O=Acme':
      'emailAddress=ann@example.org,CN=ann,O=Acme',
    'CN=a,2.5.4.5=#13023432': 'CN=a,serialNumber=42',
    'CN=a+OU=bb+UID=c,O=x': 'CN=a + OU=bb + UID=c,O=x',
    'CN=a,DC=org,STREET=Main': 'CN=a,DC=org,street=Main',
    '2.5.4.17=#0c0131,2.5.4.12=#0c0174,2.5.4.4=#0c05422c204a72,2.5.4.42=#0c045a6fc3ab':
      'postalCode=1,title=t,SN=B\\, Jr,GN=Zoë',
    'O=d\\+e,CN=a\\=b\\#c': 'O=d\\+e,CN=a=b#c',
    '2.5.4.97=#0c016f,2.5.4.65=#0c0170,2.5.4.13=#0c0164,2.5.4.46=#130171,2.5.4.43=#0c0169,2.5.4.15=#0c0162':
      'organizationIdentifier=o,pseudonym=p,description=d,dnQualifier=q,initials=i,businessCategory=b',
    'CN=a\\;b,L=Köln,ST=s,C=DE': 'CN=a\\;b,L=Köln,ST=s,C=DE',
  }
  for (const [kafka, own] of Object.entries(subjects))
    for (const name of [kafka, own])
      t.strictSame(
        Object.values(subjects).filter((other) =>
          matches({ principal: `User:${name}` }, { principal: `User:${other}` }),
        ),
        [own],
        name,
      )
  t.equal(matches({ principal: 'User:2.5.4.12=#0c05612c4f3d62' }, { principal: 'User:title=a,O=b' }), false)
})

t.test('JAAS comments and quotes have the same meaning, and released values without quotes remain', async (t) => {
  const recorded = {
    'a="1" /* b="2" */;': { a: '1' },
    'a="1"; // b="2"': { a: '1' },
    'a="1" // b="2"\n c="3";': { a: '1', c: '3' },
    "a='x y';": { a: 'x y' },
    'a="/*" b="*/";': { a: '/*', b: '*/' },
    'a="http://h" b=\'"\';': { a: 'http://h', b: '"' },
    'a=x/* b="2" */;': { a: 'x' },
    'a /* c */ = /* d */ "1";': { a: '1' },
    'a="1"; /* b="2"': { a: '1' },
    'a="1"; / b="2"': { a: '1' },
    '"a@b"="1";': { 'a@b': '1' },
  }
  const released = {
    "a=x//y b=/z== c=it's d/e=1;": { a: 'x//y', b: '/z==', c: "it's", 'd/e': '1' },
    'a="" b=x/*;': { a: '', b: 'x/*' },
  }
  for (const [text, options] of Object.entries({ ...recorded, ...released }))
    t.strictSame(Object.fromEntries(jaasOptions(`org.Module required ${text}`)), options, text)
})

t.test('a JAAS password also works as 0.7.0 read it, unless its user is commented out', async (t) => {
  const jaas = `M required user_a='pw' user_b="pw" user_c='p w' user_d=p/*x*/w /* user_e='pw' */;`
  const check = listedPasswords(plainUsers(new Map([['listener.name.x.plain.sasl.jaas.config', jaas]]), 'X'))
  const attempts = ['pw', "'pw'", '"pw"', 'p w', "'p", 'p/*x*/w', '']
  t.strictSame(
    Object.fromEntries(
      ['a', 'b', 'c', 'd', 'e'].map((user) => [user, attempts.filter((text) => check(user, text) === true)]),
    ),
    { a: ['pw', "'pw'"], b: ['pw'], c: ['p w'], d: ['p/*x*/w'], e: [] },
  )
})

t.test('a setting with another meaning than in Kafka, or without any, is reported by name', async (t) => {
  const secured = {
    listeners: 'SASL_SSL://127.0.0.1:0,SSL://127.0.0.1:0',
    'listener.name.ssl.ssl.client.auth': 'required',
    'sasl.enabled.mechanisms': 'PLAIN',
    'authorizer.class.name': standardAuthorizer,
  }
  const warningsOf = (settings) => securityWarnings(configOf({ ...secured, ...settings }))
  const reported = {
    'ssl.client.auth': 'required',
    'listener.name.outside.ssl.client.auth': 'required',
    'ssl.principal.mapping.rules': 'RULE:^1.2.840.113549.1.9.1=.*,CN=(.*)$/$1/',
    'super.users': 'User:a,User:b',
    'listener.name.sasl_ssl.plain.sasl.jaas.config': "M required user_a='secret';",
  }
  for (const [key, value] of Object.entries(reported))
    t.strictSame(
      warningsOf({ [key]: value }).map((text) => text.includes(`"${key}`) && !text.includes('secret')),
      [true],
      key,
    )
  const clear = {
    'ssl.client.auth': 'required',
    'listener.name.sasl_ssl.ssl.client.auth': 'none',
    'ssl.principal.mapping.rules': 'RULE:^CN=(.*?),OU=.*$/$1/L,DEFAULT',
    'super.users': 'User:CN=a,O=b;User:c',
  }
  t.strictSame(warningsOf(clear), [])
})

t.test("Node.js knows Java's cipher suites", async (t) => {
  const ciphers = ['AES_256_GCM_SHA384', 'AES_128_GCM_SHA256', 'AES_128_CBC_SHA256', 'AES_256_CBC_SHA']
  const names = [
    'TLS_AES_256_GCM_SHA384',
    'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256',
    ...['ECDHE_ECDSA', 'ECDHE_RSA', 'RSA'].flatMap((exchange) =>
      ciphers.map((cipher) => `TLS_${exchange}_WITH_${cipher}`),
    ),
  ]
  t.strictSame(
    names.filter((name) => !getCiphers().includes(opensslCipherName(name).toLowerCase())),
    [],
  )
})
