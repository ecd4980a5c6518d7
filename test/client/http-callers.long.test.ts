/** Runs one table of HTTP situations against every caller of the sender. All servers and names are local. */
import dns from 'node:dns'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { requestToken } from '../../lib/client/http/oauth-token.ts'
import { sendHttp } from '../../lib/client/http/send.ts'
import { RegistryClient } from '../../lib/client/schemas/registry-client.ts'
import { listSubjects } from '../../lib/client/schemas/subject-list.ts'
import { urlTransport } from '../../lib/client/schemas/transport.ts'
import { systemClock } from '../../lib/common/system-deps.ts'
import { configOf } from '../../lib/config/resolve.ts'
import { silentLogger } from '../../lib/node/start/process/logger.ts'
import { listenerTokenKeys } from '../../lib/node/security/token-keys.ts'
import { connectList } from '../../lib/tools/cli/connect/requests.ts'
import { readAll } from '../../lib/tools/cli/top/top.ts'
import { registryTransportOf } from '../../lib/tools/common/registry-properties.ts'
import { httpSink } from '../../lib/tools/connect/connectors/http-sink.ts'
import { searchSink } from '../../lib/tools/connect/connectors/search-sink.ts'
import { requestSender } from '../../lib/tools/local-chaos/application-commands.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { connectorRoutes } from '../../lib/web/http/api/connectors.ts'
import { Kafka } from '../../lib/web/http/kafka.ts'
import { testNode } from '../node/server/node.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { Authority, withoutOpenssl } from '../support/certificates.ts'
import { runCommand } from '../support/commands.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { openSink } from '../tools/connect/open-sink.ts'

const { client } = await testNode(t)
const kafka = new Kafka({ bootstrap: () => [client] }, { ...clientDeps(), logger: silentLogger })
t.teardown(() => kafka.close())

const record = { topic: 't', partition: 0, offset: 0, key: { data: 'k' }, value: { data: { id: 1 } } }
const write = async (sink, config) =>
  (await openSink(sink, config, { reject: (_, error: Error) => Promise.reject(error) })).write([record], [])
const register = (transport) => new RegistryClient(transport).register('s', { schema: '"int"' })
const timeoutMs = 60_000.5

/** Each caller has a valid response, and a call that rejects or returns false if it fails. */
const callers = {
  registry: ['{"id":1}', (url) => register(urlTransport(url, timeoutMs))],
  'registry of a profile': ['{"id":1}', (url) => register(registryTransportOf(url, {}, timeoutMs))],
  'token endpoint': ['{"access_token":"t"}', (url) => requestToken({ url, id: 'ann', secret: '50%off' }, sendHttp)],
  JWKS: [
    JSON.stringify({ keys: [generateKeyPairSync('ed25519').publicKey.export({ format: 'jwk' })] }),
    async (url) => {
      const config = configOf({ 'sasl.oauthbearer.jwks.endpoint.url': url })
      const key = await listenerTokenKeys(config, 'X', { clock: systemClock, logger: silentLogger })(undefined)
      return typeof key === 'object'
    },
  ],
  'samsa connect': ['{}', (url) => connectList({ url, timeout: 16.1 })],
  'samsa top': ['samsa_cluster_up 1\n', async (url) => (await readAll([url], {})).size === 1],
  'web UI': [
    '{}',
    async (connectUrl) =>
      (
        await connectorRoutes({ connectUrl }, kafka)
          .onError((error) => Promise.reject(error))
          .request('/connectors')
      ).ok,
  ],
  'search sink': ['{"items":[{"index":{"status":201}}]}', (url) => write(searchSink, { 'connection.url': url })],
  'HTTP sink': ['', (url) => write(httpSink, { 'http.url': url })],
  'chaos app': ['', (url) => requestSender(url, {})({ id: '1', value: Buffer.from('1'), headers: [] })],
}

