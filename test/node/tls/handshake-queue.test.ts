/** The scheduling of TLS handshakes. The simulated clock advances only during handshakes and waits. */
import type { Socket } from 'node:net'
import t from 'tap'
import type { Clock } from '../../../lib/common/deps.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { HandshakeQueue } from '../../../lib/node/tls/handshake-queue.ts'
import { RemoteSocket } from '../../support/remote-socket.ts'

const handshakeMs = 5

/** Queues all clients, runs the queue for `seconds`, and returns the sockets whose handshake started. */
async function begunIn(seconds: number, clients: readonly RemoteSocket[], login: boolean): Promise<readonly Socket[]> {
  let now = 0
  const clock: Clock = {
    ...systemClock,
    monotonic: () => now,
    after: (delayMs, callback) => {
      now += delayMs
      return systemClock.after(0, callback)
    },
  }
  const begun: Socket[] = []
  const queue = new HandshakeQueue(clock, (socket) => {
    now += handshakeMs
    begun.push(socket)
    if (login) setImmediate(() => queue.refund(socket))
  })
  for (const client of clients) queue.add(client)
  while (now < seconds * 1000 && begun.length < clients.length) await new Promise(setImmediate)
  return begun
}

const flood = (length: number, address = '10.0.0.1'): RemoteSocket[] =>
  Array.from({ length }, () => new RemoteSocket(address))

t.test(
  'a flood of unauthenticated TLS handshakes gets little CPU time and does not delay clients that authenticate',
  async (t) => {
    t.equal((await begunIn(1, flood(190), true)).length, 190)
    const { length } = await begunIn(10, flood(1000), false)
    t.ok(length > 150 && length < 250, `${length} of 2000 in 10 s`)
  },
)

t.test(
  'a flood of TLS handshakes from one address blocks neither other addresses nor new clients from that address',
  async (t) => {
    const [early, other, late] = [flood(500), new RemoteSocket('10.0.0.2'), new RemoteSocket('10.0.0.1')]
    const begun = await begunIn(1, [...early, other, late], false)
    t.strictSame(begun.slice(0, 2), [late, other])
  },
)
