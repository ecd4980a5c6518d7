/** Kills nodes, and resets the connections of live ones, with the default timeouts. */
import { Socket } from '../modules/net.ts'
import { withCluster } from './default-cluster.ts'

/**
 * Returns the simulated time from a kill until the other voters have applied the fencing. A node that does not vote can
 * learn of it later, because it polls for a new controller.
 */
export const timeToFence = (seed, role, configs) =>
  withCluster(seed, { configs }, async ({ cluster, world: { events } }) => {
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

/** Restarts a proxy between all nodes, and returns the brokers that were fenced. */
export const restartProxy = (seed, rounds, downMs) =>
  withCluster(seed, {}, async (scenario) => {
    const { cluster, world } = scenario
    scenario.watchFencing(cluster.nodes[0])
    for (let round = 0; round < rounds; round++) {
      const start = world.network.stopProxy(cluster.nodes.map(({ machine }) => machine))
      world.events.after(downMs, start, cluster.nodes[0].machine.kernel)
      await scenario.pass(1500)
    }
    return scenario.fencedHealthy
  })

const dedicated = ['broker', 'broker', 'broker', 'controller', 'controller', 'controller']

/** Restarts nodes, and hands over between dedicated controllers. Returns the reasons of the fencings. */
export const handOverAfterRestarts = (seed, restarted) =>
  withCluster(seed, { roles: dedicated }, async (scenario) => {
    const { cluster, world } = scenario
    const [brokers, controllers] = [cluster.nodes.slice(0, 3), cluster.nodes.slice(3)]
    const active = () => controllers.find(({ running }) => running?.quorum.raftStatus().role === 'leader')
    const visitAll = async () => {
      for (const { id } of controllers.filter((node) => node !== active())) {
        const { running, process } = active()
        await scenario.run(process, () => running.quorum.request({ kind: 'transferLeadership', id }))
        await scenario.pass(3000)
      }
    }
    // Afterwards, the brokers are connected to the standby controllers too.
    await visitAll()
    const standbys = restarted === 'all' ? controllers.filter((node) => node !== active()) : []
    for (const node of [...standbys, ...brokers]) {
      cluster.stop(node, () => world.events.after(1000, () => cluster.start(node), node.machine.kernel))
      await scenario.until('the node is back', () => node.running !== undefined)
      await scenario.pass(3000)
    }
    await visitAll()
    return scenario.run(active().process, async () => {
      const reasons = []
      for await (const { records } of active().running.quorum.history(0))
        reasons.push(...records.flatMap(({ type, fenced, reason }) => (type === 'fenceBroker' && fenced ? reason : [])))
      return reasons
    })
  })
