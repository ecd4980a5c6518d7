/** TLS between nodes: a peer without a valid node certificate gets no response. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import t, { type Test } from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import type { PeerError } from '../../../lib/node/rpc/types.ts'
import { type PeerTlsOptions, TlsTransport } from '../../../lib/node/rpc/tls-transport.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until, within } from '../../support/waiting.ts'
import { silentLogger, startPeer, type TestPeer, text, textOf } from './peer-nodes.ts'

/** TLS options with the certificate in `file`, signed by `authority`. */
function tls(file: string, authority: Authority, options: Partial<PeerTlsOptions> = {}): PeerTlsOptions {
  const own = readFileSync(file)
  const keys = { key: own, cert: own, ca: readFileSync(authority.path) }
  return {
    keys: () => keys,
    clientCertificate: 'required',
    principalOf: (subject) => `User:${subject}`,
    nodes: [],
    checksHost: true,
    allowsPlaintext: false,
    ...options,
  }
}

async function newTransport(t: Test) {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const options = tls(await authority.sign('/CN=node', 'node'), authority)
  return { options, transport: new TlsTransport(options, { clock: systemClock, logger: silentLogger }) }
}

const start = (t: Test, nodeId: number, options: PeerTlsOptions | undefined, port = 0): Promise<TestPeer> =>
  startPeer((close) => t.teardown(close), { nodeId, tls: options, port })

const ask = (from: TestPeer, to: TestPeer, timeoutMs = 3000): Promise<string> =>
  from.peers.request(to.target, 'controller', text('hello'), timeoutMs).then(textOf, (error: PeerError) => error.kind)

t.test('nodes authenticate each other by certificate', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const [own, foreign] = [await Authority.create(folder, 'own'), await Authority.create(folder, 'foreign')]
  const certificate = await own.sign('/O=cluster/CN=node', 'node')
  const one = await start(t, 1, tls(certificate, own))
  t.equal(await ask(await start(t, 2, tls(certificate, own)), one), 'hello')
  const strangers: Readonly<Record<string, PeerTlsOptions | undefined>> = {
    'without TLS': undefined,
    'from another CA': tls(await foreign.sign('/O=cluster/CN=node', 'foreign-node'), own),
    'of a user': tls(await own.sign('/O=cluster/CN=app', 'app'), own),
    'that has expired': tls(await own.sign('/O=cluster/CN=node', 'old', { end: '20210101000000Z' }), own),
  }
  for (const [name, options] of Object.entries(strangers)) {
    const stranger = await start(t, 3, options)
    t.not(await ask(stranger, one, 300), 'hello', name)
    t.not(await ask(one, stranger, 300), 'hello', `${name}, asked`)
    stranger.peers.cut()
  }
  t.strictSame(
    one.events.filter((event) => !event.startsWith('disconnected')),
    ['connected 2'],
    'no other peer got a message through',
  )
  const named = tls(await own.sign('/O=cluster/CN=second', 'second'), own, { nodes: ['User:O=cluster\nCN=node'] })
  const other = await start(t, 4, named)
  const knows = await start(t, 5, tls(certificate, own, { nodes: ['User:O=cluster\nCN=second'] }))
  t.equal(await ask(other, knows), 'hello', 'nodes with other subjects can be listed')
  const forClients = await own.sign('/O=cluster/CN=admin', 'admin', { purposes: 'clientAuth' })
  const admin = await start(t, 6, tls(forClients, own, { nodes: ['User:O=cluster\nCN=node'] }))
  const trusts = await start(t, 7, tls(certificate, own, { nodes: ['User:O=cluster\nCN=admin'] }))
  t.not(await ask(admin, trusts, 300), 'hello', 'a client certificate is not accepted as a node')
})

t.test('a node sends the host name in its TLS handshake', { skip: withoutOpenssl }, async (t) => {
  const { options, transport } = await newTransport(t)
  const server = createTlsServer(options.keys())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const socket = transport.connect({ host: 'localhost', port: (server.address() as AddressInfo).port })
  const [accepted] = await once(server, 'secureConnection')
  t.equal(accepted.servername, 'localhost')
  accepted.destroy()
  socket.destroy()
})

t.test('a node closes a connection on which it receives a corrupt TLS record', { skip: withoutOpenssl }, async (t) => {
  const { transport } = await newTransport(t)
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const { port } = server.address() as AddressInfo
  // The test keeps the plain socket, so that it can write bytes that bypass the encryption.
  const relay = createServer(
    (client) =>
      void client
        .on('error', () => undefined)
        .pipe(plain)
        .pipe(client),
  )
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void relay.close())
  const plain = connect(port, '127.0.0.1').on('error', () => undefined)
  const [incoming] = await once(server, 'connection')
  const dialled = transport.connect({ host: '127.0.0.1', port: (relay.address() as AddressInfo).port })
  t.teardown(() => [dialled, plain].forEach((socket) => socket.destroy()))
  const secured = await new Promise<Socket>((resolve) => transport.accept(incoming, resolve))
  const closed = new Promise((resolve) =>
    secured
      .on('error', () => undefined)
      .on('close', resolve)
      .resume(),
  )
  plain.unpipe().write(Buffer.concat([Buffer.from([23, 3, 3, 0, 32]), Buffer.alloc(32)]))
  await within('the connection is closed', closed)
  t.equal(incoming.destroyed, true)
})

t.test('a cluster migrates to TLS one node at a time', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const certificate = await authority.sign('/CN=node', 'node')
  const both = tls(certificate, authority, { allowsPlaintext: true })
  const [plain, moving, moved] = [
    await start(t, 1, undefined),
    await start(t, 2, both),
    await start(t, 3, tls(certificate, authority)),
  ]
  for (const [from, to] of [
    [plain, moving],
    [moving, moved],
    [moved, moving],
  ] as const)
    t.equal(await ask(from, to), 'hello', `${from.local.nodeId} to ${to.local.nodeId}`)
  const next = await start(t, 4, both)
  await until('it detects that the peer does not use TLS', async () => (await ask(next, plain)) === 'hello')
  t.not(await ask(plain, moved, 300), 'hello')

  const { nodeId, directoryId, clusterId } = plain.local
  const introduction = { nodeId, directoryId, clusterId, isFormatted: true, voters: [] }
  for (const { peers } of [plain, moved]) peers.introduce(() => introduction)
  const newcomer = await start(t, 5, both)
  for (const { target, local } of [plain, moved])
    t.strictSame(
      await until('a new node discovers the cluster', () => newcomer.peers.askIntroduction(target.address ?? '', 3000)),
      introduction,
      `from node ${local.nodeId}`,
    )
})
