/** Measures the bytes that a node reads for a new replica, a loading coordinator, and a consumer during retention. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Admin } from '../../../lib/client/index.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startNodeProcess } from '../../support/node-process.ts'
import { readPartition, startOffset } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { batchOf, Probe } from './probe.ts'

const bytesRead = (probe: Probe) => probe.counter('io', 'rchar')

function bytesOf(probe: Probe, topic: string): number {
  const folders = readdirSync(join(probe.node.dataDir, 'segments')).filter((name) => name.startsWith(topic))
  return folders.reduce((sum, name) => sum + probe.bytesIn(join('segments', name)), 0)
}

async function listeners(controllerPort: number) {
  const port = await freePort()
  const list = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`
  return { port, set: { listeners: list, 'controller.listener.names': 'CONTROLLER' } }
}

/** Writes a quiet partition and the offsets of a group between the batches of four busy partitions. */
async function fill(probe: Probe, admin: Admin): Promise<void> {
  const batches = { quiet: [batchOf(100)], busy: new Array(4).fill(batchOf(4000)) }
  for (let nextOffset = 0; nextOffset < 1500; nextOffset++) {
    await probe.write(20, () => batches)
    await admin.alterGroupOffsets(
      'billing',
      Array.from({ length: 100 }, (_, partition) => ({ topic: 'committed', partition, nextOffset })),
    )
  }
  await probe.drained()
}

/** Returns the bytes that a new process reads until its group coordinator responds. */
async function restart(probe: Probe, admin: Admin): Promise<number> {
  await probe.restart('stop')
  await admin.listGroupOffsets('billing')
  return bytesRead(probe)
}

async function consumeDuringRetention(probe: Probe): Promise<number> {
  await probe.command('topic', 'alter', 'busy', '-c', 'retention.bytes=40000000')
  const before = bytesRead(probe)
  let consumed = 0
  await until('retention has deleted files', async () => {
    consumed += Buffer.concat(await readPartition(probe.wire, 'quiet', 0)).length
    return (await startOffset(probe.wire, 'busy', 0)) > 0 && bytesOf(probe, 'busy') < 200e6
  })
  return (bytesRead(probe) - before) / consumed
}

async function addReplica(probe: Probe, admin: Admin, controllerPort: number): Promise<number> {
  const { port, set } = await listeners(await freePort())
  const role = { 'process.roles': 'broker', 'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}` }
  const dataDir = join(probe.folder, 'follower')
  const follower = await startNodeProcess({ port, dataDir, set: { ...set, ...role, 'node.id': 2 } })
  const before = bytesRead(probe)
  await admin.reassignPartition({ topic: 'quiet', partition: 0 }, [1, 2])
  await until('the replica is in sync', async () => (await admin.listReassignments()).length === 0)
  await follower.kill()
  return (bytesRead(probe) - before) / bytesOf(probe, 'quiet')
}

export async function readers(): Promise<string> {
  const controllerPort = await freePort()
  const { port, set } = await listeners(controllerPort)
  // Compaction would remove the offsets that the coordinator is meant to read.
  const cleanup = { 'log.retention.check.interval.ms': 1000, 'log.cleaner.enable': false }
  return Probe.with({ port, set: { ...set, ...cleanup } }, async (probe) => {
    await using admin = new Admin({ bootstrapServers: probe.node.address })
    await probe.create({ quiet: 1, committed: 100, busy: 4 }, { 'segment.bytes': '8000000' })
    const withoutData = await restart(probe, admin)
    await fill(probe, admin)
    // The first restart also reads LevelDB's write-ahead log.
    await restart(probe, admin)
    const ratios = {
      'a loading coordinator': ((await restart(probe, admin)) - withoutData) / bytesOf(probe, '__consumer_offsets'),
      'a consumer during retention': await consumeDuringRetention(probe),
      'a new replica': await addReplica(probe, admin, controllerPort),
    }
    const results = Object.entries(ratios).map(([reader, ratio]) => `${ratio.toFixed(2)} for ${reader}`)
    return `bytes read for each byte of the log: ${results.join(', ')}`
  })
}
