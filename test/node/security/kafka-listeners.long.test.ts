/** Compares the TLS handshakes that listeners accept with results recorded from Kafka 4.4.0 with the same file. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t from 'tap'
import { Admin } from '../../../lib/client/index.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { startChild } from '../../support/children.ts'
import { program, removeFolder, startNodeProcess, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const ciphers = {
  aes128: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  aes256: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  chacha: 'ECDHE-ECDSA-CHACHA20-POLY1305',
}
/** The accepted ciphers of TLS 1.2 for each listener, and whether it accepts a client without a certificate. */
const recorded = {
  LOWER: ['aes128', 'aes256', 'anonymous'],
  UPPER: ['aes128', 'aes256'],
  NARROW: ['chacha'],
  SASL: ['aes128', 'aes256', 'anonymous'],
}
const settings = `
process.roles=broker,controller
node.id=1
controller.listener.names=CONTROLLER
inter.broker.listener.name=LOWER
listener.security.protocol.map=LOWER:SSL,UPPER:SSL,NARROW:SSL,SASL:SASL_SSL,CONTROLLER:PLAINTEXT
log.dirs=data
sasl.enabled.mechanisms=PLAIN
listener.name.sasl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";
ssl.keystore.type=PEM
ssl.keystore.location=node.pem
ssl.truststore.type=PEM
ssl.truststore.location=authority.pem
ssl.client.auth=required
ssl.cipher.suites=TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
listener.name.lower.ssl.client.auth=none
listener.name.UPPER.ssl.client.auth=none
listener.name.narrow.ssl.cipher.suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
`
const apiVersionsRequest = Buffer.from('0000000a0012000000000001ffff', 'hex')

const isServed = (port, options) =>
  new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port, maxVersion: 'TLSv1.2', ...options })
    socket.on('error', () => resolve(false)).on('close', () => resolve(false))
    socket.on('data', () => (resolve(true), socket.destroy())).write(apiVersionsRequest)
  })

t.test('listener prefixes and cipher suites mean the same, or are reported', { skip: withoutOpenssl }, async (t) => {
  const cwd = await temporaryFolder()
  const key = readFileSync(await (await Authority.create(cwd)).sign('/CN=node', 'node'))
  const anonymous = { ca: readFileSync(join(cwd, 'authority.pem')) }
  const ports = {}
  for (const name of [...Object.keys(recorded), 'CONTROLLER']) ports[name] = await freePort()
  const listeners = Object.entries(ports).map(([name, port]) => `${name}://127.0.0.1:${port}`)
  const addresses = `listeners=${listeners}\ncontroller.quorum.voters=1@127.0.0.1:${ports['CONTROLLER']}`
  writeFileSync(join(cwd, 'node.properties'), settings + addresses)
  const node = await startChild(process.execPath, [program, 'node', 'start', '--config', 'node.properties'], { cwd })
  t.teardown(() => (node.process.kill('SIGKILL'), node.ended.then(() => removeFolder(cwd))))
  const known = { ...anonymous, key, cert: key }
  const clients = [
    ...Object.entries(ciphers).map(([name, list]) => [name, { ...known, ciphers: list }]),
    ['anonymous', anonymous],
  ]
  const accepted = {}
  for (const listener of Object.keys(recorded)) {
    await until(`${listener} is open`, () => isServed(ports[listener], known), 180_000)
    accepted[listener] = []
    for (const [name, options] of clients) if (await isServed(ports[listener], options)) accepted[listener].push(name)
  }
  // Earlier releases applied the unprefixed setting to SASL listeners, and an upgrade must not loosen it.
  t.strictSame(accepted, { ...recorded, SASL: ['aes128', 'aes256'] })
  for (const setting of [/"ssl\.client\.auth/, /listener\.name\.UPPER\./])
    assertMatch(t, node.stdout() + node.stderr(), setting)
})

t.test('a user of the config file, whom the cluster does not store, can change the metadata', async (t) => {
  const [plainPort, port] = [await freePort(), await freePort()]
  const node = await startNodeProcess({
    port: plainPort,
    set: {
      listeners: `PLAINTEXT://127.0.0.1:${plainPort},SASL_PLAINTEXT://127.0.0.1:${port}`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config': 'PlainLoginModule required user_a="b";',
    },
  })
  const sasl = { mechanism: 'PLAIN', username: 'a', password: 'b' }
  const admin = new Admin({ bootstrapServers: `127.0.0.1:${port}`, sasl })
  t.teardown(() =>
    admin
      .close()
      .then(node.kill)
      .then(() => removeFolder(node.dataDir)),
  )
  await admin.createTopic('orders')
  t.equal((await admin.describeTopic('orders')).name, 'orders')
})
