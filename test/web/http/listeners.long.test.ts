/** Tests the web UI's routes, the registry and the metrics with every kind of client listener. */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { Connection } from '../../../lib/client/connection.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { Api } from '../../../lib/web/http/api.ts'
import { createAcls } from '../../../lib/client/admin/acls.ts'
import { deleteUser, setPassword } from '../../../lib/client/admin/users.ts'
import { Cluster } from '../../../lib/client/cluster.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { parseAcls } from '../../../lib/tools/access/acl-syntax.ts'
import { assertExcludes, assertMatch, assertRejects } from '../../support/assertions.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until, within } from '../../support/waiting.ts'
import { eventsUntil } from './node-http.ts'
import { byPassword, securedCluster } from './secured-cluster.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const skip = { skip: withoutOpenssl }
const authority = withoutOpenssl || (await Authority.create(folder))
const other = withoutOpenssl || (await Authority.create(folder, 'other'))
const keystore = withoutOpenssl || (await authority.sign('/CN=node', 'node'))
const pem = { 'ssl.keystore.type': 'PEM', 'ssl.truststore.type': 'PEM', 'ssl.keystore.location': keystore }
const trusting = () => ({ ca: readFileSync(authority.path) })
const withKeys = (path: string) => ({ ...trusting(), key: readFileSync(path), cert: readFileSync(path) })
const byCertificate = async (user: string) => withKeys(await other.sign(`/CN=${user}`, user))
const mutual = {
  ...pem,
  'ssl.truststore.location': other.path,
  'ssl.client.auth': 'required',
  'ssl.principal.mapping.rules': 'RULE:CN=(.*)/$1/',
}

const signer = generateKeyPairSync('ed25519')
function tokenOf(sub: string, seconds = 3600): string {
  const parts = [{ alg: 'EdDSA' }, { sub, exp: Date.now() / 1000 + seconds }]
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${text}.${sign(null, Buffer.from(text), signer.privateKey).toString('base64url')}`
}
const byToken = (user: string, seconds?: number) => ({ headers: { authorization: `Bearer ${tokenOf(user, seconds)}` } })

/** Starts an identity provider with a private CA, and returns the settings that use it. */
async function oauth(t, provider = { isUp: true }) {
  const keys = JSON.stringify({ keys: [signer.publicKey.export({ format: 'jwk' })] })
  const server = createServer(withKeys(keystore), (_, response) =>
    response.writeHead(provider.isUp ? 200 : 503).end(provider.keys ?? keys),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  return {
    protocols: ['SASL_PLAINTEXT'],
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': `https://127.0.0.1:${server.address().port}`,
    'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config': `M required ssl.truststore.location="${authority.path}";`,
  }
}

const connect = (port: number, security) =>
  Connection.open({ host: '127.0.0.1', port }, clientDeps(security), {
    clientId: 'test',
    clientVersion: '1',
    connectTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })

/** Each broker leads one partition, so a node must reach both. */
async function checkServes(t, ask, label: string): Promise<void> {
  await ask('POST', '/api/topics', { name: 'payroll', partitions: 2, replicationFactor: 1 })
  const records = [0, 1].map((partition) => ({ partition, value: { salary: 1 } }))
  assertMatch(
    t,
    {
      written: (await ask('POST', '/topics/payroll', { records })).json,
      read: (await ask('GET', '/api/topics/payroll/records?limit=1')).json,
      registered: (await ask('POST', '/subjects/payroll-value/versions', { schema: '"string"' })).json,
    },
    {
      written: { offsets: [{ error: null }, { error: null }] },
      read: { records: [{ value: '{"salary":1}' }] },
      registered: { id: 1 },
    },
    label,
  )
  await until(`the metrics of ${label}`, async () => /^samsa_cluster_up 1$/m.test((await ask('GET', '/metrics')).text))
}

