/** A tail that waits holds no reservation, so it must not keep the records that it has delivered. */
import { get } from 'node:http'
import t from 'tap'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { range } from '../../support/range.ts'
import { retainedMegabytes, retainedMemoryArgs } from '../../support/retained-memory.ts'
import { createTopic, writeBatches } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'

const url = `http://127.0.0.1:${await freePort()}`
const set = { 'samsa.http.listener': url }
const cluster = await startCluster({ roles: ['broker,controller'], set, nodeArgs: retainedMemoryArgs })
t.teardown(() => cluster.end())
const node = cluster.node(1)
const wire = await node.wire()
const records = range(1000).map(() => ({ timestamp: Date.now(), value: Buffer.alloc(1000, 'x') }))
await createTopic(wire, 't', 1)
await writeBatches(wire, 't', 0, buildBatch(records))

async function openTail() {
  let lines = 0
  const request = get(`${url}/topics/t/records?from=0`, (response) =>
    response.on('data', (chunk) => (lines += String(chunk).split('\n').length - 1)),
  )
  t.teardown(() => void request.destroy())
  await until('the tail has all records', () => lines === records.length)
}

await openTail()
const before = await retainedMegabytes(node.pid)
const tails = 40
for (const _ of range(tails)) await openTail()
const megabytes = ((await retainedMegabytes(node.pid)) - before) / tails
t.ok(megabytes < 0.4, `an idle tail keeps ${megabytes.toFixed(2)} MiB after a batch of 1 MB`)
