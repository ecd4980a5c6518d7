/** With zero-copy reads, every kind of reader gets exact bytes, and only plaintext consumers skip the checksum. */
import { readFileSync } from 'node:fs'
import { connect } from 'node:tls'
import t from 'tap'
import { loadSendfile } from '../../lib/platform/sendfile.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { prepareTlsListeners } from '../bench/tls-listeners.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { range } from '../support/range.ts'
import { createTopic, readPartition, writeBatches } from '../support/topics.ts'
import { until } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'
import { damageSegment } from './damage-segment.ts'

const roles = ['broker,controller']
const set = { 'samsa.zero.copy.enable': 'true', 'samsa.scrub.bytes.per.second': '0' }
const obstacle = loadSendfile()
/** The broker assigns the fields before this position. */
const magicPosition = 16
const contentsOf = (batches) => Buffer.concat(batches.map((batch) => batch.subarray(magicPosition)))
const batches = range(24).map((index) =>
  buildBatch([{ value: Buffer.from(`order ${index} `.padEnd(500_000, 'x')), timestamp: Date.now() }]),
)

/** Starts a node whose records are in its files, and not in its own cache. */
async function filledNode(t, options) {
  const cluster = await startCluster({ roles, set, ...options })
  t.teardown(() => cluster.end())
  const node = cluster.node(1)
  await createTopic(await node.wire(), 'orders', 1)
  for (const batch of batches) await writeBatches(await node.wire(), 'orders', 0, batch)
  await node.stop()
  await node.start()
  await createTopic(await node.wire(), 'orders', 1)
  return node
}

async function assertExact(t, wire) {
  for (const pass of [1, 2])
    t.ok(contentsOf(await readPartition(wire, 'orders', 0)).equals(contentsOf(batches)), `read ${pass} is exact`)
}

t.test(
  'only a plaintext listener sends unverified batches, and none of a log with known corruption',
  { skip: obstacle },
  async (t) => {
    const tls = await prepareTlsListeners(1)
    const node = await filledNode(t, { set: { ...set, ...tls.nodeConfigs }, listenerOf: tls.listenerOf })
    const [host, port] = tls.addresses[0].split(':')
    const secure = new Wire(connect({ host, port, ca: readFileSync(tls.clientSettings['ssl.ca.location']) }))
    t.teardown(() => secure.close())
    const plain = await node.wire()
    await Promise.all([assertExact(t, plain), assertExact(t, secure)])
    await until('a segment file has the record', () => damageSegment(node.dataDir, 'order 20 '), 300_000)
    await assertRejects(t, readPartition(plain, 'orders', 0, 20), { message: /has a wrong CRC/ })
    await assertRejects(t, readPartition(secure, 'orders', 0, 20), { message: /error 56$/ })
    // The verified read has made the corruption known, which a restart must not undo.
    await assertRejects(t, readPartition(plain, 'orders', 0, 20), { message: /error 56$/ })
    await node.stop()
    await node.start()
    await createTopic(await node.wire(), 'orders', 1)
    await assertRejects(t, readPartition(await node.wire(), 'orders', 0, 20), { message: /error 56$/ })
  },
)

t.test('a node without node:ffi says so, and verifies its reads', async (t) => {
  const node = await filledNode(t, { nodeArgs: obstacle === undefined ? ['--no-experimental-ffi'] : [] })
  assertMatch(t, node.log, /zero-copy reads are enabled, but not available/)
  await assertExact(t, await node.wire())
  await until('a segment file has the record', () => damageSegment(node.dataDir, 'order 20 '), 300_000)
  await assertRejects(t, readPartition(await node.wire(), 'orders', 0, 20), { message: /error 56$/ })
})
