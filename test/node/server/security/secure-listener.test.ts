/**
 * Tests TLS and SASL listeners with real clients: which clients are accepted, and which errors rejected clients get.
 */
import { once } from 'node:events'
import { generateKeyPairSync, pbkdf2Sync, sign } from 'node:crypto'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { connect as connectPlain } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'
import t, { type Test } from 'tap'
import { assert } from '../../../../lib/common/assert.ts'
import { errorCode, errorName } from '../../../../lib/common/errors.ts'
import { FrameSplitter } from '../../../../lib/common/frame-splitter.ts'
import type { BrokerConfigName } from '../../../../lib/config/broker-configs.ts'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import { decodeResponse, encodeRequest } from '../../../../lib/protocol/frames.ts'
import { describeUserScramCredentials } from '../../../../lib/protocol/schemas/50-describe-user-scram-credentials.ts'
import { metadata } from '../../../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { saslHandshake } from '../../../../lib/protocol/schemas/17-sasl-handshake.ts'
import { saslAuthenticate } from '../../../../lib/protocol/schemas/36-sasl-authenticate.ts'
import { alterUserScramCredentials } from '../../../../lib/protocol/schemas/51-alter-user-scram-credentials.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { Authority, withoutOpenssl } from '../../../support/certificates.ts'
import { clientHello } from '../../../support/client-hello.ts'
import { pacedClock } from '../../../support/clock.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until, within } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'
import { Fixture } from '../network/listener-fixture.ts'
import { createTopic, testNode } from '../node.ts'

const skip = { skip: withoutOpenssl }

async function certificates(t: Test): Promise<{ folder: string; authority: Authority; keystore: string }> {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  return { folder, authority, keystore: await authority.sign('/O=test/CN=node', 'node') }
}

/** Both listeners: one for the administrator, one to test. */
const twoListeners = (protocol: string) => ({
  listeners: 'PLAINTEXT://127.0.0.1:0,CLIENTS://127.0.0.1:0',
  'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CLIENTS:${protocol}`,
})

const iterations = 4096

async function createUser(wire: Wire, name: string, password: string): Promise<void> {
  const salt = Buffer.from('salt of this test')
  for (const [mechanism, hash, length] of [
    [1, 'sha256', 32],
    [2, 'sha512', 64],
  ] as const) {
    const saltedPassword = pbkdf2Sync(password, salt, iterations, length, hash)
    const upsertions = [{ name, mechanism, iterations, salt, saltedPassword }]
    const { results } = await wire.request(alterUserScramCredentials, 0, { deletions: [], upsertions })
    assert(results[0]?.errorCode === 0, 'the user is created')
  }
}

/** The port of a listener. */
function portOf(node: Awaited<ReturnType<typeof testNode>>, listener: string): number {
  const endpoint = node.quorum.image.brokers.get(1)?.endpoints.find((one) => one.listener === listener)
  assert(endpoint !== undefined, `listener ${listener} is registered`)
  return endpoint.port
}

/** Lists the topics with a real client. Rejects with the client's error. */
async function topicsOf(port: number, ca: string | undefined, sasl: SASLOptions | undefined): Promise<string[]> {
  const kafka = new Kafka({
    brokers: [`127.0.0.1:${port}`],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { retries: 0 },
    ...(ca === undefined ? {} : { ssl: { ca: readFileSync(ca) } }),
    ...(sasl === undefined ? {} : { sasl }),
  })
  const admin = kafka.admin()
  try {
    await admin.connect()
    return await admin.listTopics()
  } finally {
    await admin.disconnect()
  }
}

t.test('clients authenticate over TLS with every mechanism, and invalid credentials are rejected', skip, async (t) => {
  const { authority, keystore } = await certificates(t)
  const node = await testNode(t, {
    ...twoListeners('SASL_SSL'),
    'ssl.keystore.location': keystore,
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
    'connection.failed.authentication.delay.ms': '0',
  })
  const wire = await node.wire()
  await createUser(wire, 'app,1=2', 'secret')
  await createTopic(wire, 'seen')
  const port = portOf(node, 'CLIENTS')
  for (const mechanism of ['plain', 'scram-sha-256', 'scram-sha-512'] as const) {
    const login = (username: string, password: string): Promise<string[]> =>
      topicsOf(port, authority.path, { mechanism, username, password })
    t.strictSame(await login('app,1=2', 'secret'), ['seen'], mechanism)
    const message = (password: string, username = 'app,1=2') =>
      login(username, password).then(String, (error: Error) => error.message)
    assertMatch(t, await message('wrong'), /authentication failed/i, mechanism)
    t.equal(await message('secret', 'nobody'), (await message('wrong')).replaceAll('app,1=2', 'nobody'), mechanism)
  }
  await assertRejects(
    t,
    topicsOf(port, authority.path, undefined),
    { message: 'Closed connection' },
    'without credentials',
  )
  await assertRejects(t, topicsOf(port, undefined, undefined), { message: 'Closed connection' }, 'without TLS')
})

