/** Counts the wakeups of idle nodes, and pauses them. */
import { reportOf } from '../../../lib/client/admin/health.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { delay } from '../../../lib/io/delay.ts'
import { withClient, withCluster } from './default-cluster.ts'

/** Events that follow each other this closely share a wakeup. */
const sharedMs = 5

/** Returns the wakeups per second of the node that wakes up most often, in a cluster with ten idle partitions. */
export function idleWakeups(seed) {
  return withCluster(seed, { roles: 3 }, async (scenario) => {
    const { cluster, world } = scenario
    await scenario.pass(10_000)
    const nodes = cluster.nodes.map(({ process }) => {
      const node = { wakeups: 0, ranAt: -Infinity }
      process.onEvent = () => {
        if (world.events.now - node.ranAt > sharedMs) node.wakeups++
        node.ranAt = world.events.now
      }
      return node
    })
    const { durationMs } = await scenario.pass(20_000)
    return (1000 * Math.max(...nodes.map(({ wakeups }) => wakeups))) / durationMs
  })
}

/** Pauses a node just after it has served a request, and returns the length of the pause that the node reports. */
export function reportedPause(seed, pauseMs) {
  return withCluster(seed, { roles: 3 }, async (scenario) => {
    const { process } = scenario.cluster.nodes[0]
    const report = () => withClient(scenario, async (client) => reportOf(await connectionOf(client), 1000))
    await scenario.pass(10_000)
    await withClient(scenario, async (client) => {
      await reportOf(await connectionOf(client), 1000)
      process.pause()
      await delay(systemClock, pauseMs)
      process.resume(scenario.world.events.now)
    })
    return (await report()).own.eventLoop.waitMs
  })
}

const connectionOf = (client) => client.metadata([]).then(() => client.broker(1))

/** Pauses all idle nodes at many phases of a second, and returns the number of elections and fencings. */
export function pauseAll(seed, { configs, pauseMs, controllerLateMs }) {
  return withCluster(seed, { roles: 3, configs }, async (scenario) => {
    const { cluster, world } = scenario
    const { quorum } = cluster.nodes[0].running
    const { epoch } = quorum.image
    scenario.watchFencing(cluster.nodes[0])
    const operator = world.start('operator', world.machine('operator'), () => undefined)
    await scenario.run(operator, async () => {
      for (let round = 0; round < 12; round++) {
        await delay(systemClock, 6000 + 83 * round)
        const controller = cluster.nodes[quorum.leader - 1]
        for (const { process } of cluster.nodes) process.pause()
        await delay(systemClock, pauseMs)
        for (const node of cluster.nodes) if (node !== controller) node.process.resume(world.events.now)
        await delay(systemClock, controllerLateMs)
        controller.process.resume(world.events.now)
      }
    })
    await scenario.pass(2000)
    return { elections: quorum.image.epoch - epoch, fenced: scenario.fencedHealthy }
  })
}