t.test('every listener configuration serves only its users', skip, async (t) => {
  const pkcs12 = join(folder, 'node.p12')
  execFileSync('openssl', ['pkcs12', '-export', '-in', keystore, '-out', pkcs12, '-passout', 'pass:secret'])
  const tokens = await oauth(t)
  const sasl = { protocols: ['SASL_SSL'], ...pem }
  const ownPasswords = { 'listener.name.http.sasl.enabled.mechanisms': 'SCRAM-SHA-512' }
  const passwordOnly = (user) => ({ ...trusting(), ...byPassword(user) })
  const rows = {
    'PEM without a truststore': [sasl, byPassword],
    'PKCS#12': [
      { ...sasl, 'ssl.keystore.type': 'PKCS12', 'ssl.keystore.location': pkcs12, 'ssl.keystore.password': 'secret' },
      byPassword,
    ],
    "a truststore with only the clients' CA": [{ ...sasl, 'ssl.truststore.location': other.path }, byPassword],
    'PLAIN next to PLAINTEXT': [
      { protocols: ['PLAINTEXT', 'SASL_PLAINTEXT'], 'sasl.enabled.mechanisms': 'PLAIN' },
      byPassword,
    ],
    mTLS: [{ protocols: ['SSL'], ...mutual, scheme: 'https' }, byCertificate, passwordOnly],
    'mTLS with SCRAM': [
      { ...sasl, ...mutual, scheme: 'https' },
      async (user) => ({ ...(await byCertificate('any')), ...byPassword(user) }),
      passwordOnly,
      byCertificate,
    ],
    'mTLS, and passwords for HTTP': [{ protocols: ['SSL'], ...mutual, ...ownPasswords }, byPassword],
    OAuth: [tokens, byToken, byPassword, (user) => byToken(user, -3600)],
    "OAuth in the web UI's form": [
      tokens,
      (user) => byPassword(user, tokenOf(user)),
      (user) => byPassword(user, tokenOf('guest')),
    ],
    'OAuth, and passwords for HTTP': [{ ...tokens, ...ownPasswords }, byPassword],
  }
  for (const [name, [settings, as, ...insufficient]] of Object.entries(rows))
    await t.test(name, async (t) => {
      const { at } = await securedCluster(t, settings)
      // A dedicated controller does not know which certificates its brokers accept.
      for (const id of settings.scheme === 'https' ? [2, 3] : [2, 1]) {
        await checkServes(t, at(id, await as('admin')), `node ${id}`)
        const guest = at(id, await as('guest'))
        t.strictSame([(await guest('GET', '/topics')).json, (await guest('GET', '/subjects')).json], [[], []])
        for (const wrong of [trusting, ...insufficient])
          t.equal((await at(id, await wrong('admin'))('GET', '/topics')).status, 401)
        t.equal((await at(id, trusting())('GET', '/ready')).status, 200)
      }
    })
})

t.test('without an authorizer, HTTP admits only the clients that the listener admits', skip, async (t) => {
  const open = { protocols: ['SSL'], 'authorizer.class.name': '' }
  const encrypted = await securedCluster(t, { ...open, ...pem })
  for (const id of [2, 1]) await checkServes(t, encrypted.at(id), `TLS at node ${id}`)
  const { at, nodes, lines } = await securedCluster(t, { ...open, ...mutual })
  assertMatch(t, await at(2)('GET', '/topics'), { status: 401, text: /client certificate is required/ })
  assertMatch(t, (await at(2)('GET', '/metrics')).text, /^process_cpu_seconds_total [^]*^samsa_cluster_up 0$/m)
  t.equal((await at(1)('GET', '/topics')).status, 500, 'the brokers reject the anonymous clients of a controller')

  const expired = withKeys(await other.sign('/CN=late', 'late', { end: '20210101000000Z' }))
  await assertRejects(t, connect(nodes[2].SSL, { ssl: expired }), /the client certificate expired on Jan +1 .* 2021/)
  await assertRejects(t, connect(nodes[2].SSL, { ssl: withKeys(keystore) }), /rejected the client certificate/)
  const rejections = () => lines.filter(({ msg }) => msg.endsWith('its certificate was rejected'))
  await until('both are logged', () => rejections().length === 2)
  assertMatch(t, rejections(), [
    { remote: '127.0.0.1', reason: 'CERT_HAS_EXPIRED' },
    { reason: /SELF_SIGNED|UNABLE_TO/ },
  ])
})