t.test('unauthenticated connections time out, and do not lock out other clients', skip, async (t) => {
  const { authority, keystore } = await certificates(t)
  const node = await testNode(
    t,
    {
      ...twoListeners('SASL_SSL'),
      'ssl.keystore.location': keystore,
      'samsa.login.max.connections': '5',
      'samsa.login.timeout.ms': '1000',
    },
    { clock: pacedClock() },
  )
  await createUser(await node.wire(), 'app', 'secret')
  const port = portOf(node, 'CLIENTS')
  const silent = await Promise.all(Array.from({ length: 12 }, () => Wire.open(port)))
  t.teardown(() => silent.forEach((wire) => wire.close()))
  t.strictSame(
    await topicsOf(port, authority.path, { mechanism: 'scram-sha-256', username: 'app', password: 'secret' }),
    [],
    'other clients can authenticate in the meantime',
  )
  await Promise.all(silent.map(({ closed }) => closed))
})

t.test('a connection that the client closes during the handshake is released before the timeout', skip, async (t) => {
  const { keystore } = await certificates(t)
  const node = await testNode(t, {
    ...twoListeners('SASL_SSL'),
    'ssl.keystore.location': keystore,
    'samsa.login.timeout.ms': '3600000',
  })
  const leaving = await Wire.open(portOf(node, 'CLIENTS'))
  leaving.socket.end()
  await t.resolves(within('the node closes the connection', leaving.closed))
})

t.test('a client that connects before the node is ready completes its handshake afterwards', skip, async (t) => {
  const own = readFileSync((await certificates(t)).keystore)
  const keys = { key: own, cert: own }
  const fixture = new Fixture({ tls: { keys: () => keys, clientCertificate: 'none', principalOf: () => undefined } })
  const port = await fixture.listener.bind()
  t.teardown(() => fixture.listener.stop(0))
  const client = connectPlain({ port, host: '127.0.0.1' })
  t.teardown(() => client.destroy())
  const hello = await clientHello()
  await new Promise((resolve) => client.write(hello, resolve))
  await until('it waits', () => fixture.quotas.waitingCount === 1)
  for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate)
  fixture.serve()
  assertMatch(t, await within('the handshake continues', once(client, 'data')), [Buffer])
})

t.test('clients authenticate with certificates, and certificates can be renewed', skip, async (t) => {
  const { folder, authority, keystore } = await certificates(t)
  const node = await testNode(t, {
    ...twoListeners('SSL'),
    'ssl.keystore.location': keystore,
    'ssl.truststore.location': authority.path,
    'ssl.client.auth': 'required',
    'authorizer.class.name': standardAuthorizer,
    'super.users': 'User:app',
    'ssl.principal.mapping.rules': 'RULE:^CN=([^,]+),O=test$/$1/L',
  })
  const port = portOf(node, 'CLIENTS')
  const foreign = await Authority.create(folder, 'foreign')
  const listen = (file: string | undefined) =>
    new Promise<string>((resolve) => {
      const own = file === undefined ? {} : { cert: readFileSync(file), key: readFileSync(file) }
      const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(authority.path), ...own })
      const splitter = new FrameSplitter(1_000_000)
      socket.on('secureConnect', () => {
        const request = { users: null }
        for (const piece of encodeRequest(describeUserScramCredentials, 0, 1, 'c', request)) socket.write(piece)
      })
      socket.on('data', (chunk: Buffer) => {
        for (const frame of splitter.push(chunk)) {
          const { errorCode: code } = decodeResponse(describeUserScramCredentials, 0, frame)
          resolve(`${errorName(code)} ${String(socket.getPeerX509Certificate()?.subject)}`)
          socket.destroy()
        }
      })
      socket.on('error', () => resolve('refused'))
      socket.on('close', () => resolve('refused'))
    })
  t.equal(await listen(await authority.sign('/O=test/CN=App', 'app')), 'NONE O=test\nCN=node')
  assertMatch(t, await listen(await authority.sign('/O=test/CN=other', 'other')), /^CLUSTER_AUTHORIZATION_FAILED/)
  t.equal(
    await listen(await authority.sign('/O=none/CN=App', 'unnamed')),
    'refused',
    'no rule maps the subject to a user',
  )
  t.equal(await listen(undefined), 'refused', 'without a certificate')
  t.equal(
    await listen(await foreign.sign('/O=test/CN=App', 'foreign-app')),
    'refused',
    'the certificate is from another CA',
  )
  t.equal(await listen(await authority.sign('/O=test/CN=App', 'old', { end: '20210101000000Z' })), 'refused', 'expired')
  const app = join(folder, 'app.pem')
  copyFileSync(await authority.sign('/O=test/CN=renewed', 'renewed'), keystore)
  await until('new connections see the new certificate', async () => (await listen(app)).endsWith('CN=renewed'))
})

