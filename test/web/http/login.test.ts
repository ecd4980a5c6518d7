/** Tests HTTP authentication. Users have the same credentials and ACLs as on the Kafka listener. */
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import t from 'tap'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { HttpListener } from '../../../lib/web/http/listener.ts'
import { HttpServer } from '../../../lib/web/http/server.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { clusterLogin } from '../../../lib/tools/cli/http/authentication.ts'
import { parseAddresses } from '../../../lib/tools/cli/shared/with-cluster.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { scramCredentials } from '../../../lib/client/admin/users.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertExcludes, assertMatch, assertRejects } from '../../support/assertions.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { type Ask, askAt, eventsUntil } from './node-http.ts'

const headersOf = (user: string, password = user) => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
})

t.test('authenticates cluster users and applies their ACLs', async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`
  const users = ['admin', 'app', 'guest'].flatMap((name) =>
    scramCredentials({ name, password: name, salt: Buffer.alloc(16, 1) }).map((credential) => ({
      type: 'scramCredential',
      ...credential,
    })),
  )
  const acls = ['read', 'write'].map((operation) => ({
    type: 'acl',
    resourceType: 'topic',
    patternType: 'literal',
    resourceName: 'orders',
    principal: 'User:app',
    host: '*',
    operation,
    permission: 'allow',
  }))
  const cluster = await createCluster({
    set: {
      'samsa.http.listener': url,
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'authorizer.class.name': standardAuthorizer,
      'super.users': 'User:admin',
      // No worker runs at this address, so only a request that passes the permission check gets status 503.
      'samsa.http.connect.url': `http://127.0.0.1:${await freePort()}`,
      'samsa.initial.security': JSON.stringify([...users, ...acls]),
    },
  })
  t.teardown(() => cluster.stop())
  const ask = askAt(url)
  const as =
    (user: string, password?: string): Ask =>
    (method, path, body, headers) =>
      ask(method, path, body, { ...headers, ...headersOf(user, password) })
  const [admin, app, guest] = [as('admin'), as('app'), as('guest')]

  await t.test('applies authentication and the ACLs of topics to the schema registry', async (t) => {
    const schema = { schema: '"string"' }
    assertMatch(t, await ask('GET', '/subjects'), { status: 401, json: { error_code: 401, error: undefined } })
    assertMatch(t, await app('POST', '/subjects/orders-value/versions', schema), { status: 200, json: { id: 1 } })
    assertMatch(t, await app('POST', '/subjects/other-value/versions', schema), {
      status: 403,
      json: { error_code: 40301 },
    })
    t.strictSame(
      [(await app('GET', '/schemas/ids/1')).status, (await guest('GET', '/schemas/ids/1')).status],
      [200, 403],
    )
    t.equal((await admin('DELETE', '/subjects/orders-value/versions/latest')).json, 1)
    t.equal((await admin('DELETE', '/api/topics/_schemas?loseSchemas=true')).status < 300, true)
    t.strictSame((await admin('GET', '/subjects?deleted=true')).json, [])
  })

  await t.test('rejects unauthenticated requests except for health checks', async (t) => {
    for (const path of ['/health', '/ready']) t.equal((await ask('GET', path)).status, 200, path)
    for (const path of ['/metrics', '/topics', '/brokers', '/api/session', '/api/cluster', '/api/live?topics=', '/x'])
      assertMatch(t, await ask('GET', path), { status: 401, headers: { 'www-authenticate': /^Basic / } }, path)
    t.equal((await ask('POST', '/topics/orders/records', 'tea')).status, 401)
    for (const [user, password] of [
      ['admin', 'app'],
      ['nobody', 'nobody'],
      ['', 'admin'],
    ] as const)
      t.equal((await as(user, password)('GET', '/topics')).status, 401, user)
  })

  await t.test("limits each user to what the user's ACLs allow", async (t) => {
    for (const name of ['orders', 'secrets']) t.equal((await admin('POST', '/api/topics', { name })).status, 201, name)
    const names = async (who: Ask): Promise<unknown> => (await who('GET', '/topics')).json
    t.strictSame([await names(admin), await names(app), await names(guest)], [['orders', 'secrets'], ['orders'], []])
    const seen = await eventsUntil(
      `${url}/api/live?topics=`,
      (event, data) => (event === 'topics' ? data['topics'] : undefined),
      headersOf('app'),
    )
    assertMatch(t, seen, [{ name: 'orders' }])
    t.equal((seen as unknown[]).length, 1, 'the live stream is filtered too')
    t.equal((await app('POST', '/topics/orders/records', 'tea')).status, 201)
    assertMatch(t, await app('POST', '/topics/secrets/records', 'tea'), {
      status: 403,
      json: { message: /^This user may not write to topic "secrets"\. .*acl allow USER to write secrets$/ },
    })
    t.equal((await guest('GET', '/topics/orders/records?from=beginning&until=end')).status, 403)
    const nodeMetric = /^process_cpu_seconds_total /m
    assertMatch(t, (await admin('GET', '/metrics')).text, nodeMetric)
    assertExcludes(
      t,
      (await app('GET', '/metrics')).text,
      nodeMetric,
      'node metrics require permission to describe the cluster',
    )
  })

  await t.test('shows the administration views only to users with permissions on the cluster', (t) =>
    administration(t, url, admin, app),
  )

  await t.test('the standalone samsa http server also authenticates users and applies their ACLs', (t) =>
    standaloneServer(t, cluster.bootstrap),
  )

  await t.test('hides a REST consumer from other users', async (t) => {
    t.equal((await admin('POST', '/consumers/g', { name: 'one' })).status, 200)
    t.equal((await admin('GET', '/consumers/g/instances/one/subscription')).status, 200)
    t.equal((await app('GET', '/consumers/g/instances/one/subscription')).status, 404)
  })
})

