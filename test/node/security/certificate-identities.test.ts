/** The principal of a client certificate, and the certificates that count as a node. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { peerTransport, serverTls } from '../../../lib/node/security/listener-security.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { TlsAcceptor } from '../../../lib/node/tls/acceptor.ts'
import { withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const read = (name: string): string => readFileSync(join(folder, name), 'utf8')

/** Writes NAME.crt, and the keystore NAME.pem with the issuer's certificate. A certificate without `host` is a CA. */
function issue(name: string, subject: string, issuer?: string, host?: string): void {
  const words = [
    `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj ${subject} -keyout ${name}.key -out ${name}.crt`,
    ...(issuer === undefined ? [] : [`-CA ${issuer}.crt -CAkey ${issuer}.key`]),
    `-addext basicConstraints=critical,CA:${host === undefined ? 'TRUE' : 'FALSE'}`,
    ...(host === undefined ? [] : [`-addext subjectAltName=critical,DNS:${host}`]),
  ]
  execFileSync('openssl', words.join(' ').split(' '), { cwd: folder, stdio: 'pipe' })
  const chain = issuer === undefined ? '' : read(`${issuer}.crt`)
  writeFileSync(join(folder, `${name}.pem`), read(`${name}.key`) + read(`${name}.crt`) + chain)
}

if (!withoutOpenssl) {
  issue('root', '/CN=root')
  for (const name of ['issuing', 'sibling']) issue(name, `/CN=${name}`, 'root')
  for (const name of ['node', 'ann', 'ANONYMOUS']) issue(name, `/CN=${name}`, 'issuing', 'named.test')
  for (const name of ['bob', 'pinned']) issue(name, `/CN=${name}`, 'sibling', 'named.test')
  for (const name of ['nameless', 'controller', 'app']) issue(name, '/', 'issuing', `${name}.test`)
  issue('twin', '/', 'issuing', 'nameless.test')
  issue('foreign', '/', 'sibling', 'foreign.test')
}

const configWith = (own: string, settings = {}) =>
  configOf({
    'ssl.keystore.location': join(folder, `${own}.pem`),
    'ssl.truststore.certificates': read('issuing.crt') + read('pinned.crt'),
    'ssl.client.auth': 'requested',
    'listener.security.protocol.map': 'CONTROLLER:SSL,PLAINTEXT:PLAINTEXT',
    ...settings,
  })

/** Connects with a keystore, and resolves with the server's word about the client, or else with "rejected". */
async function outcomeOf(name: string | undefined, accept): Promise<string> {
  const server = createServer((socket) => accept(socket, (secured, word = 'node') => secured.end(word)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const keys = name === undefined ? {} : { key: read(`${name}.pem`), cert: read(`${name}.pem`) }
  const { port } = server.address() as AddressInfo
  const client = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...keys })
  let word = 'rejected'
  client.on('data', (bytes) => (word = String(bytes))).on('error', () => undefined)
  await new Promise((resolve) => client.once('close', resolve))
  server.close()
  return word
}

const principalOf = (name: string | undefined, settings = {}): Promise<string> => {
  const deps = { clock: systemClock, logger: silentLogger }
  const acceptor = new TlsAcceptor(serverTls(configWith('node', settings), 'SSL', deps.clock, deps.logger), deps)
  return outcomeOf(name, acceptor.accept.bind(acceptor))
}

t.test('a client has the principal that Kafka 4.4 gives it', { skip: withoutOpenssl }, async (t) => {
  for (const [name, expected] of [
    [undefined, 'User:ANONYMOUS'],
    ['ann', 'User:CN=ann'],
    ['nameless', 'User:'],
    ['pinned', 'User:CN=pinned'],
    ['bob', 'rejected'],
    ['foreign', 'rejected'],
  ])
    t.equal(await principalOf(name), expected, name)
})

t.test('only a rule that names ANONYMOUS makes a certificate anonymous', { skip: withoutOpenssl }, async (t) => {
  const key = 'ssl.principal.mapping.rules'
  t.equal(await principalOf('ANONYMOUS', { [key]: 'RULE:^CN=(.*)$/$1/' }), 'rejected')
  t.equal(await principalOf('nameless', { [key]: 'RULE:^CN=(.*)$/$1/' }), 'rejected')
  t.equal(await principalOf('ann', { [key]: 'RULE:^CN=ann$/ANONYMOUS/' }), 'User:ANONYMOUS')
})

t.test('the lack of a subject does not make a certificate a node', { skip: withoutOpenssl }, async (t) => {
  const controllers = {
    listeners: 'PLAINTEXT://:1,CONTROLLER://:2',
    'controller.quorum.bootstrap.servers': 'controller.test:9093',
  }
  for (const [own, other, settings, expected] of [
    ['nameless', 'app', controllers, 'rejected'],
    ['nameless', 'app', { 'super.users': 'User:ANONYMOUS' }, 'rejected'],
    ['node', 'controller', controllers, 'rejected'],
    ['nameless', 'twin', {}, 'node'],
    ['nameless', 'controller', controllers, 'node'],
    ['nameless', 'app', { 'samsa.peer.principals': 'User:' }, 'node'],
  ] as const) {
    const transport = peerTransport(configWith(own, settings), 'CONTROLLER', systemClock, silentLogger)
    t.equal(await outcomeOf(other, transport.accept.bind(transport)), expected, `${other} at ${own}`)
  }
})

t.test('the issuing CA in a PKCS#12 keystore is not trusted', { skip: withoutOpenssl }, async (t) => {
  const words = 'pkcs12 -export -inkey node.key -in node.crt -certfile issuing.crt -out node.p12 -passout pass:'
  execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'pipe' })
  issue('clients', '/CN=clients')
  issue('carol', '/CN=carol', 'clients', 'named.test')
  const settings = {
    'ssl.keystore.location': join(folder, 'node.p12'),
    'ssl.truststore.certificates': read('clients.crt'),
  }
  t.strictSame(
    [await principalOf('carol', settings), await principalOf('ann', settings)],
    ['User:CN=carol', 'rejected'],
  )
})
