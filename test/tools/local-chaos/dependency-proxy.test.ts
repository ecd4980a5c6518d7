/** Tests the proxy of `--dependency` with real sockets, and the connection strings that it accepts. */
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import type { HeldCall } from '../../../lib/tools/chaos/deps.ts'
import { parseDependencies } from '../../../lib/tools/local-chaos/application-dependencies.ts'
import { parseConnectionString } from '../../../lib/tools/local-chaos/dependency-address.ts'
import { DependencyProxy } from '../../../lib/tools/local-chaos/dependency-proxy.ts'
import { freePort, host } from '../../../lib/tools/local-cluster/port-search.ts'

t.test('replaces only the address in a connection string', async (t) => {
  const cases = [
    ['postgres://u:p%40:1@db/shop?x=a@b', 5432, 'postgres://u:p%40:1@proxy:7/shop?x=a@b'],
    ['postgresql+psycopg://db/shop', 5432, 'postgresql+psycopg://proxy:7/shop'],
    ['jdbc:sqlserver://db:1433;user=u', 1433, 'jdbc:sqlserver://proxy:7;user=u'],
    ['http://db', 80, 'http://proxy:7'],
    ['u:p@tcp(db:3307)/shop', 3307, 'u:p@tcp(proxy:7)/shop'],
    ['db:6379', 6379, 'proxy:7'],
    ['user=u port=5 host=db', 5, 'user=u port=7 host=proxy'],
  ] as const
  for (const [given, port, replaced] of cases) {
    const parsed = parseConnectionString(given)
    t.strictSame([parsed?.address, parsed?.withAddress({ host: 'proxy', port: 7 })], [{ host: 'db', port }, replaced])
  }
  for (const given of [
    '',
    'shop.db',
    'postgres:///shop',
    'mongodb://a:1,b:2/shop',
    'mongodb+srv://db',
    'host=/tmp port=5',
  ])
    t.equal(parseConnectionString(given), undefined, given)
})

t.test('cuts a connection before or after its request has arrived, and refuses connections', async (t) => {
  const [address, target] = [
    { host, port: await freePort() },
    { host, port: await freePort() },
  ]
  let received = ''
  const server = createServer((socket) => socket.on('data', (data) => (received += String(data))).pipe(socket))
  await once(server.listen(target), 'listening')
  const proxy = new DependencyProxy(address, target)
  await proxy.listen()
  t.teardown(() => proxy.refuse().then(() => server.close()))
  const echo = (request: string) =>
    text(connect(address).end(request)).catch((error: NodeJS.ErrnoException) => error.code)
  const drop = (call: HeldCall): void => call.release('drop')

  proxy.arm('before', drop)
  t.strictSame([await echo('a'), received], ['', ''])
  proxy.arm('after', drop)
  t.strictSame([await echo('b'), received], ['', 'b'])
  proxy.arm('after', (call) => setImmediate(() => call.release('continue')))
  t.strictSame([await echo('c'), proxy.requests], ['c', 3])
  await proxy.refuse()
  t.equal(await echo('d'), 'ECONNREFUSED')
  await proxy.listen()
  t.equal((await echo('e'.repeat(5e6)))?.length, 5e6)
})

t.test('responds with an HTTP status instead of forwarding a request, even if its body is large', async (t) => {
  const [address, target] = [
    { host, port: await freePort() },
    { host, port: await freePort() },
  ]
  let received = 0
  const server = createHttpServer((request, response) =>
    request.resume().on('end', () => response.end(String(++received))),
  )
  await once(server.listen(target), 'listening')
  const proxy = new DependencyProxy(address, target)
  await proxy.listen()
  t.teardown(() => proxy.refuse().then(() => server.close()))
  const post = async () => {
    const response = await fetch(`http://${host}:${address.port}/`, { method: 'POST', body: 'x'.repeat(1e6) })
    return [response.status, response.headers.get('retry-after'), await response.text()]
  }
  t.strictSame([proxy.isHttp, await post(), proxy.isHttp], [false, [200, null, '1'], true])
  proxy.arm('before', (call) => call.release(429))
  t.strictSame(await post(), [429, '1', ''])
  proxy.arm('before', (call) => call.release(500))
  t.strictSame(await post(), [500, null, ''])
  proxy.disarm()
  t.strictSame(await post(), [200, null, '2'])
})

t.test('the host and the port may be separate variables', async (t) => {
  Object.assign(process.env, { CACHE_HOST: '::1', CACHE_PORT: '6379' })
  t.strictSame(
    parseDependencies(['DB_HOST,DB_PORT=db:5432', 'CACHE_HOST,CACHE_PORT']).flatMap(({ variables, variablesFor }) => [
      variables,
      variablesFor({ host: 'proxy', port: 7 }),
    ]),
    [
      { DB_HOST: 'db', DB_PORT: '5432' },
      { DB_HOST: 'proxy', DB_PORT: '7' },
      { CACHE_HOST: '::1', CACHE_PORT: '6379' },
      { CACHE_HOST: 'proxy', CACHE_PORT: '7' },
    ],
  )
})
