/**
 * Floods a local node with connections that never authenticate, at a constant rate. Takes a `Crowd` as JSON, and prints
 * a `CrowdResult` when stdin ends. Runs at the lowest priority, because a real flood comes from other machines.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import { connect as connectPlain, type Socket } from 'node:net'
import { constants, setPriority } from 'node:os'
import { connect, createSecureContext } from 'node:tls'
import { authenticate as authenticateClient } from '../../lib/client/sasl.ts'
import { FrameSplitter } from '../../lib/common/frame-splitter.ts'
import { decodeResponse, encodeRequest } from '../../lib/protocol/frames.ts'
import { inRange } from '../../lib/protocol/schema.ts'
import { clientFirstMessage } from '../../lib/protocol/scram.ts'
import { clientHello } from '../support/client-hello.ts'

/** Parameters of the connection flood. */
export interface Crowd {
  readonly kind: keyof typeof kinds
  readonly port: number
  readonly connections: number
  readonly perSecond: number
  /** The CA certificate, in PEM format. */
  readonly ca: string
}

/** The total and the peak number of open connections. */
export interface CrowdResult {
  readonly opened: number
  readonly mostAtOnce: number
}

const crowd = JSON.parse(process.argv[2] ?? '') as Crowd
const secureContext = createSecureContext({ ca: crowd.ca })
/**
 * The flood uses a different source address than other clients. Only Linux has several loopback addresses by default.
 */
const place = {
  host: '127.0.0.1',
  port: crowd.port,
  ...(process.platform === 'linux' && { localAddress: '127.0.0.2' }),
}

const hello = await clientHello()

const kinds = {
  silent: (): Socket => connectPlain(place),
  'half a handshake': (): Socket => {
    const socket = connectPlain(place)
    socket.write(hello)
    return socket
  },
  'wrong password': (): Socket => {
    const socket = connect({ ...place, secureContext })
    socket.once('secureConnect', () => void guessPassword(socket).catch(() => socket.destroy()))
    return socket
  },
}

/** Sends a random SCRAM proof. Deriving a salted password would cost this process more CPU time than the node. */
async function guessPassword(socket: Socket): Promise<void> {
  const splitter = new FrameSplitter(1_000_000)
  const authenticate = async (exchange: (message: string) => Promise<string>): Promise<void> => {
    const answer = await exchange(clientFirstMessage('app', randomUUID()))
    await exchange(`c=biws,${answer.split(',', 1)[0] ?? ''},p=${randomBytes(64).toString('base64')}`)
  }
  await authenticateClient(
    { mechanism: 'SCRAM-SHA-512', authenticate },
    (api, input) =>
      new Promise((resolve) => {
        const version = inRange(api.versions, 1) ? 1 : 0
        socket.once('data', (chunk: Buffer) =>
          splitter.split(chunk, (frame) => resolve(decodeResponse(api, version, frame))),
        )
        socket.write(Buffer.concat(encodeRequest(api, version, 1, 'crowd', input)))
      }),
    'node',
  )
}

setPriority(constants.priority.PRIORITY_LOW)
let [opened, open, mostAtOnce] = [0, 0, 0]
const startedAt = performance.now()
setInterval(() => {
  const due = Math.min(((performance.now() - startedAt) * crowd.perSecond) / 1000, crowd.connections)
  // Limit the burst size when this process has fallen behind its schedule.
  for (let batch = 0; opened < due && batch < crowd.perSecond / 50; batch++) {
    opened++
    open++
    mostAtOnce = Math.max(mostAtOnce, open)
    kinds[crowd.kind]()
      .on('error', () => undefined)
      .on('close', () => open--)
      .resume()
  }
}, 10)
process.stdin.resume().on('end', () => {
  console.log(JSON.stringify({ opened, mostAtOnce } satisfies CrowdResult))
  process.exit()
})
