/** Tests what hosted clusters need: SNI, idle limits, and recovery from TLS errors and token provider failures. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server, Socket } from 'node:net'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import t, { type Test } from 'tap'
import { describeFeatures } from '../../lib/client/admin/brokers.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { Connection } from '../../lib/client/connection.ts'
import { Consumer, Producer, type SaslOptions, type TlsOptions } from '../../lib/client/index.ts'
import { loginOf } from '../../lib/client/sasl.ts'
import { connectorWithTls } from '../../lib/client/tcp.ts'
import { parseAddress, serverNameOptions } from '../../lib/common/address.ts'
import { errorCode } from '../../lib/common/errors.ts'
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { saslHandshake } from '../../lib/protocol/schemas/17-sasl-handshake.ts'
import { saslAuthenticate } from '../../lib/protocol/schemas/36-sasl-authenticate.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertRejects } from '../support/assertions.ts'
import { Authority, withoutOpenssl } from '../support/certificates.ts'
import { within } from '../support/waiting.ts'
import { FakeCluster } from './fake-cluster.ts'
import { after } from './producer-setup.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'

const cluster = await createCluster({ topics: { orders: { partitions: 1 } } })
const bootstrapServers = cluster.bootstrap
t.teardown(() => cluster.stop())

const hourMs = 3_600_000

async function listen(t: Test, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Starts a router that terminates TLS in front of the node, and that notes the name in each handshake. */
async function startRouter(t: Test) {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const pem = readFileSync(await authority.sign('/CN=broker', 'broker'))
  const names: (string | false)[] = []
  const server = createTlsServer({ key: pem, cert: pem }, (client: TLSSocket & { servername?: string | false }) => {
    names.push(client.servername ?? false)
    const node = connect(parseAddress(bootstrapServers)?.port ?? 0, '127.0.0.1')
    client.on('error', () => undefined).on('close', () => node.destroy())
    client.pipe(node.on('error', () => undefined)).pipe(client)
  })
  const open = async (host: string, port: number, tls: TlsOptions = {}): Promise<Connection> => {
    const deps = {
      connect: connectorWithTls({ ca: readFileSync(authority.path), ...tls }),
      clock: systemClock,
      random: systemRandom,
    }
    const options = { clientId: 'test', clientVersion: '1', connectTimeoutMs: hourMs, requestTimeoutMs: hourMs }
    const connection = await Connection.open({ host, port }, deps, options)
    t.teardown(() => connection.close())
    return connection
  }
  return { port: await listen(t, server), names, open }
}

t.test('the TLS handshake includes the host name of each broker (SNI)', { skip: withoutOpenssl }, async (t) => {
  const { port, names, open } = await startRouter(t)
  await open('localhost', port)
  await open('127.0.0.1', port)
  await open('127.0.0.1', port, { servername: 'localhost' })
  t.strictSame(names, ['localhost', false, 'localhost'])
  t.strictSame(['::1', 'b1.example.org.', '1.example'].map(serverNameOptions), [
    {},
    { servername: 'b1.example.org' },
    { servername: '1.example' },
  ])
})

t.test('TLS connections have TCP keep-alive', { skip: withoutOpenssl }, async (t) => {
  const { port, open } = await startRouter(t)
  const calls = t.capture(Socket.prototype, 'setKeepAlive', Socket.prototype.setKeepAlive)
  await open('127.0.0.1', port)
  t.ok(calls().some(({ args }) => args[0] === true && args[1] === 60_000))
})

t.test(
  'a corrupt TLS record fails the request immediately, with a retriable error',
  { skip: withoutOpenssl },
  async (t) => {
    const router = await startRouter(t)
    let corrupts = false
    const relay = createServer((client) => {
      const upstream = connect(router.port, '127.0.0.1').on('error', () => undefined)
      client.on('error', () => undefined).on('close', () => upstream.destroy())
      client.pipe(upstream, { end: false })
      upstream.on('data', (chunk: Buffer) => {
        if (corrupts) chunk.writeUInt8(chunk.readUInt8(chunk.length - 1) ^ 1, chunk.length - 1)
        client.write(chunk)
      })
    })
    const connection = await router.open('127.0.0.1', await listen(t, relay))
    corrupts = true
    const request = connection.request(metadata, { topics: null, allowAutoTopicCreation: false })
    await assertRejects(t, within('the failure', request), { kind: 'closed', retriable: true })
  },
)

