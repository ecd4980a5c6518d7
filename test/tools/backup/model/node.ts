/** A cluster of one node with a fixed `cluster.id`, whose disk a test can copy, replace, corrupt and recover. */
import { openCluster } from '../../../../lib/client/api/open-cluster.ts'
import { Admin, Producer } from '../../../../lib/client/index.ts'
import { epochIdOf } from '../../../../lib/common/epoch-ids.ts'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { resolveConfig } from '../../../../lib/config/resolve.ts'
import { planRecovery } from '../../../../lib/node/start/disk/quorum-recovery.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { startNode } from '../../../../lib/node/start/start.ts'
import { SkippedTime, TestAgingClock } from '../../../../lib/tools/testing/time.ts'
import { MemoryDisk } from '../../../../storage/memory-disk.ts'
import { openStore } from '../../../../storage/open.ts'
import { patientDetectors } from '../../../support/failure-detectors.ts'
import { type DiskFault, failingDisk } from '../failing-disk.ts'

const hourMs = 3_600_000
const settings = {
  'node.id': 1,
  'cluster.id': 'c2hvcC1jbHVzdGVyLTAwMQ',
  'process.roles': 'broker,controller',
  listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
  'controller.listener.names': 'CONTROLLER',
  'offsets.topic.num.partitions': 1,
  'offsets.topic.replication.factor': 1,
  'transaction.state.log.num.partitions': 1,
  'transaction.state.log.replication.factor': 1,
  'transaction.state.log.min.isr': 1,
  'log.retention.ms': -1,
  'samsa.tail.cache.bytes': 0,
  // Compaction runs only when a test asks for it.
  'log.cleaner.backoff.ms': hourMs,
}

export type ModelNode = Awaited<ReturnType<typeof startOn>>

/** Starts the node, with its clients. An empty disk starts a new cluster. */
export async function startOn(
  disk = new MemoryDisk(),
  overrides: Readonly<Record<string, string | number>> = {},
  faults = new Map<string, DiskFault>(),
) {
  const config = resolveConfig(
    new Map(
      Object.entries({ ...settings, ...overrides }).map(([name, value]) => [
        name,
        { value: String(value), where: 'test' },
      ]),
    ),
  )
  const agingClock = new TestAgingClock(systemClock, new SkippedTime())
  const onFailure = (error: Error) => {
    throw error
  }
  const node = await startNode({
    config,
    storage: failingDisk(disk, faults),
    logger: silentLogger,
    onFailure,
    agingClockOf: () => agingClock,
  })
  const address = { bootstrapServers: `127.0.0.1:${node.client?.port}` }
  const [client, admin, producer] = [openCluster(address), new Admin(address), new Producer(address)]
  const writers = ['a', 'b'].map((transactionalId) => new Producer({ ...address, transactionalId }))
  return {
    ...{ disk, faults, peer: node.peer, client, admin, producer, writers, bootstrap: address.bootstrapServers },
    compact: () => agingClock.advance(hourMs),
    async stop() {
      await Promise.all([admin, producer, ...writers].map((closable) => closable.close()))
      client.close()
      await node.stop()
    },
  }
}

/** Starts a cluster whose second broker can go offline. All internal topics are on the first node. */
export async function startPair(hasTransactions = true) {
  const first = await startOn(undefined, patientDetectors)
  const shared = { ...patientDetectors, 'controller.quorum.voters': `1@127.0.0.1:${first.peer.port}` }
  await first.admin.listGroupOffsets('group')
  if (hasTransactions) await (await first.writers[0].beginTransaction()).abort()
  const disk = new MemoryDisk()
  const startSecond = (on = disk) => startOn(on, { ...shared, 'node.id': 2, 'process.roles': 'broker' })
  return { first, second: await startSecond(), startSecond }
}

/** Does to a disk what `samsa quorum recover --execute` does. */
export async function recover(disk: MemoryDisk): Promise<void> {
  const offline = { defersDrain: true, clock: systemClock, logger: silentLogger, onFailure: () => {} }
  const store = await openStore({ directory: undefined, ...disk, ...offline })
  await (await planRecovery(store, store, epochIdOf(systemRandom.uuid()))).execute(Date.now())
  await store.close()
}
