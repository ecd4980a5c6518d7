/** Tests that nodes and commands present their whole certificate chain, however the config spells it. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import t from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { KeyFiles } from '../../../lib/node/security/key-files.ts'
import { parseClientConfig } from '../../../lib/tools/common/client-config.ts'
import { assertThrows } from '../../support/assertions.ts'
import { withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

type Configs = Parameters<typeof configOf>[0]

const keysOf = (configs: Configs) => new KeyFiles(configOf(configs), systemClock, silentLogger).current

/** Returns the subject of the server's certificate, as seen by a client that trusts only `ca`. */
async function handshake(configs: Configs, ca: string): Promise<unknown> {
  const server = createServer(keysOf(configs), (socket) => socket.end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, ca })
  try {
    await once(socket, 'secureConnect')
    return socket.getPeerCertificate().subject.CN
  } finally {
    socket.destroy()
    server.close()
  }
}

t.test('a certificate chain works in any order', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const issue = (name: string, issuer?: string): string => {
    const signer = issuer === undefined ? '' : ` -CA ${issuer}.pem -CAkey ${issuer}.key`
    const command = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -keyout ${name}.key -addext subjectAltName=IP:127.0.0.1 -out ${name}.pem`
    execFileSync('openssl', (command + signer).split(' '), { cwd: folder, stdio: 'pipe' })
    return readFileSync(join(folder, `${name}.pem`), 'utf8')
  }
  const [root, upper, lower, node] = [
    issue('root'),
    issue('upper', 'root'),
    issue('lower', 'upper'),
    issue('node', 'lower'),
  ]
  const key = readFileSync(join(folder, 'node.key'), 'utf8')
  const location = join(folder, 'keystore.pem')
  const oneLine = (text: string): string => text.replaceAll('\n', ' ')
  const clientConfig = (chain: string): Buffer =>
    Buffer.from(
      `security.protocol=SSL\nssl.keystore.key=${oneLine(key)}\nssl.keystore.certificate.chain=${oneLine(chain)}`,
    )
  for (const certificates of [
    [node, lower, upper],
    [upper, lower, node],
    [lower, root, node, upper],
  ]) {
    const chain = certificates.join('')
    writeFileSync(location, chain + key)
    t.equal(await handshake({ 'ssl.keystore.location': location }, root), 'node', 'in a file')
    const inline = { 'ssl.keystore.key': oneLine(key), 'ssl.keystore.certificate.chain': oneLine(chain) }
    t.equal(await handshake(inline, root), 'node', 'in the config')
    t.ok(parseClientConfig('client.properties', clientConfig(chain)), 'in a client config')
  }
  writeFileSync(location, upper + lower + key)
  const mismatch = /the private key belongs to none of the certificates \(CN=upper; CN=lower\)/
  assertThrows(t, () => keysOf({ 'ssl.keystore.location': location }), mismatch)
  assertThrows(t, () => parseClientConfig('client.properties', clientConfig(upper + lower)), mismatch)
})
