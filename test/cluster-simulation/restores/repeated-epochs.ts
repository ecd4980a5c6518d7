/**
 * Rolls back all nodes but one, and makes the restored cluster reuse the epochs that this node has, with other records.
 * Random restores rarely get there, because the two histories must have records in epochs with the same number.
 */
import { electLeaders } from '../../../lib/client/admin/brokers.ts'
import { transferLeadership } from '../../../lib/client/admin/quorum.ts'
import { alterReassignments, type TargetReplicas } from '../../../lib/client/admin/reassignments.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import { eventually, type JobDeps } from '../jobs/job.ts'
import { progressMs, waitUntilWhole } from '../progress.ts'
import type { AcknowledgedValues } from './acknowledged-values.ts'
import type { AdvisedOperator } from './advice.ts'

export async function repeatEpochs(
  values: AcknowledgedValues,
  operator: AdvisedOperator,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  const { cluster } = scene
  const { choice } = deps
  const client = deps.newClient()
  await values.write()
  await waitUntilWhole(scene, deps)
  const replicas = (await client.topic(deps.topic)).partitions[0]?.replicas ?? []
  const late = cluster.nodes[choice.pick(replicas) - 1] as SimulatedNode
  const others = cluster.nodes.filter((node) => node !== late)
  const backups = others.map(({ machine }) => machine.disk.copy('blocks'))
  const successor = cluster.nodes.find(({ id, isController, running }) => isController && id !== running?.quorum.leader)
  await transferLeadership(client, successor?.id ?? 0, 3000)
  client.close()
  await rotateLeader(3 + choice.below(4), replicas, late, values, deps)

  cluster.kill(late)
  others.forEach((node, i) => cluster.replaceDisk(node, backups[i]?.copy('blocks')))
  await values.restored(cluster.nodes, 'undeclared')
  for (const node of others) cluster.start(node)
  await eventually(deps, progressMs, async () => {
    const isr = others[0]?.running?.quorum.image.topicsByName.get(deps.topic)?.partitions[0]?.isr ?? []
    return isr.length === replicas.length - 1 && !isr.includes(late.id)
      ? undefined
      : 'the restored nodes are not in sync'
  })
  await rotateLeader(2 + choice.below(8), replicas, late, values, deps)
  if (choice.below(2) === 0) {
    // Metadata from before the fork admits the disks of both histories, so only the ids of leader epochs separate them.
    const voter = choice.pick(others.filter(({ isController }) => isController))
    for (const node of others) cluster.kill(node)
    cluster.replaceDisk(voter, backups[others.indexOf(voter)])
    await values.restored(cluster.nodes, 'declared')
    await operator.recover(voter)
  }
  cluster.startAll()
}

/** Alternates the leadership between the replicas other than `late`, and writes records in each leader epoch. */
async function rotateLeader(
  times: number,
  replicas: readonly number[],
  late: SimulatedNode,
  values: AcknowledgedValues,
  { newClient, topic, trace }: JobDeps,
): Promise<void> {
  const order = replicas.filter((id) => id !== late.id)
  for (let round = 0; round < times; round++) {
    const client = newClient()
    const target = { topic, partition: 0, replicas: [...order.reverse(), late.id] }
    await alterReassignments(client, [target], 3000)
      .then(() => electLeaders(client, 'preferred', null, 3000))
      .catch((error: unknown) => trace(`the leader was not changed: ${String(error)}`))
    client.close()
    await values.write()
  }
}
