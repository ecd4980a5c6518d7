/**
 * Runs a peer in its own process, for benchmarks and for tests that kill it. It echoes the attachments of each request.
 * If the header is "bytes N" it responds with N bytes, and if it is "wait" it never responds.
 *
 * Arguments: cluster id, node id. Prints its port. Writing "cpu" to its stdin prints its CPU time in microseconds.
 */
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { createPeers } from '../../../lib/node/rpc/peers.ts'
import { silentLogger } from './peer-nodes.ts'

const [clusterId = '', nodeId = ''] = process.argv.slice(2)
const peers = createPeers({}, { clock: systemClock, random: systemRandom, logger: silentLogger })
const port = await peers.listen('127.0.0.1', 0)
let received = 0

peers.serve(
  {
    nodeId: Number(nodeId),
    clusterId,
    directoryId: systemRandom.uuid(),
    incarnationId: systemRandom.uuid(),
    release: 'test',
  },
  {
    message(_, __, { attachments }) {
      for (const { length } of attachments) received += length
    },
    request(_, __, { header, attachments }) {
      const [word, count] = Buffer.from(header).toString().split(' ')
      if (word === 'received') return Promise.resolve({ header: Buffer.from(String(received)), attachments: [] })
      if (word === 'wait') return new Promise(() => undefined)
      return Promise.resolve(
        word === 'bytes' ? { header: new Uint8Array(0), attachments: [bytes(Number(count))] } : { header, attachments },
      )
    },
    connected: () => undefined,
    disconnected: () => undefined,
  },
)

let blank = Buffer.alloc(0)
function bytes(count: number): Buffer {
  if (blank.length < count) blank = Buffer.alloc(count, 'x')
  return blank.subarray(0, count)
}

process.stdin.on('data', () => {
  const { user, system } = process.cpuUsage()
  process.stdout.write(`${user + system}\n`)
})
process.stdin.on('end', () => process.exit(0))
process.stdout.write(`${port}\n`)