async function standaloneServer(t, addresses: string): Promise<void> {
  let bootstrap = parseAddresses(addresses)
  const logIn = clusterLogin(bootstrap, clientDeps())
  const options = { bootstrap: () => bootstrap, allowedHosts: [], node: undefined, logIn }
  const server = new HttpServer(options, { ...clientDeps(), logger: silentLogger })
  const listener = new HttpListener(() => Promise.resolve(server), silentLogger)
  t.teardown(() => listener.stop())
  const askStandalone = askAt(`http://127.0.0.1:${await listener.bind({ host: '127.0.0.1', port: 0 })}`)
  const topicsOf = (headers = {}) => askStandalone('GET', '/topics', undefined, headers)
  t.strictSame((await topicsOf(headersOf('admin'))).json, ['orders', 'secrets'])
  t.strictSame((await topicsOf(headersOf('app'))).json, ['orders'])
  t.equal((await topicsOf(headersOf('app', 'wrong'))).status, 401)
  t.equal((await topicsOf()).status, 401)
  t.equal((await askStandalone('GET', '/ready')).status, 200, 'ready without credentials')
  bootstrap = parseAddresses(`127.0.0.1:${await freePort()}`)
  t.equal((await askStandalone('GET', '/ready')).status, 503, 'not ready without a broker')
}

async function administration(t, url: string, admin: Ask, app: Ask): Promise<void> {
  const statuses = (who: Ask) =>
    Promise.all([
      ...['users', 'acls', 'quotas', 'reassignments', 'traffic', 'connectors'].map((name) =>
        who('GET', `/api/${name}`),
      ),
      who('POST', '/api/connectors/log/pause'),
    ]).then((responses) => responses.map(({ status }) => status))
  t.strictSame(await statuses(admin), [200, 200, 200, 200, 200, 503, 503])
  t.strictSame(await statuses(app), [403, 403, 403, 403, 403, 403, 403])
  t.equal((await app('GET', '/api/topics/secrets/search?search=tea')).status, 403)
  const health = (user) =>
    eventsUntil(
      `${url}/api/live?health=`,
      (event, data) => (event === 'health' ? data['topics'] : undefined),
      headersOf(user),
    )
  t.strictSame([await health('admin'), await health('app')], [2, 1], 'the health counts only visible topics')
}

t.test('serves HTTPS', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const port = await freePort()
  const cluster = await createCluster({
    set: {
      'samsa.http.listener': `https://127.0.0.1:${port}`,
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': await authority.sign('/CN=node', 'node'),
    },
  })
  t.teardown(() => cluster.stop())
  const status = await new Promise((resolve, reject) => {
    const options = { ca: readFileSync(authority.path), agent: false }
    get(`https://127.0.0.1:${port}/topics`, options, (response) => resolve(response.resume().statusCode)).on(
      'error',
      reject,
    )
  })
  t.equal(status, 200)
  await assertRejects(
    t,
    askAt(`http://127.0.0.1:${port}`)('GET', '/topics'),
    { code: 'ECONNRESET' },
    'plain HTTP is rejected',
  )
})
