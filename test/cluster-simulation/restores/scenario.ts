/**
 * Restores any subset of the nodes from backups of independent times, while the other nodes keep running or restart.
 * Changes may be lost, but histories must not mix. Once the operator has followed the nodes' advice, all replicas and
 * metadata are equal, the application works, and every acknowledged record that a disk held is still on a disk.
 * The limits in docs/operate/recovery.md are counted instead of failing a history, and only after a restore without a
 * recovery.
 */
import { delay } from '../../../lib/io/delay.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import { firstDifference } from '../invariants/metadata.ts'
import { createTopic, eventually, type JobDeps } from '../jobs/job.ts'
import { compareReplicas } from '../jobs/replicas.ts'
import { Progress, progressMs, stopAndWait, waitUntilWhole } from '../progress.ts'
import type { Disk } from '../world/disk.ts'
import { AcknowledgedValues } from './acknowledged-values.ts'
import { repeatEpochs } from './repeated-epochs.ts'
import { AdvisedOperator } from './advice.ts'
import { Application, paymentsTopic } from './application.ts'
import { alterReassignments } from '../../../lib/client/admin/reassignments.ts'

/** The participants of one history. */
interface Actors {
  readonly values: AcknowledgedValues
  readonly application: Application
  readonly operator: AdvisedOperator
  /** Whether `samsa quorum recover` has run since the last restore. */
  isRecovered: boolean
}

export async function playRestores(scene: Scene, deps: JobDeps): Promise<void> {
  const { nodes } = scene.cluster
  const [values, operator] = [new AcknowledgedValues(deps), new AdvisedOperator(scene, deps)]
  const actors: Actors = { values, operator, application: new Application(deps), isRecovered: false }
  operator.onRecovery = () => {
    actors.isRecovered = true
    values.beginHistory()
  }
  operator.onSetAside = async () => {
    if (await values.setAside(nodes, operator.setAside)) scene.cluster.messages.add('limit: set aside')
  }
  for (const topic of [deps.topic, paymentsTopic]) await createTopic(deps.newClient(), topic, {})
  await actors.application.step()
  if (deps.choice.below(5) === 0) {
    await repeatEpochs(values, operator, scene, deps)
    await resume(actors, scene, deps)
  } else await restoreAtRandom(actors, scene, deps)
  await new Progress(deps).demandWrites('after the restore', 'last')
  await compareReplicas(deps, progressMs)
  await eventually(deps, progressMs, async () => differentMetadata(nodes))
  for (const node of nodes) await stopAndWait(node, scene, deps)
  await requireValues(actors, scene)
}

async function requireValues({ values, operator }: Actors, { cluster }: Scene): Promise<void> {
  const disks = [...cluster.nodes.map(({ machine }) => machine.disk), ...operator.setAside]
  if ((await values.requireAll(disks)) > 0) cluster.messages.add('limit: truncated')
}

/** Brings the cluster and the application back after a restore. */
async function resume(actors: Actors, scene: Scene, deps: JobDeps): Promise<void> {
  const { values, application, operator } = actors
  await operator.restoreService()
  await values.write()
  await eventually(deps, progressMs, async () => {
    const displaced = await values.displaced()
    return displaced.length > 0
      ? `${displaced.join(', ')} were acknowledged after the restore, but are not served`
      : undefined
  })
  let problem: string | undefined
  const fail = actors.isRecovered ? deps.fail : (why: string) => void (problem = why)
  await eventually({ ...deps, fail }, 20_000, () => application.findProblem(values.firstRecentOffset, actors))
  if (problem === undefined) return
  deps.trace(problem)
  scene.cluster.messages.add('limit: needs repair')
  await operator.recover()
  scene.cluster.startAll()
  await resume(actors, scene, deps)
}

async function restoreAtRandom(actors: Actors, scene: Scene, deps: JobDeps): Promise<void> {
  const { choice } = deps
  const { nodes } = scene.cluster
  const backups = new Map(nodes.map((node) => [node, [] as Disk[]]))
  for (let restores = 1 + Number(choice.below(4) === 0); restores > 0; restores--) {
    // Every node is backed up once, in a random order, and each backup may be followed by any number of changes.
    const isSimultaneous = choice.below(3) === 0
    for (const node of shuffled(nodes, deps)) {
      if (!isSimultaneous) await changeCluster(choice.below(3), actors, scene, deps)
      backups.get(node)?.push(await backUp(node, isSimultaneous, scene, deps))
    }
    await changeCluster(1 + choice.below(5), actors, scene, deps)
    await restore(backups, actors, scene, deps)
    await resume(actors, scene, deps)
    if (restores > 1) await requireValues(actors, scene)
  }
}

/** Writes records and runs the application between restarts, reassignments and new topics. */
async function changeCluster(
  steps: number,
  { values, application }: Actors,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  const { cluster } = scene
  for (let step = 0; step < steps; step++) {
    const node = deps.choice.pick(cluster.nodes)
    const change = deps.choice.below(7)
    if (change === 0) await values.addTopic()
    else if (change < 4 && cluster.nodes.every(({ running }) => running !== undefined)) {
      if (change === 1) cluster.kill(node)
      else await stopAndWait(node, scene, deps)
      await values.write()
      cluster.start(node)
      await waitUntilWhole(scene, deps)
    } else if (change < 6) await reassign(scene, deps)
    await values.write()
    if (deps.choice.below(2) === 0) await application.step()
  }
}

async function reassign({ cluster }: Scene, deps: JobDeps): Promise<void> {
  const client = deps.newClient()
  const topic = deps.choice.pick([deps.topic, deps.topic, paymentsTopic, '__consumer_offsets', '__transaction_state'])
  const replicas = shuffled(cluster.brokers, deps)
    .slice(0, deps.replicas)
    .map(({ id }) => id)
  await alterReassignments(client, [{ topic, partition: 0, replicas }], 3000).catch((error) =>
    deps.trace(String(error)),
  )
  client.close()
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
  actors: Actors,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  const { choice, clock } = deps
  const { values, operator } = actors
  const how = choice.pick(['declared', 'undeclared'] as const)
  const { cluster } = scene
  const order = shuffled(cluster.nodes, deps)
  const subsets = [
    order,
    order.slice(1),
    order.filter(({ isController }) => isController),
    order.slice(choice.below(order.length)),
  ]
  const restored = choice.pick(subsets)
  const down = order.filter((node) => how === 'declared' || restored.includes(node) || choice.below(2) === 0)
  for (const node of down) cluster.kill(node)
  for (const node of restored) cluster.replaceDisk(node, choice.pick(backups.get(node) ?? []).copy('blocks'))
  await values.restored(cluster.nodes, how)
  actors.isRecovered = false
  if (how === 'declared') await operator.recover()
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
