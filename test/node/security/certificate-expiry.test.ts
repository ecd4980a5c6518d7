/** A node warns about certificates that expire soon, and exports their expiry times. */
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { configOf } from '../../../lib/config/resolve.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { CertificateExpiry } from '../../../lib/node/security/certificate-expiry.ts'
import { tlsListeners } from '../../../lib/node/security/listener-security.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const dayMs = 24 * 60 * 60 * 1000

/** Watches the certificates of a node from the given date, with a clock that advances one daily check at a time. */
function watch(date: string, settings: Parameters<typeof configOf>[0]) {
  const clock = new SimulatedClock()
  clock.suspend(Date.parse(date) - clock.now())
  const lines: string[] = []
  const log = (level: string) => (fields: object) => void lines.push(`${level} ${Object.values(fields).join(' ')}`)
  const config = configOf({ listeners: 'SSL://127.0.0.1:9092,PLAINTEXT://127.0.0.1:9093', ...settings })
  const logger = { ...silentLogger, warn: log('warn'), error: log('error') }
  const expiry = new CertificateExpiry(config, tlsListeners(config), clock, logger)
  return {
    takeLines: () => lines.splice(0),
    samples: () => [...expiry.metric().samples],
    pass: (days: number) => clock.advance(days * dayMs),
  }
}

const sample = (date: string) => [{ labels: { listener: 'SSL' }, value: Date.parse(date) / 1000 }]

t.test('reports the expiry of certificates', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const keystore = await authority.sign('/CN=node', 'node', { end: '20480301000000Z' })

  const node = watch('2048-01-30', { 'ssl.keystore.location': keystore })
  t.strictSame(node.takeLines(), [], 'there is no warning 31 days before the expiry')
  t.strictSame(node.samples(), sample('2048-03-01'))
  node.pass(2)
  t.strictSame(node.takeLines(), ['warn SSL CN=node 2048-03-01T00:00:00.000Z'])
  node.pass(30)
  t.strictSame(node.takeLines(), ['error SSL CN=node 2048-03-01T00:00:00.000Z'])
  await authority.sign('/CN=node', 'node', { end: '20490101000000Z' })
  node.pass(1)
  t.strictSame([node.takeLines(), node.samples()], [[], sample('2049-01-01')], 'a renewed certificate is noticed')

  execFileSync('openssl', ['pkcs12', '-export', '-in', keystore, '-out', `${keystore}.p12`, '-passout', 'pass:secret'])
  const pkcs12 = watch('2048-01-30', { 'ssl.keystore.location': `${keystore}.p12`, 'ssl.keystore.password': 'secret' })
  t.strictSame(pkcs12.samples(), sample('2049-01-01'), 'the keystore may be a PKCS#12 file')

  const trusting = (path: string) =>
    watch('2048-01-30', { 'ssl.keystore.location': keystore, 'ssl.truststore.location': path }).samples()
  const { validTo } = new X509Certificate(readFileSync(authority.path))
  t.strictSame(trusting(authority.path), sample(validTo), 'an issuer that expires earlier is reported')
  t.strictSame(trusting((await Authority.create(folder, 'other')).path), sample('2049-01-01'), 'other CAs are ignored')
})
