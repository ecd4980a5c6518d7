/** Disturbances that a healthy cluster across zones sees. The cluster must not react to them, or fail a request. */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { alterConfigs } from '../../../lib/client/admin/configs.ts'
import { alterReassignments } from '../../../lib/client/admin/reassignments.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import type { Millis } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import type { SimulatedNode } from '../cluster.ts'
import { othersOf, type Scene } from '../faults/scene.ts'
import type { JobDeps } from '../jobs/job.ts'
import { type PartialCase, replicasOf } from './cases.ts'
import { retransmissionMs } from './faults.ts'
import type { Observer } from './observer.ts'
import type { Workload } from './workload.ts'

const pauseIntervalMs: Millis = 5000

export async function makeNoise(
  partial: PartialCase,
  observer: Observer,
  workload: Workload,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  const { cluster, world } = scene
  const { choice, clock } = deps
  const epochOf = () => Math.max(...cluster.nodes.map(({ running }) => running?.quorum.epoch ?? 0))
  const epoch = epochOf()
  const moved = choice.below(2) === 0 ? await reassign(partial, deps) : undefined
  let longestMs = 0
  workload.takeFailures()
  for (const round of [0, 1]) {
    const isWholeMachine = choice.below(3) === 0
    const pauseMs = isWholeMachine ? choice.pick([300, 1500, 4000, 60_000]) : choice.pick([200, 450, 1000])
    const nodes = isWholeMachine ? cluster.nodes : [choice.pick(cluster.nodes)]
    longestMs = Math.max(longestMs, pauseMs)
    deps.trace(`pausing node ${nodes.map(({ id }) => id).join()} for ${pauseMs} ms`)
    for (const { process } of nodes) process?.pause()
    // The clients run on the same machine, so no time passes for them.
    if (isWholeMachine) for (const { process } of nodes) skip(process, pauseMs)
    else await delay(clock, pauseMs)
    for (const { process } of nodes) process?.resume(world.events.now)
    await Promise.all([delay(clock, pauseIntervalMs), busyClients(round, partial, deps)])
  }
  const what = JSON.stringify(partial)
  const changes = observer.changes.filter(({ partition, kind }) => partition !== moved || kind === 'removed')
  if (changes.length > 0)
    deps.fail(`without a fault, the cluster made these changes: ${JSON.stringify(changes)} (${what})`)
  // All clients retry these errors, which a transaction gets while the markers of the previous one wait for a node.
  const failures = workload
    .takeFailures()
    .filter((failure) => !/^transaction .*(CONCURRENT_TRANSACTIONS|NOT_ENOUGH_REPLICAS)/.test(failure))
  if (failures.length > 0) deps.fail(`without a fault, requests failed: ${failures.join('; ')} (${what})`)
  const verdict = [...cluster.messages].find((message) => message.endsWith('is slow'))
  if (verdict !== undefined) deps.fail(`without a fault, a node logged "${verdict}" (${what})`)
  if (longestMs <= 500 && epochOf() !== epoch) deps.fail(`a pause of ${longestMs} ms caused an election (${what})`)
}

function skip(process: SimulatedNode['process'], pauseMs: Millis): void {
  if (process !== undefined) process.clockBaseMs += pauseMs
}

/** Adds a round trip of 80 ms, with 40 ms of jitter and 1% loss. */
export function addDistance(scene: Scene): void {
  const { network, random } = scene.world
  for (const node of scene.cluster.nodes)
    for (const { machine } of othersOf(node, scene))
      network.degrade(
        node.machine,
        machine,
        () => 40 + random.below(20) + Math.min(280, retransmissionMs(0.01, 80, scene)),
      )
}

/** Moves a replica of the first partition under a throttle, if there is a spare node. Returns that partition. */
async function reassign(partial: PartialCase, { newClient, topic }: JobDeps): Promise<number | undefined> {
  if (partial.replicas === partial.nodes) return undefined
  const client = newClient()
  const throttled = [{ name: 'follower.replication.throttled.replicas', value: '*' }]
  await alterConfigs(client, { type: 'topic', name: topic }, throttled, 10_000)
  const rate = [{ name: 'follower.replication.throttled.rate', value: '700' }]
  await alterConfigs(client, { type: 'broker', name: String(partial.nodes) }, rate, 10_000)
  const replicas = [...replicasOf(1, partial).slice(0, -1), partial.nodes]
  throwError(await alterReassignments(client, [{ topic, partition: 0, replicas }], 10_000))
  return 0
}

/** Creates a topic while many clients ask for metadata. */
async function busyClients(round: number, { replicas }: PartialCase, { newClient }: JobDeps): Promise<void> {
  const clients = Array.from({ length: 10 }, () => newClient())
  const topic = { name: `new-${round}`, partitions: 3, replicationFactor: replicas, configs: {} }
  await Promise.all([
    createTopics(newClient(), [topic], 10_000).then(throwError),
    ...clients.map((client) => client.metadata(null)),
  ])
  for (const client of clients) client.close()
}
