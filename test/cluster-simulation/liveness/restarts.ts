/** Restarts brokers in a cluster whose metadata does not change meanwhile. */
import { withCluster } from './default-cluster.ts'

const configs = { 'metadata.log.max.record.bytes.between.snapshots': '1' }

/** Restarts a broker whose snapshot includes the whole metadata log. Resolves with true once it is ready. */
export const restartFromSnapshot = (seed) =>
  withCluster(seed, { roles: ['broker', 'broker', 'broker', 'controller'], configs }, async (scenario) => {
    const [node] = scenario.cluster.nodes
    let isStopped = false
    scenario.cluster.stop(node, () => (isStopped = true))
    await scenario.until('the broker has stopped', () => isStopped)
    scenario.cluster.start(node)
    await scenario.pass(4000)
    return node.running !== undefined
  })