t.test('only valid tokens from the provider authenticate, and only until they expire', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(
    join(folder, 'keys.json'),
    JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'a' }] }),
  )
  const node = await testNode(t, {
    ...twoListeners('SASL_PLAINTEXT'),
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(join(folder, 'keys.json')).href,
    'sasl.oauthbearer.expected.audience': 'samsa',
    'connection.failed.authentication.delay.ms': '0',
  })
  const port = portOf(node, 'CLIENTS')
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const now = Math.floor(Date.now() / 1000)
  const token = (claims: object, alg = 'ES256', key = privateKey): string => {
    const text = `${encode({ alg, kid: 'a' })}.${encode({ sub: 'app', aud: 'samsa', exp: now + 60, ...claims })}`
    return `${text}.${sign('sha256', Buffer.from(text), { key, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`
  }
  const login = async (value: string) => {
    const wire = await Wire.open(port)
    t.teardown(() => wire.close())
    assertMatch(t, await wire.request(saslHandshake, 1, { mechanism: 'OAUTHBEARER' }), { errorCode: 0 })
    const authBytes = Buffer.from(`n,,\u0001auth=Bearer ${value}\u0001\u0001`)
    return wire.request(saslAuthenticate, 2, { authBytes })
  }
  const accepted = await login(token({}))
  t.equal(accepted.errorCode, 0)
  t.ok(
    accepted.sessionLifetimeMs > 50_000 && accepted.sessionLifetimeMs <= 60_000,
    'the session lasts until the token expires',
  )
  t.equal((await login(token({ exp: now + 60.00012 }))).errorCode, 0, 'the expiry time may be fractional')
  for (const [name, refusedToken] of Object.entries({
    expired: token({ exp: now - 60 }),
    'for others': token({ aud: 'others' }),
    'without a signature': token({}, 'none'),
    'signed by others': token({}, 'ES256', other.privateKey),
    nonsense: 'a.b.c',
  }))
    t.equal(errorName((await login(refusedToken)).errorCode), 'SASL_AUTHENTICATION_FAILED', name)
})

t.test(
  'only ApiVersions and the handshake are served before authentication, and a session expires unless it is renewed',
  async (t) => {
    const node = await testNode(
      t,
      {
        ...twoListeners('SASL_PLAINTEXT'),
        'listener.name.clients.sasl.enabled.mechanisms': 'PLAIN',
        'listener.name.clients.plain.sasl.jaas.config':
          'org.apache.kafka.common.security.plain.PlainLoginModule required user_app="secret" user_other="more";',
        'connections.max.reauth.ms': '500',
        'connection.failed.authentication.delay.ms': '0',
      } as Partial<Record<BrokerConfigName, string>>,
      { clock: pacedClock() },
    )
    const port = portOf(node, 'CLIENTS')
    const open = async (): Promise<Wire> => {
      const wire = await Wire.open(port)
      t.teardown(() => wire.close())
      return wire
    }
    const listTopics = { topics: null }
    const login = async (wire: Wire, user: string, password: string): Promise<string> => {
      await wire.request(saslHandshake, 1, { mechanism: 'PLAIN' })
      const { errorCode: code } = await wire.request(saslAuthenticate, 2, {
        authBytes: Buffer.from(`\0${user}\0${password}`),
      })
      return errorName(code)
    }
    const early = await open()
    assertMatch(t, await early.request(apiVersions, 3, { clientSoftwareName: 'a', clientSoftwareVersion: '1' }), {
      errorCode: 0,
    })
    await assertRejects(t, early.request(metadata, 12, listTopics), /closed/)
    assertMatch(t, await (await open()).request(saslHandshake, 1, { mechanism: 'SCRAM-SHA-256' }), {
      errorCode: errorCode('UNSUPPORTED_SASL_MECHANISM'),
      mechanisms: ['PLAIN'],
    })
    const wire = await open()
    t.equal(await login(wire, 'app', 'secret'), 'NONE')
    assertMatch(t, await wire.request(metadata, 12, listTopics), { errorCode: 0 })
    t.equal(await login(wire, 'app', 'secret'), 'NONE', 'again')
    t.equal(await login(wire, 'other', 'more'), 'SASL_AUTHENTICATION_FAILED', 're-authenticating as another user fails')
    const late = await open()
    t.equal(await login(late, 'app', 'secret'), 'NONE')
    await until('the session has expired', () =>
      late.request(metadata, 12, listTopics).then(
        () => false,
        () => true,
      ),
    )
  },
)
