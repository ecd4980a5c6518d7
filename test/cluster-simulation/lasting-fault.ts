/**
 * The second part of some histories. The cluster has recovered from all other faults, and one node breaks and stays
 * broken. The cluster must make progress meanwhile.
 */
import { verifyStored } from '../../lib/client/admin/stored-log.ts'
import type { Millis } from '../../lib/common/ids.ts'
import { delay } from '../../lib/tools/chaos/ports.ts'
import type { SimulatedNode } from './cluster.ts'
import { repair } from './faults/disks.ts'
import type { Scene } from './faults/scene.ts'
import { inject } from './faults/schedule.ts'
import type { JobPorts } from './jobs/job.ts'
import { describeFault, type LastingFault } from './planned-fault.ts'
import { Progress, stopAndWait, waitUntilWhole } from './progress.ts'

/** Some faults are noticed only after some writes, so progress is demanded several times. */
const pausesMs: readonly Millis[] = [0, 2000, 7000]

export async function outlastFault(fault: LastingFault, scene: Scene, ports: JobPorts): Promise<void> {
  const progress = new Progress(ports)
  await waitUntilWhole(scene, ports)
  await progress.demandWrites('before a lasting fault', 'before')
  await waitUntilWhole(scene, ports)
  if (fault === 'last-replica') return readFromLastReplica(progress, scene, ports)
  const end = inject(fault, scene)
  for (const pauseMs of pausesMs) {
    await delay(ports.clock, pauseMs)
    await progress.demandWrites(
      `during the ${describeFault(fault)}`,
      pauseMs === pausesMs.at(-1) ? 'during' : undefined,
    )
  }
  end()
  const node = scene.cluster.nodes[fault.node] as SimulatedNode
  const isCorrupt = fault.kind === 'damaged-disk' || fault.kind === 'rotting-disk'
  if (isCorrupt && !(await hasRepairedItself(node, ports))) repair(node, scene)
  await waitUntilWhole(scene, ports)
  await progress.demandWrites(`after the ${describeFault(fault)}`, 'after')
}

/** A node cannot repair damage that keeps it from starting, or that is in records which nobody has read. */
async function hasRepairedItself({ id: nodeId, running }: SimulatedNode, { newClient }: JobPorts): Promise<boolean> {
  if (running === undefined) return false
  const cluster = newClient()
  const places = [...running.quorum.image.topicsById.values()].flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ replicas }) => replicas.includes(nodeId))
      .map(({ partition }) => ({ nodeId, topic, partition })),
  )
  // An error is no reason for a repair: the checks that follow report it if it lasts.
  const results = await Promise.allSettled(places.map((place) => verifyStored(cluster, place, 5000)))
  cluster.close()
  return results.every((result) => result.status === 'rejected' || result.value.faults.length === 0)
}

/** A replica that is alone accepts no writes, but serves all committed records, also after its own restart. */
async function readFromLastReplica(progress: Progress, scene: Scene, ports: JobPorts): Promise<void> {
  const { cluster } = scene
  const brokers = cluster.nodes.filter(({ isBroker }) => isBroker)
  const last = ports.choice.pick(brokers)
  // Followers learn the high watermark with a delay.
  await delay(ports.clock, 3000)
  for (const node of [...brokers.filter((broker) => broker !== last), last]) await stopAndWait(node, scene, ports)
  cluster.start(last)
  await progress.demandReads(`with node ${last.id} as the last replica`)
  cluster.startAll()
}