t.test('HTTP works during each step of enabling security, and after a CA rotation', skip, async (t) => {
  const [keys, trusted] = [join(folder, 'keys.pem'), join(folder, 'trusted.pem')]
  copyFileSync(keystore, keys)
  writeFileSync(trusted, readFileSync(authority.path, 'utf8'))
  const { at, restart, nodes } = await securedCluster(t, { protocols: ['PLAINTEXT'], 'authorizer.class.name': '' })
  const tls = { ...pem, 'ssl.keystore.location': keys }
  const both = {
    ...tls,
    protocols: ['PLAINTEXT', 'SASL_SSL'],
    'super.users': 'User:admin;User:ANONYMOUS',
    'samsa.http.anonymous': 'allowed',
  }
  const peers = { 'ssl.truststore.location': trusted, 'listener.security.protocol.map': 'CONTROLLER:SSL' }
  const steps = [
    [both, {}],
    [{ ...both, ...peers, 'samsa.peer.plaintext': 'allowed' }, {}],
    [{ ...tls, ...peers, protocols: ['SASL_SSL'] }, byPassword('admin')],
  ]
  await checkServes(t, at(2), 'without security')
  for (const [step, [settings, credentials]] of steps.entries())
    for (const restarted of [2, 3, 1]) {
      await restart(restarted, settings)
      for (const id of [2, 3]) await checkServes(t, at(id, credentials), `step ${step}, node ${id} after ${restarted}`)
    }
  t.equal((await at(2)('GET', '/subjects')).status, 401)

  const renewed = await other.sign('/CN=node', 'renewed')
  writeFileSync(trusted, readFileSync(authority.path, 'utf8') + readFileSync(other.path, 'utf8'))
  // A node uses the files that it has read for up to a second, and must trust the new CA before a peer presents it.
  await sleep(1100)
  copyFileSync(renewed, keys)
  const ssl = { ca: readFileSync(other.path) }
  for (const id of [2, 3])
    (await until('the new certificate', () => connect(nodes[id].SASL_SSL, { ssl }).catch(() => undefined))).close()
  for (const id of [1, 2])
    await checkServes(t, at(id, { ...byPassword('admin'), localAddress: '127.0.0.2' }), 'a new session')
})

t.test('a stream ends when its token expires', skip, async (t) => {
  const { nodes } = await securedCluster(t, await oauth(t))
  const stream = eventsUntil(`${nodes[2].url}/api/live?topics=`, () => undefined, byToken('admin', 1).headers)
  await assertRejects(t, within('the end of the stream', stream), /terminated|fetch failed/)
})

const saslOf = (username: string) => ({ sasl: { mechanism: 'SCRAM-SHA-512', username, password: username } })

async function administeredCluster(t) {
  const cluster = await securedCluster(t, { protocols: ['SASL_PLAINTEXT'] })
  const client = new Cluster({ bootstrap: [cluster.nodes[2].running.client] }, clientDeps(saslOf('admin')))
  t.teardown(() => client.close())
  const admin = cluster.at(2, byPassword('admin'))
  await checkServes(t, admin, 'the administrator')
  const acl = (permission, text) =>
    createAcls(
      client,
      parseAcls(text.split(' ')).map((one) => ({ ...one, permission })),
      60_000,
    )
  await acl('allow', 'app to read,write payroll')
  return { ...cluster, client, admin, acl }
}

