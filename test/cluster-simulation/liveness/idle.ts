/** Counts the wakeups of idle nodes. */
import { withCluster } from './default-cluster.ts'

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
