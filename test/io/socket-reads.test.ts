/** Tests reading from real sockets into given buffers, and the order of the work in a pass. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { setImmediate as turn } from 'node:timers/promises'
import { TLSSocket } from 'node:tls'
import t from 'tap'
import { Later } from '../../lib/io/later.ts'
import { runPass, Task } from '../../lib/io/pass.ts'
import { readSocket } from '../../lib/io/socket-reads.ts'
import { assertRejects } from '../support/assertions.ts'
import { until } from '../support/waiting.ts'

async function socketPair(t): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect(server.address().port, '127.0.0.1')
  const [accepted] = await once(server, 'connection')
  t.teardown(() => [client, accepted].forEach((socket) => socket.destroy()))
  server.close()
  return [client, accepted]
}

/** Reads a socket through a buffer of four bytes, and notes whether each read used that buffer. */
function read(socket: Socket) {
  const buffer = Buffer.alloc(4)
  const seen = { text: '', inPlace: [] as boolean[] }
  readSocket(socket, { nextBuffer: () => buffer }, (bytes, length) => {
    seen.text += bytes.toString('latin1', 0, length)
    seen.inPlace.push(bytes === buffer)
  })
  return seen
}

t.test('an accepted socket is read in place, and still reports its end', async (t) => {
  const [client, accepted] = await socketPair(t)
  const seen = read(accepted)
  client.end('0123456789')
  await once(accepted, 'end')
  t.strictSame(seen, { text: '0123456789', inPlace: [true, true, true] })
})

t.test('data that the socket has already buffered arrives first', async (t) => {
  const [client, accepted] = await socketPair(t)
  client.write('early')
  await until('the data is buffered', () => accepted.readableLength > 0 || undefined)
  const seen = read(accepted)
  client.end('late')
  await once(accepted, 'end')
  t.strictSame(seen, { text: 'earlylate', inPlace: [false, true] })
})

t.test('a paused socket is not read', async (t) => {
  const [[client, accepted], [otherClient, other]] = [await socketPair(t), await socketPair(t)]
  const seen = read(accepted)
  accepted.pause()
  client.end('1234')
  otherClient.end()
  await once(other.resume(), 'end')
  t.equal(seen.text, '')
  await once(accepted.resume(), 'end')
  t.equal(seen.text, '1234')
})

t.test('without the private fields of Node.js, a socket is read through data events', async (t) => {
  const [client, accepted] = await socketPair(t)
  Object.defineProperty(accepted._handle, 'useUserBuffer', { value: undefined })
  const seen = read(accepted)
  client.end('0123456789')
  await once(accepted, 'end')
  t.strictSame(seen, { text: '0123456789', inPlace: [false] })
})

t.test('a task runs once at the end of its pass, or in a microtask if there is no pass', async (t) => {
  const events: string[] = []
  const second = new Task(() => events.push('second'))
  const first = new Task(() => (second.schedule(), events.push('first')))
  runPass(() => (first.schedule(), first.schedule(), events.push('read')), 0, Buffer.alloc(0))
  t.strictSame(events.splice(0), ['read', 'first', 'second'])
  first.schedule()
  t.strictSame(events, [])
  await turn()
  t.strictSame(events, ['first', 'second'])
})

t.test('a Later calls its listeners synchronously and once, and an exception in a conversion rejects', async (t) => {
  const later = new Later<number>()
  const values: number[] = []
  later.map((value) => 2 * value).listen((value) => values.push(value))
  const failing = later.map(() => JSON.parse('{'))
  later.resolve(1)
  later.resolve(5)
  later.listen((value) => values.push(value))
  t.strictSame(values, [2, 1])
  await assertRejects(t, Promise.resolve(failing), SyntaxError)
  t.equal(await failing.map(String, () => 'recovered'), 'recovered')
})

t.test('only a plaintext socket may share its read buffer, because TLS also delivers data during writes', async (t) => {
  const [plain, accepted] = await socketPair(t)
  await until('the connection', () => !plain.connecting)
  const encrypted = new TLSSocket(accepted, { isServer: true })
  t.teardown(() => encrypted.destroy())
  const requests: boolean[] = []
  const nextBuffer = (mayShare: boolean): Buffer => {
    requests.push(mayShare)
    return Buffer.alloc(4)
  }
  for (const socket of [plain, encrypted]) readSocket(socket, { nextBuffer }, () => undefined)
  t.strictSame(requests, [true, false])
})
