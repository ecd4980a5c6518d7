/**
 * Cuts the power of all machines of a cluster with more brokers than replicas, so that its logs lose different tails.
 * Without an operator, no group may skip a record that is written afterwards, and no transaction may stay open.
 */
import { delay } from '../../../lib/io/delay.ts'
import type { Seeded } from '../../support/seed.ts'
import type { Scene } from '../faults/scene.ts'
import { createTopic, eventually, type JobDeps } from '../jobs/job.ts'
import { compareReplicas } from '../jobs/replicas.ts'
import { type Plan, quietPlan } from '../plan.ts'
import { progressMs, waitUntilWhole } from '../progress.ts'
import { AcknowledgedValues } from './acknowledged-values.ts'
import { Application, paymentsTopic } from './application.ts'

/** As after a restore, the invariants that assume a single history do not apply. */
export function outagePlan(plan: Plan, choice: Seeded): Plan {
  const quiet = quietPlan(plan, false, choice.pick(['four nodes', 'five nodes'] as const))
  return { ...quiet, restores: true, configs: { ...quiet.configs, 'auto.create.topics.enable': 'false' } }
}

export async function playOutages(scene: Scene, deps: JobDeps): Promise<void> {
  const { cluster } = scene
  const { choice, clock } = deps
  const [values, application] = [new AcknowledgedValues(deps), new Application(deps)]
  for (const topic of [deps.topic, paymentsTopic]) await createTopic(deps.newClient(), topic, {})
  await application.step()
  let firstUnread = Infinity
  for (let outage = 0, outages = 1 + choice.below(2); outage < outages; outage++) {
    // The groups may also stay idle between two outages.
    for (let steps = Number(outage === 0) + choice.below(3); steps > 0; steps--) {
      await delay(clock, choice.below(1500))
      await values.write()
      await application.step()
      firstUnread = Infinity
    }
    // Only the logs with a replica on this machine keep their tails.
    const flushed = choice.pick(cluster.nodes)
    for (const node of cluster.nodes) cluster.losePower(node, node === flushed ? 1 : 0)
    for (const node of cluster.nodes) {
      await delay(clock, choice.pick([10, 10, 500]))
      cluster.start(node)
    }
    await waitUntilWhole(scene, deps)
    values.beginHistory()
    await eventually(deps, progressMs, async () => {
      await values.write()
      return values.firstRecentOffset === Infinity ? 'no record is acknowledged after the outage' : undefined
    })
    firstUnread = Math.min(firstUnread, values.firstRecentOffset)
    if (choice.below(2) === 0) await eventually(deps, 20_000, () => application.findOpenTransaction())
    await eventually(deps, 20_000, application.findProblem.bind(application, firstUnread, { isRecovered: true }))
  }
  await application.commitAcross(() => restartOneNode(scene, deps))
  await waitUntilWhole(scene, deps)
  if (choice.seed % 3 === 1)
    await application.keepsStateAcross(async () => {
      for (const node of cluster.nodes) cluster.losePower(node, 1)
      await delay(clock, 10)
      for (const node of cluster.nodes) cluster.start(node)
      await waitUntilWhole(scene, deps)
    })
  await compareReplicas(deps, progressMs)
}

/** Causes ordinary elections. After an earlier loss, they make the repair check every open transaction again. */
async function restartOneNode({ cluster }: Scene, { choice, clock }: JobDeps): Promise<void> {
  const node = choice.pick(cluster.nodes)
  if (choice.below(2) === 0) cluster.kill(node)
  else await new Promise((resolve) => cluster.stop(node, resolve))
  await delay(clock, 10 + choice.below(500))
  cluster.start(node)
  await delay(clock, choice.below(2500))
}
