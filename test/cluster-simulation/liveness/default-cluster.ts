/** A simulated cluster with the default timeouts. */
import { connectTcp } from '../../../lib/client/tcp.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { random } from '../cluster.ts'
import { current } from '../releases.ts'
import { Scenario } from '../scale/rack-loss.ts'

/** Runs `work` on a cluster with the topic "topic-0". By default, it has three voters and one further broker. */
export async function withCluster(seed, { configs = {}, roles = 4 }, work) {
  await current.loadCodecs()
  const scenario = new Scenario(seed, roles, configs)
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

/** Runs `work` with a client in a separate process, and returns the result. */
export function withClient(scenario, work) {
  const { world, cluster } = scenario
  const process = world.start('client', world.machine('client'), () => undefined)
  const deps = { connect: connectTcp, clock: systemClock, random }
  return scenario.run(process, () => work(chaosClient(cluster.brokers, deps, { requestTimeoutMs: 90_000 })))
}
