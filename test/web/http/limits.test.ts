/** Idle connections, partial requests and internal failures must not lock other clients out. */
import { once } from 'node:events'
import { type AddressInfo, connect, Server, Socket } from 'node:net'
import { Hono } from 'hono'
import { IncomingMessage, ServerResponse } from 'node:http'
import t, { type Test } from 'tap'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { HttpListener } from '../../../lib/web/http/listener.ts'
import { HttpServer } from '../../../lib/web/http/server.ts'
import { streamed } from '../../../lib/web/http/stream.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from './node-http.ts'

/** Starts a server with the given limits. `open` connects to the server and sends a string. */
async function serve(t: Test, limits: ConstructorParameters<typeof HttpServer>[2]) {
  const options = { bootstrap: () => [], allowedHosts: [], node: undefined }
  const errors: string[] = []
  const deps = { ...clientDeps(), logger: { ...silentLogger, error: (_: object, text: string) => errors.push(text) } }
  const listener = new HttpListener(() => Promise.resolve(new HttpServer(options, deps, limits)), silentLogger)
  t.teardown(() => listener.stop())
  const port = await listener.bind({ host: '127.0.0.1', port: 0 })
  const ask = askAt(`http://127.0.0.1:${port}`)
  const open = (text: string): Socket => {
    const socket = connect(port, '127.0.0.1', () => socket.write(text))
    t.teardown(() => socket.destroy())
    return socket.on('error', () => undefined).resume()
  }
  return { ask, open, errors }
}

t.test('closes a connection that does not complete its headers', async (t) => {
  const { open, errors } = await serve(t, { headersTimeout: 200, connectionsCheckingInterval: 50 })
  const half = open('GET /health HTTP/1.1\r\nHost: localhost\r\n')
  await until('the connection with the partial request is closed', () => half.destroyed)
  t.strictSame(errors, [])
})

t.test('closes idle connections, and keeps serving other clients', async (t) => {
  const { ask, open, errors } = await serve(t, { headersTimeout: 0, maxHeaderSize: 4096 })
  const headers = 'Host: localhost\r\nContent-Length: 9\r\nExpect: 100-continue'
  const leaving = open(`POST /topics/orders/records HTTP/1.1\r\n${headers}\r\n\r\nhalf`)
  await once(leaving, 'data')
  leaving.destroy()

  t.equal((await ask('GET', '/health', undefined, { 'x-large': 'x'.repeat(8192) })).status, 431)

  const silent = Array.from({ length: 250 }, () => open(''))
  await until('the oldest idle connections are closed', () => silent.filter(({ destroyed }) => destroyed).length >= 50)
  t.equal((await ask('GET', '/health')).status, 200)
  t.strictSame(errors, [], 'a client that disconnects is not logged as an error')
})

t.test('survives failures to load the server or to accept a connection', async (t) => {
  let loads = 0
  const load = (): Promise<HttpServer> => {
    loads++
    return Promise.reject(new Error('too many open files'))
  }
  const listener = new HttpListener(load, silentLogger)
  t.teardown(() => listener.stop())
  const port = await listener.bind({ host: '127.0.0.1', port: 0 })
  for (const count of [1, 2]) {
    await assertRejects(t, askAt(`http://127.0.0.1:${port}`)('GET', '/health'), { code: /^(ECONNRESET|EPIPE)$/ })
    t.equal(loads, count, 'each connection retries the load')
  }
  const { _getActiveHandles: handles } = process as unknown as { _getActiveHandles(): readonly unknown[] }
  const server = handles().find(
    (handle): handle is Server => handle instanceof Server && (handle.address() as AddressInfo | null)?.port === port,
  )
  // Without a listener, the error event would crash the process.
  for (const time of ['once', 'again']) t.equal(server?.emit('error', new Error('accept EMFILE')), true, time)
})

t.test("a failure in a streaming response sends an error and aborts the response's other tasks", async (t) => {
  const app = new Hono()
  let others: AbortSignal | undefined
  app.get('/', (context) =>
    streamed(context, { stopped: new AbortController().signal, logger: silentLogger }, (_, ended) => {
      others = ended
      return Promise.reject(new Error('a bug'))
    }),
  )
  assertMatch(
    t,
    await (await app.request('/', {}, { outgoing: new ServerResponse(new IncomingMessage(new Socket())) })).text(),
    '{"error":"UNKNOWN_SERVER_ERROR","message":"Internal error. See the node\'s log for details."}\n',
  )
  t.equal(others?.aborted, true)
})
