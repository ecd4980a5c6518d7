/**
 * A node warns about unauthenticated listeners that bypass its authorizer, and about listeners on which no client can
 * authenticate.
 */
import t from 'tap'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { configOf, resolveConfig } from '../../../lib/config/resolve.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { reportMissingUsers, reportOpenListeners } from '../../../lib/node/start/config-warnings.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'

function warnings(configs: Partial<Record<BrokerConfigName, string>>): readonly object[] {
  const warned: object[] = []
  const config = configOf({
    'authorizer.class.name': standardAuthorizer,
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    ...configs,
  })
  reportOpenListeners(config, { ...silentLogger, warn: (fields: object) => void warned.push(fields) })
  return warned
}

t.test('warns about listeners that bypass the authorizer', (t) => {
  const http = { 'samsa.http.listener': 'http://0.0.0.0:8080' }
  t.strictSame(warnings(http), [{ listeners: ['CONTROLLER'] }, { listener: 'HTTP', setting: 'samsa.http.listener' }])
  const encrypted = { 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SSL' }
  t.strictSame(warnings({ ...encrypted, 'samsa.http.listener': 'http://127.0.0.1:8080' }), [])
  t.equal(warnings({ ...encrypted, 'samsa.peer.plaintext': 'allowed' }).length, 1)
  t.strictSame(warnings({ 'authorizer.class.name': '' }), [], 'without an authorizer, all of them do')
  t.end()
})

t.test('warns about listeners on which no client can authenticate', (t) => {
  const warned = (own: Readonly<Record<string, string>>): readonly object[] => {
    const entries = Object.entries({ listeners: 'SASL_SSL://127.0.0.1:9092,PLAINTEXT://127.0.0.1:9093', ...own })
    const config = resolveConfig(new Map(entries.map(([key, value]) => [key, { value, where: key }])))
    const found: object[] = []
    reportMissingUsers(config, emptyImage, { ...silentLogger, warn: (fields: object) => void found.push(fields) })
    return found
  }
  t.strictSame(warned({}), [{ listeners: ['SASL_SSL'] }])
  const users = { 'listener.name.sasl_ssl.plain.sasl.jaas.config': 'PlainLoginModule required user_admin="first";' }
  t.strictSame(warned({ 'sasl.enabled.mechanisms': 'SCRAM-SHA-512,PLAIN', ...users }), [])
  t.end()
})

t.test('warns about an HTTPS listener only if it does not authenticate clients', async (t) => {
  const setting = 'samsa.http.listener'
  const warningsWith = (protocol: string) =>
    warnings({
      [setting]: 'https://0.0.0.0:8443',
      'listener.security.protocol.map': `PLAINTEXT:${protocol},CONTROLLER:SSL`,
    })
  t.strictSame(warningsWith('SSL'), [{ listener: 'HTTPS', setting }])
  t.strictSame(warningsWith('SASL_SSL'), [])
})
