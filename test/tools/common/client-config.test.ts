/** Tests client properties in librdkafka's spelling. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:tls'
import t from 'tap'
import { clientDepsOf } from '../../../lib/tools/common/client-config.ts'
import { readClientProperties } from '../../../lib/tools/common/client-properties.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

t.test("a backslash is an escape only in Java's keys", async (t) => {
  const text = 'sasl.password=a\\u\\\r\nssl.ca.location = C:\\new\\ca.pem\r\nssl.truststore.location=C:\\\\ca.pem\r\n'
  t.strictSame(readClientProperties('f', Buffer.from(text)), {
    'sasl.password': 'a\\u\\',
    'ssl.ca.location': 'C:\\new\\ca.pem',
    'ssl.truststore.location': 'C:\\ca.pem',
  })
})

t.test("librdkafka's keys configure mutual TLS", { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  const authority = await Authority.create(folder)
  const path = await authority.sign('/CN=both', 'both')
  const [ca, pem] = [authority.path, path].map((file) => readFileSync(file, 'utf8'))
  const server = createServer({ ca, key: pem, cert: pem, requestCert: true }, (socket) => socket.end('hello'))
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  t.teardown(() => (server.close(), removeFolder(folder)))
  const connects = (properties: object) =>
    new Promise((done) => {
      const events = { onConnect: () => {}, onData: () => done(true), onClose: () => done(false) }
      clientDepsOf({ 'security.protocol': 'ssl', ...properties }, 'f').connect(
        { host: '127.0.0.1', port: server.address().port },
        events,
      )
    })
  const files = { 'ssl.key.location': path, 'ssl.certificate.location': path }
  t.equal(await connects({ ...files, 'ssl.ca.location': authority.path }), true)
  t.equal(await connects({ ...files, 'ssl.ca.location': folder }), true)
  t.equal(await connects({ 'ssl.key.pem': pem, 'ssl.certificate.pem': pem, 'ssl.ca.pem': ca }), true)
  t.equal(await connects({ ...files, 'enable.ssl.certificate.verification': 'false' }), true)
  t.equal(await connects({ ...files, 'ssl.ca.location': 'probe' }), false)
  t.equal(await connects({ 'ssl.ca.pem': ca }), false)
})
