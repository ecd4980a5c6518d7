/**
 * `node bin/build/run.js test/bench/mirror.bench.ts`: copies the backlog of one partition between two Samsa nodes, with
 * both modes of `samsa mirror` and with MirrorMaker 2. It needs Java and Maven.
 *
 *   --scale 0.01        use smaller backlogs
 *   --latencies 0,30    the round-trip times to both clusters, in milliseconds
 *   --batches small,large
 *   --tools exact,renumbered,mirrormaker
 */
import { writeFile } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { partitionBounds } from '../../lib/client/admin/group-offsets.ts'
import { createTopics, deleteTopics } from '../../lib/client/admin/topics.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { releaseTopics } from '../../lib/tools/backup/restore/topics.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { startChild } from '../support/children.ts'
import { peakResidentMegabytes } from '../support/memory.ts'
import { program, removeFolder, temporaryFolder } from '../support/node-process.ts'
import { range } from '../support/range.ts'
import { plant } from '../tools/mirror/clusters.ts'
import { classPath, installKafka } from './apache-kafka.ts'
import { startSamsa } from './clusters.ts'

const { values: options } = parseArgs({
  options: {
    scale: { type: 'string', default: '1' },
    latencies: { type: 'string', default: '0,30' },
    batches: { type: 'string', default: 'small,large' },
    tools: { type: 'string', default: 'exact,renumbered,mirrormaker' },
  },
})
const backlogs = [
  { topic: 'small', records: 700_000, perBatch: 1, perRequest: 1000, valueBytes: 10 },
  { topic: 'large', records: 400_000, perBatch: 500, perRequest: 2, valueBytes: 1000 },
].map((backlog) => ({ ...backlog, records: backlog.records * Number(options.scale) }))
const timeoutMs = 60_000
const folder = await temporaryFolder()
const libs = await installKafka(['connect-mirror', 'connect-runtime'], '4.3.1')
let roundTripMs = 0

function forward(from: Socket, to: Socket): void {
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), roundTripMs / 2))
  from.on('close', () => to.destroy()).on('error', () => undefined)
}

/** Starts a node with a second listener, which it advertises behind a proxy that delays all data. */
async function startNode() {
  const [near, far, proxy] = [await freePort(), await freePort(), await freePort()]
  createServer({ noDelay: true }, (outer) => {
    const inner = connect({ host: '127.0.0.1', port: far, noDelay: true })
    forward(outer, inner)
    forward(inner, outer)
  }).listen(proxy, '127.0.0.1')
  const nodeConfigs = {
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,NEAR:PLAINTEXT,FAR:PLAINTEXT',
    'advertised.listeners': `NEAR://127.0.0.1:${near},FAR://127.0.0.1:${proxy}`,
    'inter.broker.listener.name': 'NEAR',
    'group.initial.rebalance.delay.ms': '0',
  }
  const listeners = { nodeConfigs, listenerOf: () => `NEAR://127.0.0.1:${near},FAR://127.0.0.1:${far}` }
  const node = await startSamsa({ name: 'Samsa', nodes: 1, program, tls: listeners })
  const client = openCluster({ bootstrapServers: `127.0.0.1:${near}` })
  return { node, client, address: () => `127.0.0.1:${roundTripMs === 0 ? near : proxy}` }
}

const [source, target] = [await startNode(), await startNode()]

/** Writes the backlog with RestoreRecords, because a producer would need one request for each batch. */
async function fill({ topic, records, perBatch, perRequest, valueBytes }): Promise<void> {
  const configs = { 'samsa.restoring': 'benchmark' }
  await createTopics(source.client, [{ name: topic, partitions: 1, replicationFactor: 1, configs }], timeoutMs)
  const content = range(perBatch).map(() => ({ value: Buffer.alloc(valueBytes, 'x'), timestamp: Date.now() }))
  for (let offset = 0; offset < records; offset += perBatch * perRequest)
    await plant(
      source.client,
      topic,
      range(perRequest).map((index) => buildBatch(content, { baseOffset: offset + index * perBatch })),
    )
  await releaseTopics({ cluster: source.client, timeoutMs, topics: [{ name: topic }] })
}

/** MirrorMaker gets the batch and fetch sizes of `samsa mirror`, so that both can fill a long link. */
async function startMirrorMaker(alias: string, topic: string) {
  const internal = [
    'checkpoints.topic',
    'heartbeats.topic',
    'offset-syncs.topic',
    'offset.storage',
    'status.storage',
    'config.storage',
  ]
  const lines = [
    `clusters=${alias},target`,
    `${alias}.bootstrap.servers=${source.address()}`,
    `target.bootstrap.servers=${target.address()}`,
    `${alias}->target.enabled=true`,
    `${alias}->target.topics=${topic}`,
    `${alias}.consumer.max.partition.fetch.bytes=${2 << 20}`,
    `${alias}.consumer.receive.buffer.bytes=-1`,
    `target.producer.batch.size=${512 << 10}`,
    'target.producer.max.in.flight.requests.per.connection=5',
    'target.producer.enable.idempotence=true',
    'emit.heartbeats.enabled=false',
    'sync.topic.acls.enabled=false',
    'replication.factor=1',
    ...internal.map((name) => `${name}.replication.factor=1`),
  ]
  const file = join(folder, 'mirror-maker.properties')
  await writeFile(file, lines.join('\n'))
  // The heap sizes are the defaults of connect-mirror-maker.sh.
  return startChild('java', [
    '-Xms256m',
    '-Xmx2g',
    ...classPath(libs),
    'org.apache.kafka.connect.mirror.MirrorMaker',
    file,
  ])
}

function startMirror(alias: string, topic: string, flags: readonly string[]) {
  const line = `mirror --from ${source.address()} --to ${target.address()} --topics ${topic} --rename *=${alias}.* -g ${alias}`
  return startChild(process.execPath, [program, ...line.split(' '), ...flags])
}

async function measure(tool: string, { topic, records }): Promise<void> {
  const alias = `${tool}${topic}${roundTripMs}`
  const copy = [{ topic: `${alias}.${topic}`, partition: 0 }]
  const endOf = async (isolation) => (await partitionBounds(target.client, copy, timeoutMs, isolation))[0].end ?? 0
  const startedAt = performance.now()
  const child = await (tool === 'mirrormaker'
    ? startMirrorMaker(alias, topic)
    : startMirror(alias, topic, tool === 'exact' ? ['--keep-offsets'] : []))
  let emptyAt = startedAt
  while ((await endOf('readCommitted')) < records) {
    if (child.ending() !== undefined) throw new Error(`${tool} exited:\n${child.stdout()}${child.stderr()}`)
    if ((await endOf('readUncommitted')) === 0) emptyAt = performance.now()
    await delay(50)
  }
  const [total, copying] = [startedAt, emptyAt].map((since) => (performance.now() - since) / 1000)
  const figures = `${total.toFixed(1)} s, ${Math.round(records / copying)} records/s after the startup`
  console.log(
    `${topic} batches, ${roundTripMs} ms, ${tool}: ${figures}, ${peakResidentMegabytes(child.pid).toFixed(0)} MiB`,
  )
  child.process.kill('SIGKILL')
  await child.ended
  await deleteTopics(target.client, [copy[0].topic], timeoutMs)
}

for (const backlog of backlogs.filter(({ topic }) => options.batches.includes(topic))) {
  await fill(backlog)
  for (roundTripMs of options.latencies.split(',').map(Number))
    for (const tool of options.tools.split(',')) await measure(tool, backlog)
}
await Promise.all([source.node.end(), target.node.end(), removeFolder(folder)])
process.exit()