async function serve(t, respond, port = 0) {
  const requests = []
  const server = createServer((request, response) => {
    const { method, headers } = request
    void text(request).then((body) => {
      requests.push({ method, body, login: headers.authorization })
      respond(response.setHeader('connection', 'close'), request)
    })
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close().closeAllConnections())
  return { server, requests, url: `http://ann:50%off@127.0.0.1:${server.address().port}` }
}

/** Sets a proxy, and replaces DNS: only `inside.test` exists. */
function useProxy(t, url: string): void {
  const [{ lookup }, { env }] = [dns, process]
  const proxy = new URL(url).origin
  process.env = {
    NODE_USE_ENV_PROXY: '1',
    HTTP_PROXY: proxy,
    HTTPS_PROXY: proxy,
    NO_PROXY: 'excluded.test,inside.test',
  }
  dns.lookup = (host, options, done) =>
    ['inside.test', '127.0.0.1'].includes(host)
      ? lookup('127.0.0.1', options, done)
      : setImmediate(done, new Error('unknown host'))
  t.teardown(() => {
    dns.lookup = lookup
    process.env = env
  })
}

for (const [name, [valid, call]] of Object.entries(callers))
  t.test(name, async (t) => {
    const succeeds = (url: string) =>
      call(url).then(
        (result) => result !== false,
        (error) => {
          if (/^(Type|Range|URI|Syntax)Error/.test(error.name) || /50%/.test(error.message)) throw error
          return false
        },
      )
    const respond = (response) => response.end(valid)
    const { url, requests } = await serve(t, respond)
    t.equal(await succeeds(url), true, 'a password with a percent sign, and a fractional timeout')
    const sent = requests.pop()
    t.equal(sent.login, `Basic ${btoa('ann:50%off')}`)

    // A caller that accepts any body cannot tell where a redirect has led.
    const validates = valid !== ''
    for (const status of [301, 302, 303, 307, 308]) {
      const follows = validates && (status !== 303 || sent.method === 'GET')
      const away = await serve(t, (response) => response.writeHead(status, { location: new URL(url).origin }).end())
      t.strictSame(
        [await succeeds(away.url), requests.splice(0)],
        [follows, follows ? [{ ...sent, login: undefined }] : []],
        `${status} to another server`,
      )
      const moved = await serve(t, (response, request) =>
        request.url === '/new' ? respond(response) : response.writeHead(status, { location: '/new' }).end(),
      )
      t.strictSame(
        [await succeeds(moved.url), moved.requests],
        [follows, follows ? [sent, sent] : [sent]],
        `${status} to another path`,
      )
    }
    const situations = {
      'a redirect loop': [false, (response) => response.writeHead(307, { location: '/' }).end()],
      'a sign-in form': [!validates, (response) => response.end('<html>')],
      "another service's JSON": [!validates, (response) => response.end('[1]')],
      'status 500': [false, (response) => response.writeHead(500).end(valid)],
      'a closed connection': [false, (response) => response.destroy()],
      'half a body': [
        name === 'chaos app',
        (response) => response.writeHead(200, { 'content-length': 999 }).end(valid),
      ],
      gzip: [true, (response) => response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(valid))],
    }
    for (const [situation, [expected, handler]] of Object.entries(situations))
      t.equal(await succeeds((await serve(t, handler)).url), expected, situation)
    const blocked = await serve(t, respond, 10080).catch(() => serve(t, respond, 6679))
    t.equal(await succeeds(blocked.url), true, 'a port that browsers block')

    const proxy = await serve(t, respond)
    useProxy(t, proxy.url)
    const hosts = {
      '127.0.0.1': [true, []],
      'inside.test': [true, []],
      'outside.test': [true, [sent]],
      'excluded.test': [false, []],
    }
    for (const [host, expected] of Object.entries(hosts))
      t.strictSame(
        [await succeeds(url.replace('127.0.0.1', host)), proxy.requests.splice(0)],
        expected,
        `a proxy, and ${host}`,
      )
    delete process.env.NODE_USE_ENV_PROXY
    t.strictSame([await succeeds(url.replace('127.0.0.1', 'outside.test')), proxy.requests], [false, []], 'no opt-in')
  })

t.test('a timeout covers the body of a response', async (t) => {
  const { url } = await serve(t, (response) => response.write('{'))
  await assertRejects(t, sendHttp(url, { timeoutMs: 50 }), /no response within 50 ms/)
})

t.test('HTTPS through a proxy verifies the server', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const key = readFileSync(await authority.sign('/CN=server', 'server'))
  const secure = createSecureServer({ key, cert: key }, (_, response) => response.end('secret'))
  await once(secure.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => secure.close())
  const proxy = await serve(t, () => undefined)
  proxy.server.on('connect', (_, socket) => {
    const target = connect(secure.address().port, '127.0.0.1').on('error', () => socket.destroy())
    socket.on('error', () => target.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
    socket.pipe(target).pipe(socket)
  })
  useProxy(t, proxy.url)
  const tls = { ca: readFileSync(authority.path), servername: 'localhost' }
  t.equal((await sendHttp('https://outside.test', { timeoutMs, tls })).text, 'secret')
  await assertRejects(t, sendHttp('https://outside.test', { timeoutMs }), /through the proxy .*certificate/)
  await assertRejects(
    t,
    sendHttp('https://192.0.2.5', { timeoutMs, tls: { ca: tls.ca } }),
    /IP: 192\.0\.2\.5 is not in the cert's list/,
  )
})

t.test("a proxy's refusal is not a response of the server", async (t) => {
  const proxy = await serve(t, (response) => response.writeHead(407).end())
  proxy.server.on('connect', (_, socket) => socket.on('error', () => undefined).end('HTTP/1.1 403 Forbidden\r\n\r\n'))
  useProxy(t, proxy.url)
  await assertRejects(t, sendHttp('https://outside.test', { timeoutMs }), /the tunnel was refused with status 403/)
  await assertRejects(t, sendHttp('http://outside.test', { timeoutMs }), /requires a valid user name and password/)
})

t.test("a gateway's error moves on to the next registry, but a registry's error does not", async (t) => {
  const second = await serve(t, (response) => response.end('[]'))
  for (const [status, body, expected] of [
    [500, '<html>Unable to connect', 200],
    [502, '', 200],
    [503, '{"error_code":503}', 200],
    [504, 'null', 200],
    [500, '{"error_code":50001}', 500],
    [401, '<html>', 401],
  ] as const) {
    const first = await serve(t, (response) => response.writeHead(status).end(body))
    const response = await urlTransport(`${first.url},${second.url}`, timeoutMs)({ method: 'GET', path: '/subjects' })
    t.equal(response.status, expected, `${status} ${body}`)
  }
})

t.test('a registry may have several URLs, and pages', async (t) => {
  const all = ['a', 'b', 'c'].map((subject, id) => ({ subject, id, version: 1 }))
  const paged = await serve(t, (response, { url }) => {
    const offset = Number(/offset=(\d+)/.exec(url)?.[1] ?? 0)
    response.end(JSON.stringify(all.slice(offset, offset + 2)))
  })
  const urls = `http://127.0.0.1:${await freePort()},${paged.url}`
  assertMatch(t, JSON.parse((await runCommand(['schema', 'list', '--json', '--registry', urls])).stdout), all)
  const unpaged = await serve(t, (response) => response.end(JSON.stringify(all)))
  assertMatch(t, await listSubjects(new RegistryClient(urlTransport(unpaged.url, timeoutMs)), 'live'), all)
})