t.test('a valid token is not called wrong while the keys of its provider are unavailable', skip, async (t) => {
  const provider = { isUp: false }
  const { nodes, at, lines } = await securedCluster(t, await oauth(t, provider))
  await until('a broker has asked for the keys', () => lines.some(({ msg }) => msg.includes('cannot read the keys')))
  const status = async () => (await at(2, byToken('admin'))('GET', '/topics')).status
  t.equal(await status(), 503)
  const sasl = { mechanism: 'OAUTHBEARER', token: () => tokenOf('admin') }
  await assertRejects(t, connect(nodes[2].SASL_PLAINTEXT, { sasl }), { retriable: true })
  provider.isUp = true
  await until('the token is accepted', async () => (await status()) === 200)
})

t.test("host ACLs and the audit log see the caller's address", async (t) => {
  const { at, acl, lines } = await administeredCluster(t)
  const from = (localAddress: string) => at(2, { ...byPassword('app'), localAddress })
  await from('127.0.0.3')('POST', '/consumers/g', { name: 'c' })
  const consumerStatus = async () => (await from('127.0.0.2')('GET', '/consumers/g/instances/c/subscription')).status
  t.equal(await consumerStatus(), 200, 'a consumer follows its user to another address')
  await acl('deny', 'everyone to read secrets from 10.0.0.9')
  await acl('allow', 'app to read logs from 127.0.0.0/8')
  t.equal(await consumerStatus(), 200, 'also if host ACLs treat both addresses alike')
  await acl('allow', 'app to idempotent-write cluster')
  await acl('deny', 'app to write payroll from 127.0.0.2')
  t.equal(await consumerStatus(), 404, 'unless that address may have other permissions')
  for (const partition of [0, 1])
    for (const [address, status] of [
      ['127.0.0.2', 403],
      ['127.0.0.3', 201],
    ])
      t.equal((await from(address)('POST', `/topics/payroll/records?partition=${partition}`, 'x')).status, status)
  const denial = { principal: 'User:app', remote: '127.0.0.2:0', what: 'write topic payroll' }
  assertMatch(
    t,
    lines.filter(({ result }) => result === 'denied'),
    [denial, denial],
  )
})

t.test('a user without ACLs neither sees nor changes anything, on any route', async (t) => {
  const { at, lines } = await administeredCluster(t)
  const api = new Api({ bootstrap: () => [], allowedHosts: [] }, { ...clientDeps(), logger: silentLogger }, '')
  t.teardown(() => api.close())
  const values = { partition: '0', offset: '0', type: 'topic', subject: 'payroll-value', action: 'pause' }
  const routes = api.app.routes
    .filter(({ method }) => method !== 'ALL')
    .map(({ method, path }) => [
      method,
      path.replaceAll(/:(\w+)(\{[^}]*\})?\??/g, (_, name) => values[name] ?? 'payroll'),
    ])
  for (const path of [
    '/subjects',
    '/schemas',
    '/schemas/ids/1',
    '/subjects/payroll-value/versions',
    '/subjects/payroll-value',
  ])
    for (const method of ['GET', 'POST', 'DELETE']) routes.push([method, path])
  const body = { name: 'new', password: 'new', partitions: 3, value: 'new', records: [{ value: 1 }], schema: '"int"' }
  const state = async () =>
    Promise.all(
      [
        '/topics/payroll/records?until=end&partition=0',
        '/topics/payroll/records?until=end&partition=1',
        '/schemas',
      ].map(async (path) => (await at(2, byPassword('admin'))('GET', path)).text),
    )
  const before = await state()
  // login.test.ts reads the stream of /api/live, which never ends.
  for (const [method, path] of routes.filter(([, path]) => path !== '/api/live')) {
    const { text, status } = await at(3, byPassword('guest'))(method, path, method === 'GET' ? undefined : body)
    const secrets = path.includes('payroll') ? /salary|"leader"|\\"string/ : /payroll|\\"string|"admin"|User:app/
    assertExcludes(t, text, secrets, `${method} ${path}: ${status}`)
  }
  t.ok(routes.length > 70)
  t.strictSame(await state(), before)
  t.strictSame(
    lines.filter(({ principal, result }) => principal === 'User:guest' && result === 'allowed'),
    [],
  )
})

