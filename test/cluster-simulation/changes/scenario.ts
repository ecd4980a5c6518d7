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
      await client(admin, { controller, odd: odd.id, other: other.id })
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
