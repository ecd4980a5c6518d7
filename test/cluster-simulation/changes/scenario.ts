/** Administrative changes on three simulated nodes, one of which is distant, paused, dead or behind. */
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { Cluster } from '../../../lib/client/cluster.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { changeFeature, changeTopicAndUser } from '../../support/changes-in-force.ts'
import { random, saslPort, SimulatedCluster } from '../cluster.ts'
import { securityConfigs } from '../plan.ts'
import { current } from '../releases.ts'
import { World } from '../world/world.ts'
import { delay } from '../../../lib/io/delay.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'

/** Runs a client against a new cluster. The node `odd` is a follower of the quorum, and has the given trouble. */
async function withCluster(seed: number, trouble: number | 'paused' | 'dead', client): Promise<void> {
  await current.loadCodecs()
  let failure: Error | undefined
  let isDone = false
  const fail = (who: string, cause: unknown): void =>
    void (failure ??= new Error(`${who}: ${String(cause)}`, { cause }))
  const world = new World(seed, (owner, error) => fail(owner.name, error))
  const cluster = new SimulatedCluster(
    world,
    { roles: ['both', 'both', 'both'], replicas: 3 },
    securityConfigs,
    () => undefined,
    {
      ended: ({ id }, error) => fail(`node ${id} ended`, error),
      loggedError: ({ id }, line, error) => fail(`node ${id} logged ${line}`, error),
    },
  )
  try {
    cluster.startAll()
    await world.events.run(() => failure !== undefined || cluster.nodes.every(({ running }) => running !== undefined))
    const controller = cluster.nodes[0].running.quorum.leader
    const [odd, other] = cluster.nodes.filter(({ id }) => id !== controller)
    const run = async (): Promise<void> => {
      const admin = new Cluster({ bootstrap: cluster.brokers }, { connect: connectTcp, clock: systemClock, random })
      await admin.delay(1000)
      await admin.metadata([])
      if (trouble === 'paused') odd.process.pause()
      else if (trouble === 'dead') cluster.losePower(odd, 0)
      else
        for (const { machine } of cluster.nodes)
          if (machine !== odd.machine) world.network.slow(machine, odd.machine, trouble)
      await client(admin, { controller, odd: odd.id, other: other.id, world, cluster })
      isDone = true
    }
    world.start('client', world.machine('client'), () => void run().catch((error) => fail('client', error)))
    await world.events.run(() => isDone || failure !== undefined)
    if (failure !== undefined) throw failure
  } finally {
    world.end()
  }
}

/** Returns the result of each change. A number is the delay of the messages to one broker. */
export async function makeChanges(seed: number, trouble: number | 'paused' | 'dead') {
  const results = []
  await withCluster(seed, trouble, async (admin, { controller, odd, other }) => {
    const pairs =
      typeof trouble === 'number'
        ? [
            [controller, odd],
            [other, odd],
            [odd, other],
          ]
        : [[controller, other]]
    for (const [changing, using] of pairs) {
      const report = (name, result) => results.push({ name, ...result })
      const brokers = { admin, changing, using, saslPort: saslPort(using), report }
      await changeTopicAndUser(brokers, `from-${changing}`)
      await changeFeature(brokers)
    }
  })
  return results
}

/** Recreates a topic through the controller, and names it to a distant broker while that change is on its way. */
export async function nameRecreatedTopic(seed: number) {
  const errors = {}
  await withCluster(seed, 100, async (admin, { controller, odd }) => {
    const [near, far] = [await admin.broker(controller), await admin.broker(odd)]
    const second = await admin.broker(controller, 'spare')
    const timeoutMs = 30_000
    const deletion = (name) => ({ topicNames: [], topics: [{ name, topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }], timeoutMs })
    const uses = {
      DeleteTopics: async (name) => (await far.request(api.deleteTopics, deletion(name))).responses[0],
      DeleteRecords: async (name) => {
        const topics = [{ name, partitions: [{ partitionIndex: 0, offset: 0 }] }]
        return (await far.request(api.deleteRecords, { topics, timeoutMs })).topics[0].partitions[0]
      },
    }
    for (const [name, use] of Object.entries(uses)) {
      await createTopics(admin, [{ name, partitions: 1, replicationFactor: 1, configs: {} }], timeoutMs)
      const configs = name === 'DeleteRecords' ? [{ name: 'samsa.deletion.protection', value: 'true' }] : []
      const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs }]
      const changes = [near.request(api.deleteTopics, deletion(name))]
      await admin.delay(30)
      changes.push(second.request(api.createTopics, { topics, timeoutMs, validateOnly: false }))
      await admin.delay(30)
      errors[name] = errorName((await use(name)).errorCode)
      await Promise.all(changes)
    }
  })
  return errors
}

/** Creates topics through every broker while each node pauses repeatedly for up to 1.2 s. */
export async function changeDuringShortPauses(seed: number) {
  const result = { closed: 0, isFenced: false }
  await withCluster(seed, 0, async (admin, { world, cluster }) => {
    const endMs = world.events.now + 40_000
    const isRunning = (): boolean => world.events.now < endMs && !cluster.messages.has('broker fenced')
    const connections = await Promise.all(cluster.nodes.map(({ id }) => admin.broker(id)))
    const pausing = cluster.nodes.map(async ({ process }) => {
      while (isRunning()) {
        process.pause()
        await delay(systemClock, 300 + random.below(900))
        process.resume(world.events.now)
        await delay(systemClock, 200 + random.below(300))
      }
    })
    const changing = connections.map(async (connection) => {
      while (isRunning() && connection.isOpen) {
        const topics = [{ name: random.uuid(), numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }]
        await connection
          .request(api.createTopics, { topics, timeoutMs: 25_000, validateOnly: false })
          .catch(() => result.closed++)
        await admin.delay(100)
      }
    })
    await Promise.all([...pausing, ...changing])
    result.isFenced = cluster.messages.has('broker fenced')
  })
  return result
}

/**
 * Deletes a topic whose leader has been in trouble for `afterMs`, and writes to that leader with acks=1 as soon as the
 * deletion has returned. Returns whether the write was acknowledged.
 */
export async function writeAfterDeletion(seed: number, { trouble, replicas, afterMs }): Promise<boolean> {
  let isAcknowledged = false
  await withCluster(seed, 0, async (admin, { controller, odd, other, world, cluster }) => {
    const [name, timeoutMs] = ['orders', 30_000]
    const assignments = [[odd, other, controller].slice(0, replicas)]
    await createTopics(admin, [{ name, partitions: -1, replicationFactor: -1, configs: {}, assignments }], timeoutMs)
    const [healthy, leader] = [await admin.broker(other), await admin.broker(odd)]
    const { process, machine } = cluster.nodes[odd - 1]
    if (trouble === 'paused') process.pause()
    else world.network.cut(cluster.nodes[controller - 1].machine, machine)
    await delay(systemClock, afterMs)
    await healthy.request(api.deleteTopics, { topicNames: [], topics: [{ name, topicId: zeroUuid }], timeoutMs })
    const records = buildBatch([{ key: null, value: null, timestamp: systemClock.now() }])
    const input = {
      transactionalId: null,
      acks: 1,
      timeoutMs,
      topicData: [{ name, partitionData: [{ index: 0, records }] }],
    }
    const writing = leader.request(api.produce, input, { maxVersion: 12 }).catch(() => undefined)
    await delay(systemClock, 10)
    process.resume(world.events.now)
    isAcknowledged = (await writing)?.responses[0].partitionResponses[0].errorCode === 0
  })
  return isAcknowledged
}
