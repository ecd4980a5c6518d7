/** The authentication of both HTTP ports of a node, and the reports of keys that nothing reads. */
import t from 'tap'
import { httpPorts, httpSecurity, openHttpPorts } from '../../../lib/config/http-security.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { securityWarnings } from '../../../lib/node/security/setting-warnings.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../../support/assertions.ts'
import { runCommand } from '../../support/commands.ts'
import { askAt, nodeWithHttp } from '../../web/http/node-http.ts'

const [http, https] = ['http', 'https'].map((scheme) => `listener.name.${scheme}.sasl.enabled.mechanisms`)
const ports = (main: string, registry?: string) => ({
  'samsa.http.listener': `${main}://127.0.0.1:1`,
  ...(registry && { 'samsa.schema.registry.listener': `${registry}://127.0.0.1:2` }),
})
const never = { 'samsa.http.anonymous': 'never' }
const certificates = { 'listener.name.https.ssl.client.auth': 'required' }

t.test('a port is protected, or open on purpose, or reported', async (t) => {
  for (const [settings, expected, reports] of [
    [ports('http', 'https'), 'open open', 0],
    [{ ...ports('http'), ...never }, 'open', 1],
    [{ ...ports('https', 'http'), 'ssl.client.auth': 'required' }, 'open open', 1],
    [{ ...ports('http', 'http'), [http]: 'PLAIN' }, 'HTTP HTTP', 0],
    [{ ...ports('https'), [http]: 'PLAIN' }, 'open', 1],
    [{ ...ports('https'), [http]: 'PLAIN', ...never }, 'HTTP', 0],
    [{ ...ports('https', 'http'), [https]: 'PLAIN' }, 'HTTPS open', 1],
    [{ ...ports('https', 'http'), [https]: 'PLAIN', ...never }, 'HTTPS HTTPS', 0],
    [{ ...ports('https', 'http'), [https]: 'PLAIN', 'samsa.http.anonymous': 'refused' }, 'HTTPS open', 1],
    [{ ...ports('https', 'http'), [https]: 'PLAIN', 'samsa.schema.registry.anonymous': 'never' }, 'HTTPS HTTPS', 0],
    [{ ...ports('http', 'http'), [http]: 'PLAIN', 'samsa.schema.registry.anonymous': 'allowed' }, 'HTTP open', 0],
    [{ ...ports('http', 'http'), ...certificates }, 'open open', 2],
    [{ ...ports('https', 'http'), ...certificates, ...never }, 'HTTPS HTTPS', 0],
    [{ ...ports('https', 'http'), [https]: 'PLAIN', ...never, listeners: 'SASL_SSL://:0' }, 'HTTPS SASL_SSL', 0],
  ] as const) {
    const config = configOf(settings)
    const policies = httpPorts(config).map((setting) => {
      const { allowsAnonymous, saslOf, certificatesOf } = httpSecurity(config, setting)
      return allowsAnonymous ? 'open' : (saslOf ?? certificatesOf)
    })
    t.strictSame([policies.join(' '), openHttpPorts(config).length], [expected, reports], JSON.stringify(settings))
  }
})

t.test('a key that nothing reads is reported with the reason', async (t) => {
  const sasl = { listeners: 'SASL_PLAINTEXT://127.0.0.1:0' }
  for (const [key, value, others, reason] of [
    [https, 'PLAIN', {}, 'this node has no listener HTTPS'],
    ['listener.name.http.ssl.client.auth', 'required', ports('http'), 'the listener HTTP does not use TLS'],
    ['listener.name.http.connections.max.reauth.ms', '1', ports('http'), 'the listener HTTP does not use SASL'],
    ['listener.name.https.ssl.client.auth', 'requested', ports('https'), 'need ssl.client.auth=required'],
    ['listener.name.plaintext.sasl.enabled.mechanisms', 'PLAIN', {}, 'the listener PLAINTEXT does not use SASL'],
    ['listener.name.sasl_plaintext.plain.sasl.jaas.config', 'M required;', sasl, 'does not use SASL with PLAIN'],
    ['sasl.oauthbearer.expected.issuer', 'login', sasl, 'no listener uses SASL with OAUTHBEARER'],
    ['sasl.enabled.mechanisms', 'PLAIN', {}, 'no listener uses SASL'],
    ['ssl.client.auth', 'required', {}, 'no listener uses TLS'],
    ['ssl.principal.mapping.rules', 'RULE:CN=(.*)/$1/', { listeners: 'SSL://:0' }, 'uses client certificates'],
    ['super.users', 'User:admin', {}, 'authorizer.class.name is not set'],
    ['samsa.peer.principals', 'User:node', {}, 'the peer listener does not use TLS'],
  ] as const)
    assertMatch(
      t,
      securityWarnings(configOf({ ...others, [key]: value })),
      [new RegExp(`^"${key}" has no effect.*${reason}$`)],
      key,
    )
  assertMatch(t, securityWarnings(configOf({ ...sasl, ...ports('https', 'http'), [https]: 'PLAIN' })), [
    /different credentials/,
  ])
})

t.test('`samsa status` reports an open port, and an explicit refusal closes a port', async (t) => {
  const registry = `http://127.0.0.1:${await freePort()}`
  const set = { [https]: 'SCRAM-SHA-512', 'samsa.schema.registry.listener': registry }
  const { ask, cluster } = await nodeWithHttp(t, { ...set, 'samsa.schema.registry.anonymous': 'never' })
  t.strictSame([(await ask('GET', '/subjects')).status, (await askAt(registry)('GET', '/subjects')).status], [200, 401])
  const { stdout } = await runCommand(['status', '--json', '-b', cluster.bootstrap])
  assertMatch(t, JSON.parse(stdout).warnings, [
    { kind: 'openPort', nodes: [1], message: /set samsa\.http\.anonymous to/ },
  ])
})
