/**
 * Restores any subset of the nodes from backups of independent times, while the other nodes keep running or restart.
 * Changes may be lost, but histories must not mix: the replicas and the metadata of all nodes end up equal, no node is
 * stuck, and every acknowledged record that a disk still held is readable or quarantined.
 */
import { delay } from '../../../lib/tools/chaos/deps.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import { firstDifference } from '../invariants/metadata.ts'
import { createTopic, eventually, type JobDeps } from '../jobs/job.ts'
import { compareReplicas } from '../jobs/replicas.ts'
import { Progress, progressMs, stopAndWait, waitUntilWhole } from '../progress.ts'
import type { Disk } from '../world/disk.ts'
import { AcknowledgedValues } from './acknowledged-values.ts'
import { repeatEpochs } from './repeated-epochs.ts'

export async function playRestores(scene: Scene, deps: JobDeps): Promise<void> {
  const { choice } = deps
  const { nodes } = scene.cluster
  const values = new AcknowledgedValues(deps)
  await createTopic(deps.newClient(), deps.topic, {})
  await (choice.below(4) === 0 ? repeatEpochs : restoreAtRandom)(values, scene, deps)
  await waitUntilWhole(scene, deps)
  await new Progress(deps).demandWrites('after the restore', 'last')
  await compareReplicas(deps, progressMs)
  await eventually(deps, progressMs, async () => differentMetadata(nodes))
  for (const node of nodes) await stopAndWait(node, scene, deps)
  await values.requireAll(scene)
}

async function restoreAtRandom(values: AcknowledgedValues, scene: Scene, deps: JobDeps): Promise<void> {
  const { choice } = deps
  const { nodes } = scene.cluster
  const backups = new Map(nodes.map((node) => [node, [] as Disk[]]))
  for (let restores = 1 + Number(choice.below(4) === 0); restores > 0; restores--) {
    // Every node is backed up once, in a random order, and each backup may be followed by any number of changes.
    const isSimultaneous = choice.below(3) === 0
    for (const node of shuffled(nodes, deps)) {
      if (!isSimultaneous) await changeCluster(choice.below(3), values, scene, deps)
      backups.get(node)?.push(await backUp(node, isSimultaneous, scene, deps))
    }
    await changeCluster(1 + choice.below(5), values, scene, deps)
    await restore(backups, values, scene, deps)
    await waitUntilWhole(scene, deps)
  }
}

/** Writes records between leader changes, restarts and new topics. */
async function changeCluster(steps: number, values: AcknowledgedValues, scene: Scene, deps: JobDeps): Promise<void> {
  const { cluster } = scene
  for (let step = 0; step < steps; step++) {
    const node = deps.choice.pick(cluster.nodes)
    const change = deps.choice.below(5)
    if (change === 0) await values.addTopic()
    else if (change < 4 && cluster.nodes.every(({ running }) => running !== undefined)) {
      if (change === 1) cluster.kill(node)
      else await stopAndWait(node, scene, deps)
      await values.write()
      cluster.start(node)
      await waitUntilWhole(scene, deps)
    }
    await values.write()
  }
}

async function backUp(node: SimulatedNode, isLive: boolean, scene: Scene, deps: JobDeps): Promise<Disk> {
  if (isLive || deps.choice.below(2) === 0)
    return node.machine.disk.copy(deps.choice.pick(['files', 'blocks'] as const))
  await stopAndWait(node, scene, deps)
  const copy = node.machine.disk.copy('files')
  scene.cluster.start(node)
  await waitUntilWhole(scene, deps)
  return copy
}

async function restore(
  backups: ReadonlyMap<SimulatedNode, readonly Disk[]>,
  values: AcknowledgedValues,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  const { choice, clock } = deps
  const { cluster } = scene
  const order = shuffled(cluster.nodes, deps)
  const subsets = [
    order,
    order.slice(1),
    order.filter(({ isController }) => isController),
    order.slice(choice.below(order.length)),
  ]
  const restored = choice.pick(subsets)
  const down = order.filter((node) => restored.includes(node) || choice.below(2) === 0)
  for (const node of down) cluster.kill(node)
  for (const node of restored) cluster.replaceDisk(node, choice.pick(backups.get(node) ?? []).copy('blocks'))
  values.keepOnlyHeld(cluster.nodes)
  // A node that returns late meets a cluster that has already used its epochs again.
  const late = choice.below(2) === 0 ? (down.find((node) => !restored.includes(node)) ?? down[0]) : undefined
  for (const node of down.filter((one) => one !== late)) {
    cluster.start(node)
    await delay(clock, choice.pick([0, 0, 500, 8000]))
    if (choice.below(3) === 0) await values.write()
  }
  if (late === undefined) return
  for (let round = choice.below(4); round >= 0; round--) {
    await values.write()
    const node = choice.pick(cluster.nodes)
    if (node === late) continue
    cluster.kill(node)
    await delay(clock, choice.pick([100, 3000]))
    cluster.start(node)
    await delay(clock, 3000)
  }
  await values.write()
  cluster.start(late)
}

function differentMetadata(nodes: readonly SimulatedNode[]): string | undefined {
  const [first, ...others] = nodes
  for (const { id, running } of others) {
    const path = firstDifference(first?.running?.quorum.image, running?.quorum.image)
    if (path !== undefined) return `the metadata differs on nodes ${first?.id} and ${id}: image${path}`
  }
  return undefined
}

function shuffled<T>(items: readonly T[], { choice }: JobDeps): readonly T[] {
  return items
    .map((item) => ({ item, rank: choice.below(2 ** 30) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item)
}