t.test('a consumer keeps its partitions with the same password, and releases them with another one', async (t) => {
  const { at, client, admin, acl } = await administeredCluster(t)
  await acl('allow', 'app to read group g')
  const app = at(2, byPassword('app'))
  await app('POST', '/consumers/g', { name: 'c' })
  await app('POST', '/consumers/g/instances/c/subscription', { topics: ['payroll'] })
  const poll = async () => (await app('GET', '/consumers/g/instances/c/records?timeout=50')).status
  const members = async () => (await admin('GET', '/api/groups/g')).json.members?.length
  await until('the consumer has joined', async () => (await poll()) === 200 && (await members()) === 1)
  await setPassword(client, { name: 'app', password: 'app', salt: Buffer.alloc(16, 2) }, 60_000)
  t.strictSame([await poll(), await members()], [200, 1])
  await setPassword(client, { name: 'app', password: 'new', salt: Buffer.alloc(16, 3) }, 60_000)
  await until('the consumer has left', async () => (await members()) === 0)
})

t.test('a stream ends at the reauthentication limit once the key of its token is withdrawn', skip, async (t) => {
  const provider = { isUp: true, keys: undefined }
  const limits = { 'connections.max.reauth.ms': '1000', 'sasl.oauthbearer.jwks.endpoint.refresh.ms': '1000' }
  const { nodes } = await securedCluster(t, { ...(await oauth(t, provider)), ...limits })
  const withdraw = () => void (provider.keys = '{"keys":[]}')
  const stream = eventsUntil(`${nodes[2].url}/api/live`, withdraw, byToken('admin').headers)
  await assertRejects(t, within('the stream ends', stream), /terminated/)
})

t.test('a replaced password opens nothing new, and a deleted user loses all access', async (t) => {
  const { at, nodes, client, admin } = await administeredCluster(t)
  const connections = await Promise.all([2, 3].map((id) => connect(nodes[id].SASL_PLAINTEXT, saslOf('app'))))
  const seen = { 1: [], 2: [], 3: [] }
  const streams = [1, 2, 3].map((id) =>
    eventsUntil(
      `${nodes[id].url}/topics/payroll/records?from=beginning`,
      (event, { value }) => (event === 'failure' ? event : void seen[id].push(value)),
      byPassword('app').headers,
    ),
  )
  const allReceive = (value: string) => until(value, () => [1, 2, 3].every((id) => seen[id].includes(value)))
  const statuses = (password: string) =>
    Promise.all([2, 3].map(async (id) => (await at(id, byPassword('app', password))('GET', '/topics')).status))
  const served = async () =>
    (await Promise.allSettled(connections.map((one) => one.request(metadata, { topics: [] })))).map(
      ({ status }) => status,
    )
  await allReceive('{"salary":1}')

  await setPassword(client, { name: 'app', password: 'new', salt: Buffer.alloc(16, 2) }, 60_000)
  t.strictSame(
    { old: await statuses('app'), new: await statuses('new'), open: await served() },
    { old: [401, 401], new: [200, 200], open: ['fulfilled', 'fulfilled'] },
  )
  await admin('POST', '/topics/payroll/records', 'after the change')
  await allReceive('after the change')

  await deleteUser(client, { name: 'app', mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }, 60_000)
  await admin('POST', '/topics/payroll/records', 'after the deletion')
  t.strictSame(
    { new: await statuses('new'), open: await served() },
    { new: [401, 401], open: ['rejected', 'rejected'] },
  )
  await within('the streams end', Promise.all(streams))
  assertExcludes(t, JSON.stringify(seen), 'after the deletion')
})
