/**
 * The second phase of some histories. After the cluster has recovered from all other faults, one node fails and stays
 * faulty. The cluster must keep making progress.
 */
import { verifyStored } from '../../lib/client/admin/stored-log.ts'
import type { Millis } from '../../lib/common/ids.ts'
import { delay } from '../../lib/io/delay.ts'
import type { SimulatedNode } from './cluster.ts'
import { repair } from './faults/disks.ts'
import type { Scene } from './faults/scene.ts'
import { inject } from './faults/schedule.ts'
import type { JobDeps } from './jobs/job.ts'
import { offsetUpdateDelayMs } from './plan.ts'
import { describeFault, type LastingFault } from './planned-fault.ts'
import { Progress, stopAndWait, waitUntilWhole } from './progress.ts'

/** Progress is checked several times, because some faults are detected only after a few writes. */
const pausesMs: readonly Millis[] = [0, 2000, 7000]

export async function outlastFault(fault: LastingFault, scene: Scene, deps: JobDeps): Promise<void> {
  const progress = new Progress(deps)
  await waitUntilWhole(scene, deps)
  await progress.demandWrites('before a lasting fault', 'before')
  await waitUntilWhole(scene, deps)
  if (fault === 'last-replica') return readFromLastReplica(progress, scene, deps)
  const end = inject(fault, scene)
  for (const pauseMs of pausesMs) {
    await delay(deps.clock, pauseMs)
    await progress.demandWrites(
      `during the ${describeFault(fault)}`,
      pauseMs === pausesMs.at(-1) ? 'during' : undefined,
    )
  }
  end()
  const node = scene.cluster.nodes[fault.node] as SimulatedNode
  const isCorrupt = fault.kind === 'damaged-disk' || fault.kind === 'rotting-disk'
  if (isCorrupt && !(await hasRepairedItself(node, deps))) repair(node, scene)
  await waitUntilWhole(scene, deps)
  await progress.demandWrites(`after the ${describeFault(fault)}`, 'after')
}

/** Whether a node has repaired its disk. It cannot repair corruption that prevents startup or is in unread records. */
async function hasRepairedItself({ id: nodeId, running }: SimulatedNode, { newClient }: JobDeps): Promise<boolean> {
  if (running === undefined) return false
  const cluster = newClient()
  const places = [...running.quorum.image.topicsById.values()].flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ replicas }) => replicas.includes(nodeId))
      .map(({ partition }) => ({ nodeId, topic, partition })),
  )
  // A failed request does not count as corruption. If the failure persists, the later checks report it.
  const results = await Promise.allSettled(places.map((place) => verifyStored(cluster, place, 5000)))
  cluster.close()
  return results.every((result) => result.status === 'rejected' || result.value.faults.length === 0)
}

/** Checks that the last live replica rejects writes but serves all committed records, even after a restart. */
async function readFromLastReplica(progress: Progress, scene: Scene, deps: JobDeps): Promise<void> {
  const { cluster } = scene
  const brokers = cluster.nodes.filter(({ isBroker }) => isBroker)
  const last = deps.choice.pick(brokers)
  // Wait until the followers know the high watermark. A stream that has just pushed sends it after two delays.
  await delay(deps.clock, 2 * offsetUpdateDelayMs + 1000)
  for (const node of [...brokers.filter((broker) => broker !== last), last]) await stopAndWait(node, scene, deps)
  cluster.start(last)
  await progress.demandReads(`with node ${last.id} as the last replica`)
  cluster.startAll()
}
