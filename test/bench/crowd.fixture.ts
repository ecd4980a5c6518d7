/**
 * A crowd of connections to a node on this machine that never log in, at a constant rate. Takes a `Crowd` as JSON, runs
 * at the lowest priority, since real crowds have machines of their own, and prints a `CrowdResult` when its stdin ends.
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

/** What to do. */
export interface Crowd {
  readonly kind: keyof typeof kinds
  readonly port: number
  readonly connections: number
  readonly perSecond: number
  /** Certificate of the authority, in PEM. */
  readonly ca: string
}

/** What became of them. */
export interface CrowdResult {
  readonly opened: number
  readonly mostAtOnce: number
}

const crowd = JSON.parse(process.argv[2] ?? '') as Crowd
const secureContext = createSecureContext({ ca: crowd.ca })
/** Other clients come from another address. Only Linux has more than one of them without a setup. */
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

/** Does without the salted password, which would take the crowd more time than it takes the node. */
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
  // What the crowd had no time for is not made up for at once.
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
