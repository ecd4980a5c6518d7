/**
 * A thread in which many clients connect concurrently, and ask for the metadata of all topics. Like real clients, they
 * try the next bootstrap address after a failure. The thread reports how long each client took.
 */
import { once } from 'node:events'
import { parentPort, workerData } from 'node:worker_threads'
import { connect } from 'node:net'
import { encodeRequest } from '../../lib/protocol/frames.ts'
import { apiVersions, metadata } from '../../lib/protocol/schemas/index.ts'

const { ports, clients, minBytes } = workerData
const requests = [
  Buffer.concat(encodeRequest(apiVersions, 0, 0, 'storm', {})),
  Buffer.concat(encodeRequest(metadata, 12, 1, 'storm', { topics: null })),
]
/** All clients read into one buffer and decode nothing, so that they leave the cores to the brokers. */
const buffer = Buffer.allocUnsafe(1 << 20)

/** Resolves with the size of the Metadata response, or with 0 if the connection fails. */
function bootstrap(port: number): Promise<number> {
  return new Promise((resolve) => {
    let [responses, size, missing] = [0, 0, 0]
    const callback = (bytes: number): boolean => {
      if (missing === 0) missing = size = 4 + buffer.readInt32BE(0)
      missing -= bytes
      if (missing === 0 && ++responses < requests.length) socket.write(requests[responses])
      else if (missing === 0) resolve(size)
      return true
    }
    const socket = connect({ port, host: '127.0.0.1', noDelay: true, onread: { buffer, callback } })
    socket.on('error', () => undefined).on('close', () => resolve(0))
    socket.write(requests[0])
  })
}

parentPort.postMessage('ready')
await once(parentPort, 'message')
const began = performance.now()
const durations = Array.from({ length: clients }, async (_, client) => {
  for (let attempt = client; (await bootstrap(ports[attempt % ports.length])) < minBytes; attempt++);
  return performance.now() - began
})
parentPort.postMessage(await Promise.all(durations))