t.test('any text is a valid client id', async (t) => {
  await using producer = new Producer({ bootstrapServers })
  await producer.send('orders', { value: 'one' })
  for (const clientId of ['order_service', 'shop/orders@host 1', 'größe', '']) {
    const options = { bootstrapServers, clientId, groupId: `group of ${clientId}`, topics: ['orders'] }
    await using consumer = new Consumer({ ...options, autoOffsetReset: 'earliest' })
    t.equal(String((await consumer[Symbol.asyncIterator]().next()).value?.value), 'one', clientId)
    const client = openCluster(options)
    t.teardown(() => client.close())
    t.equal((await client.anyBroker()).finalizedLevel('transaction.version'), 2, 'the client sees the features')
    t.not((await describeFeatures(client, 60_000)).length, 0)
  }
})

t.test('a connection is replaced after connectionsMaxIdleMs without traffic', async (t) => {
  const fake = new FakeCluster(1)
  const client = fake.client({ connectionsMaxIdleMs: 5000 })
  for (const _ of [1, 2, 3]) {
    await client.metadata([])
    await after(fake, 4900)
  }
  t.equal(fake.network.opened.length, 1)
  await after(fake, 200)
  await client.metadata([])
  t.equal(fake.network.opened.length, 2)
})

/** Creates a fake broker that accepts the tokens in `valid`, with sessions of 10 s, and a client for it. */
function withTokens(sasl: Omit<Extract<SaslOptions, { mechanism: 'OAUTHBEARER' }>, 'mechanism'>) {
  const fake = new FakeCluster(1)
  const valid = new Set(['first', 'second'])
  const messages: string[] = []
  fake.intercept(saslHandshake, () => ({ errorCode: 0, mechanisms: ['OAUTHBEARER'] }))
  fake.intercept(saslAuthenticate, ({ authBytes }) => {
    messages.push(authBytes.toString())
    const isValid = valid.has(/Bearer (\w+)/.exec(authBytes.toString())?.[1] ?? '')
    const code = isValid ? 0 : errorCode('SASL_AUTHENTICATION_FAILED')
    return { errorCode: code, errorMessage: null, authBytes: Buffer.alloc(0), sessionLifetimeMs: 10_000 }
  })
  const { clock, random, network } = fake
  const login = loginOf({ mechanism: 'OAUTHBEARER', ...sasl }, random)
  const client = new Cluster(
    { bootstrap: [{ host: 'fake', port: 9001 }] },
    { connect: network.connect, clock, random, login },
  )
  return { fake, client, valid, messages }
}

t.test('SASL extensions are sent after the token', async (t) => {
  const extensions = { logicalCluster: 'lkc-1', identityPoolId: 'pool-2' }
  const { client, messages } = withTokens({ token: () => 'first\n', extensions })
  await client.metadata([])
  t.strictSame(messages, ['n,,\x01auth=Bearer first\x01logicalCluster=lkc-1\x01identityPoolId=pool-2\x01\x01'])
})

t.test('while the token provider fails, the client uses its last token, and then retries', async (t) => {
  let provide = (): string | Promise<string> => 'first'
  const { fake, client, valid } = withTokens({ token: () => provide() })
  await client.metadata([])
  provide = () => Promise.reject(new TypeError('fetch failed'))
  await after(fake, 10_000)
  await client.metadata([])
  t.equal(fake.network.opened.length, 1, 'the connection has re-authenticated with the last token')
  valid.delete('first')
  await after(fake, 10_000)
  await assertRejects(t, client.metadata([]), { retriable: true, message: '"sasl.token" failed: fetch failed' })
  provide = () => new Promise(() => undefined)
  await assertRejects(t, client.metadata([]), { retriable: true, message: /no result within 10000 ms/ })
  provide = () => 'second'
  t.equal((await client.metadata([])).clusterId, 'fake-cluster')
})

t.test('a re-authentication that the broker considers too early is retried on a new connection', async (t) => {
  const { fake, client } = withTokens({ token: () => 'first' })
  await client.metadata([])
  await after(fake, 10_000)
  const codes = [errorCode('ILLEGAL_SASL_STATE')]
  fake.intercept(saslHandshake, () => ({ errorCode: codes.pop() ?? 0, mechanisms: ['OAUTHBEARER'] }))
  await client.retry(60_000, () => client.metadata([]))
  t.equal(fake.network.opened.length, 2)
})

t.test('a token that the broker rejects, or that is not a string, is not retried', async (t) => {
  await assertRejects(t, withTokens({ token: () => 'wrong' }).client.metadata([]), { retriable: false })
  await assertRejects(t, withTokens({ token: () => ({ value: 'first' }) as never }).client.metadata([]), {
    retriable: false,
    message: '"sasl.token" must return the token as a non-empty string.',
  })
})
