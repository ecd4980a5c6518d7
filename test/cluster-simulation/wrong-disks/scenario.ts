/**
 * Runs one case of the matrix. Records are written before and after the copy is taken, and while the nodes start. No
 * record may be lost, and the cluster must recover completely without an operator. Only a block snapshot can fork the
 * metadata, in which case the operator replaces the directory of the node that stays out.
 */
import type { Millis } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import { createTopic, eventually, type JobDeps } from '../jobs/job.ts'
import { compareReplicas } from '../jobs/replicas.ts'
import { Progress, progressMs, stopAndWait, waitUntilWhole, whyNotWhole } from '../progress.ts'
import type { Disk } from '../world/disk.ts'
import type { WrongDiskCase } from './cases.ts'
import { repair } from '../faults/disks.ts'

/** Longer than both the broker session timeout and the controller's wait for the logs of absent replicas. */
const betweenStartsMs: Millis = 8000

export async function playWrongDisk(mistake: WrongDiskCase, scene: Scene, deps: JobDeps): Promise<void> {
  const { cluster } = scene
  const node = cluster.nodes[mistake.node - 1] as SimulatedNode
  const others = cluster.nodes.filter((other) => other !== node)
  const progress = new Progress(deps)
  await createTopic(deps.newClient(), deps.topic, {})
  await progress.demandWrites('before the copy', 'older')
  const copy = await takeCopy(mistake, node, scene, deps)
  await progress.demandWrites('after the copy', 'newer')
  await waitUntilWhole(scene, deps)
  await progress.demandWrites('before the mistake', undefined)

  // The node stops last, so that the controller considers its replicas the most complete ones.
  if (mistake.cluster === 'stopped') for (const one of [...others, node]) await stopAndWait(one, scene, deps)
  if (mistake.cluster === 'killed') for (const one of cluster.nodes) cluster.kill(one)
  const clone = mistake.disk === 'clone' && copy !== undefined ? cluster.clone(node, copy) : undefined
  if (clone === undefined) cluster.replaceDisk(node, copy)
  if (mistake.disk === 'empty') node.hasInitialVoters = false

  // Clients write as early as they can, so that a leader without the old records would overwrite them.
  const writing = progress.demandWrites('while the nodes start', undefined)
  for (const id of mistake.order) {
    cluster.start((id === node.id ? clone : undefined) ?? (cluster.nodes[id - 1] as SimulatedNode))
    await delay(deps.clock, betweenStartsMs)
  }
  await eventually(deps, progressMs, async () => {
    const out = cluster.nodes.find(({ advice }) => advice?.includes('stays out'))
    if (out !== undefined) repair(out, scene)
    return mistake.disk === 'snapshot' ? whyNotWhole(scene) : undefined
  })
  await writing
  for (const one of mistake.disk === 'snapshot' ? others : []) await waitForVote(one, deps)
  if (clone !== undefined) await retireClone(clone, node, progress, scene, deps)
  await waitUntilWhole(scene, deps)
  await progress.demandWrites('after the mistake', undefined)
  await compareReplicas(deps, progressMs)

  // The node must be a full replica and voter again.
  await waitForVote(node, deps)
  cluster.kill(deps.choice.pick(others))
  await progress.demandWrites('without one of the other nodes', 'last')
}

async function takeCopy(
  { disk }: WrongDiskCase,
  node: SimulatedNode,
  scene: Scene,
  deps: JobDeps,
): Promise<Disk | undefined> {
  if (disk === 'empty' || disk === 'empty-same-flags') return undefined
  if (disk === 'file-copy' || disk === 'snapshot')
    return node.machine.disk.copy(disk === 'snapshot' ? 'blocks' : 'files')
  await stopAndWait(node, scene, deps)
  const copy = node.machine.disk.copy('files')
  scene.cluster.start(node)
  await waitUntilWhole(scene, deps)
  return copy
}

/**
 * Checks that whichever of the clone and the original starts second is rejected. Then the clone is shut down, and the
 * original takes over.
 */
async function retireClone(
  clone: SimulatedNode,
  original: SimulatedNode,
  progress: Progress,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  const { cluster } = scene
  const [first, second] = original.running === undefined ? [clone, original] : [original, clone]
  await eventually(deps, progressMs, async () =>
    first.running === undefined ? `${first.machine.name} is not ready` : undefined,
  )
  const { process } = first
  cluster.start(second)
  await delay(deps.clock, betweenStartsMs)
  await progress.demandWrites('while a clone runs', undefined)
  if (first.process !== process || first.running === undefined)
    deps.fail(`${second.machine.name} has displaced ${first.machine.name}`)
  if (second.running !== undefined) deps.fail(`${first.machine.name} and ${second.machine.name} are both running`)
  cluster.retire(clone)
  cluster.start(original)
}

/** Waits until the node is a voter again. With a new directory id, it replaces its old entry in the voter set. */
function waitForVote(node: SimulatedNode, deps: JobDeps): Promise<void> {
  return eventually(deps, progressMs, async () => {
    const { brokers, voters } = node.running?.quorum.image ?? {}
    const directoryId = brokers?.get(node.id)?.directoryId
    const isVoter = voters?.voters.some((voter) => voter.id === node.id && voter.directoryId === directoryId)
    return isVoter === true ? undefined : `node ${node.id} is not a voter`
  })
}
