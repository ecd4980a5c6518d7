/** Kills nodes, and resets the connections of live ones, with the default timeouts. */
import { Socket } from '../modules/net.ts'
import { current } from '../releases.ts'
import { Scenario } from '../scale/rack-loss.ts'

/** Runs `work` on a cluster of three voters and one further broker. */
async function withCluster(seed, configs, work) {
  await current.loadCodecs()
  const scenario = new Scenario(seed, 4, configs)
  const { cluster, world } = scenario
  try {
    cluster.startAll()
    await scenario.until('all nodes are ready', () => cluster.nodes.every(({ running }) => running !== undefined))
    await scenario.createPartitions(10)
    await scenario.pass(2000)
    return await work(scenario)
  } finally {
    world.end()
  }
}

/**
 * Returns the simulated time from a kill until the other voters have applied the fencing. A node that does not vote can
 * learn of it later, because it polls for a new controller.
 */
export const timeToFence = (seed, role, configs) =>
  withCluster(seed, configs, async ({ cluster, world: { events } }) => {
    const controller = cluster.nodes[0].running.quorum.leader
    const id = { controller, voter: (controller % 3) + 1, broker: 4 }[role]
    const others = cluster.nodes.filter((node) => node.id !== id && node.isController)
    const killedAt = events.now
    cluster.kill(cluster.nodes[id - 1])
    const isFenced = () => others.every(({ running }) => running.quorum.image.brokers.get(id).fenced)
    await events.run(() => isFenced() || events.now > killedAt + 10_000)
    return events.now - killedAt
  })

/** Resets all connections between the nodes repeatedly, and returns their number and the brokers that were fenced. */
export async function resetConnections(seed, rounds) {
  const sockets = []
  const { dial } = Socket.prototype
  Socket.prototype.dial = function (...args) {
    sockets.push(this)
    return dial.apply(this, args)
  }
  return withCluster(seed, {}, async (scenario) => {
    scenario.watchFencing(scenario.cluster.nodes[0])
    let resets = 0
    for (let round = 0; round < rounds; round++) {
      const open = sockets.splice(0).filter(({ destroyed }) => !destroyed)
      for (const socket of open) socket.resetByNetwork()
      resets += open.length
      await scenario.pass(1500)
    }
    return { resets, fenced: scenario.fencedHealthy }
  }).finally(() => (Socket.prototype.dial = dial))
}
