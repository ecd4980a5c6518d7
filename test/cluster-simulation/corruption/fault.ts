/** Adds the scrubber, and the corruption of several replicas, to the ordinary seeds. */
import { seeded } from '../../support/seed.ts'
import type { Injector } from '../faults/scene.ts'
import type { LiveReplica } from '../invariants/internals.ts'
import { mainTopic, type Plan } from '../plan.ts'
import { lossyKinds } from '../planned-fault.ts'
import { damageBatch } from './stored-batches.ts'

/** The extension has its own random source, so it does not change the rest of the plan. */
export function withCorruption(plan: Plan, seed: number): Plan {
  const choice = seeded(seed + 2 ** 29)
  if (choice.below(3) > 0) return plan
  const kinds = plan.faults.map(({ kind }) => kind)
  // With a corrupt copy, a lost disk and a removed replica, no copy might be left.
  const removesReplica = kinds.includes('returning-replica') || kinds.includes('reassignment')
  const isSurvivable = plan.shape !== 'one node' && !(removesReplica && kinds.some((kind) => lossyKinds.has(kind)))
  const faults = (isSurvivable ? [10_000, 35_000] : []).map((fromMs) => ({
    ...{ kind: 'corrupt-replicas', node: 0, size: 0, holdMs: 10, afterWriteMs: undefined },
    atMs: fromMs + choice.below(20_000),
  }))
  return {
    ...plan,
    faults: [...plan.faults, ...faults],
    configs: { ...plan.configs, 'samsa.scrub.interval.ms': '9000' },
  }
}

/** Flips a bit in each replica of the main topic. Every offset belongs to one node, so no batch is damaged twice. */
export const corruptReplicas: Injector = (_, __, { internals, world, cluster, replicas: factor, trace }) => {
  const replicas = internals
    .replicasByNode()
    .flat()
    .filter(({ partition }) => partition.name === `${mainTopic}-0`)
  const end = replicas.length < factor ? 0 : Math.min(...replicas.map(({ partition }) => partition.highWatermark))
  const corrupt = ({ node, log: { state }, store }: LiveReplica): void => {
    if (state.dropped || store.state !== 'open') return
    const page = state.index.pageAt(world.random.below(end), state.source)
    const own = page.bases.filter((base, i) => base % cluster.nodes.length === node.id - 1 && page.ends[i] < end)
    if (own.length === 0) return
    const offset = world.random.pick(own)
    const batch = store.batches.readSync(state.locationOf(page, page.find(offset)))
    if (batch === undefined) return
    trace(`node ${node.id}`, `a bit of offset ${offset} is flipped`)
    damageBatch(node.machine.disk, batch, 'bit', world.random)
  }
  // The records must be flushed by then, because corruption in an unflushed tail looks like a torn write.
  for (const replica of end > 0 ? replicas : [])
    world.events.after(2500, () => replica.node.running && corrupt(replica), replica.node.process)
  return () => undefined
}
