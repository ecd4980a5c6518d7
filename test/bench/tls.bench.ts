/**
 * `node dist-test/bench/tls.bench.js`: measures the overhead of TLS by alternating between a TLS listener and a
 * plaintext listener of one node. Reports the CPU time for new connections and for reading, and how long a batch of 100
 * MB blocks the event loop.
 *
 *   --program FILE   another build   --rounds 5   --set KEY=VALUE
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { Connection } from '../../lib/client/connection.ts'
import { defaultClusterOptions } from '../../lib/client/cluster.ts'
import { Consumer, Producer } from '../../lib/client/index.ts'
import { keepProcessAlive } from '../../lib/common/system-deps.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { Authority } from '../support/certificates.ts'
import { program, removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { cpuSeconds, createTopicOn, median } from './target.ts'
import { writeFast } from './throughput.ts'
import { startTurnMeter } from '../support/counting/turn-meter.ts'

const { values: options } = parseArgs({
  options: {
    program: { type: 'string', default: program },
    rounds: { type: 'string', default: '5' },
    set: { type: 'string', multiple: true, default: [] },
  },
})
const host = '127.0.0.1'
const connections = 200
const largeBytes = 100_000_000

const folder = await temporaryFolder()
const authority = await Authority.create(folder)
const [port, tlsPort] = [await freePort(), await freePort()]
const meter = await startTurnMeter('times')
const node = await startNodeProcess({
  program: options.program,
  dataDir: join(folder, 'data'),
  port,
  set: {
    listeners: `PLAINTEXT://${host}:${port},SSL://${host}:${tlsPort}`,
    'ssl.keystore.location': await authority.sign('/CN=node', 'node'),
    'message.max.bytes': largeBytes + 1000,
    ...(Object.fromEntries(options.set.map((one) => one.split(/=(.*)/s).slice(0, 2))) as Record<string, string>),
  },
  nodeArgs: meter.nodeOptions.nodeArgs,
})
meter.watch(node.pid)
const target = { name: 'samsa', addresses: [node.address], pids: [node.pid] }
const ssl = { ca: readFileSync(authority.path, 'utf8') }
const ways = { plain: { bootstrapServers: node.address }, TLS: { bootstrapServers: `${host}:${tlsPort}`, ssl } }
type Way = (typeof ways)[keyof typeof ways]

/** Returns the CPU seconds that the node uses during `work`. */
async function cpuOf(work: () => Promise<void>): Promise<number> {
  const before = cpuSeconds(target.pids)
  await work()
  return cpuSeconds(target.pids) - before
}

/** Opens TLS connections, and returns the node's CPU time per connection, in ms. */
async function connect(): Promise<number> {
  const ports = clientDeps({ ssl })
  const seconds = await cpuOf(async () => {
    for (let done = 0; done < connections; done++) {
      const { signal } = new AbortController()
      const connection = await Connection.open({ host, port: tlsPort }, ports, defaultClusterOptions, signal)
      connection.close()
    }
  })
  return (1000 * seconds) / connections
}

async function read(way: Way, topic: string, bytes: number): Promise<void> {
  await using consumer = new Consumer({ ...way, topics: [topic], autoOffsetReset: 'earliest' })
  let left = bytes
  for await (const { value } of consumer) if ((left -= value?.length ?? 0) <= 0) break
}

/** Returns the CPU time of the longest turn of the node's event loop during `work`, in ms. */
async function longestHold(work: () => Promise<void>): Promise<number> {
  meter.take()
  await work()
  return meter.take().longest
}

const figures = new Map<string, number[]>()
const note = (name: string, value: number): void => void figures.set(name, [...(figures.get(name) ?? []), value])

const release = keepProcessAlive()
try {
  const load = {
    topic: 'records',
    acks: 1,
    recordBytes: 10_000,
    batchBytes: 131_072,
    codec: 'none',
    seconds: 2,
  } as const
  const { bytes } = await writeFast(target, load, await createTopicOn(target, load.topic, 6))
  for (let round = 0; round < Number(options.rounds); round++) {
    note('new connection, TLS, CPU ms', await connect())
    for (const [name, way] of Object.entries(ways)) {
      note(`read, ${name}, CPU s/GB`, (await cpuOf(() => read(way, load.topic, bytes))) / (bytes / 1e9))
      const topic = `large-${name}-${round}`
      await createTopicOn(target, topic, 1)
      await using producer = new Producer({ ...way, maxRequestSize: 2 * largeBytes, bufferMemory: 2 * largeBytes })
      const write = async (): Promise<void> => void (await producer.send(topic, { value: Buffer.alloc(largeBytes) }))
      note(`write 100 MB, ${name}, loop held, ms`, await longestHold(write))
      note(`read 100 MB, ${name}, loop held, ms`, await longestHold(() => read(way, topic, largeBytes)))
    }
  }
} finally {
  await node.stop()
  await Promise.all([meter.close(), removeFolder(folder)])
  release()
}
for (const [name, values] of figures) {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map((one) => one.toFixed(1))
  console.log(`${name.padEnd(42)} ${middle} (${least} to ${most})`)
}
