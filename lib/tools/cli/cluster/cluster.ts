/** `samsa cluster …` */
import { describeCluster } from '../../../client/admin/topics.ts'
import { describeFeatures, unregisterBroker } from '../../../client/admin/brokers.ts'
import { ResponseError } from '../../../client/errors.ts'
import { formatAddress } from '../../../common/address.ts'
import { requireController } from '../shared/cluster-health.ts'
import { type DryRunFlags, permission, showPreview } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure } from '../../common/failure.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say, styled, table } from '../shared/output.ts'
import { viewTopics, gapInCounts } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'
import { partitionFacts } from '../../../client/health/partition-facts.ts'
import { countProblems } from '../../../common/partition-problems.ts'
import { unlessAlreadyDone } from '../../common/change.ts'
import { partitionsOn } from './hosted-partitions.ts'

/** Shows brokers, controllers, and partitions with problems. Fails if the metadata may be stale. */
export async function clusterDescribe(flags: ClientFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const health = await requireController(cluster, timeoutMs)
    const { quorum, liveNodes } = health.kind === 'active' ? health : {}
    const described = await describeCluster(cluster, timeoutMs)
    const topics = await viewTopics(cluster, 'topics', timeoutMs)
    const gap = gapInCounts(topics.hidden)
    noteGap(gap)
    const features = await describeFeatures(cluster, timeoutMs)
    const partitions = await partitionFacts(cluster, topics, 'outOfSync', timeoutMs)
    const brokers = described.brokers.map(({ id, host, port, rack, fenced }) => ({
      id,
      host,
      port,
      rack,
      fenced,
      leaders: partitions.filter(({ leader }) => leader === id).length,
      replicas: partitions.filter(({ replicas }) => replicas.includes(id)).length,
      outOfSyncReplicas: partitions.filter(({ replicas, isr }) => replicas.includes(id) && !isr.includes(id)).length,
    }))
    const { clusterId } = described
    const controllerId = quorum?.leaderId ?? described.controllerId
    const controllers =
      quorum?.voters.map(({ id, address, directoryId }) => ({
        id,
        address,
        directoryId,
        active: id === quorum.leaderId,
        live: liveNodes?.has(id) === true,
      })) ?? null
    const topicCount = topics.visible.length + topics.hidden.topics
    const summary = { clusterId, controllerId, topics: topicCount, ...countProblems(partitions) }
    if (flags.json === true) return printJson({ ...summary, brokers, controllers, features, incomplete: gap?.message })
    const voters =
      controllers === null
        ? `controller ${controllerId}`
        : `${plural(controllers.length, 'controller')}, of which node ${controllerId} is active`
    print(`Cluster ${clusterId ?? '(no id)'}: ${plural(brokers.length, 'broker')}, ${voters}`)
    print(
      `${plural(summary.topics, 'topic')}, ${plural(summary.partitions, 'partition')}, ${summary.underReplicated} under-replicated, ${summary.underMinIsr} under min.insync.replicas, ${summary.offline} without a leader`,
    )
    print(
      table(
        ['BROKER', 'ADDRESS', 'RACK', 'LEADERS', 'REPLICAS', 'STATE'],
        brokers.map((broker) => [
          broker.id,
          formatAddress(broker),
          broker.rack ?? '-',
          broker.leaders,
          broker.replicas,
          brokerState(broker),
        ]),
      ),
    )
    if (controllers !== null)
      print(
        table(
          ['CONTROLLER', 'PEERS', 'STATE'],
          controllers.map(({ id, address, active, live }) => [
            id,
            address ?? '-',
            active ? styled('active', 'green') : live ? 'standby' : styled('unresponsive', 'yellow'),
          ]),
        ),
      )
    if (features.length > 0) print(`Features: ${features.map(({ name, level }) => `${name} ${level}`).join(', ')}`)
  })
}

function brokerState({ fenced, outOfSyncReplicas }: { fenced: boolean; outOfSyncReplicas: number }): string {
  if (fenced) return styled('fenced', 'yellow')
  return outOfSyncReplicas > 0 ? styled('catching up', 'yellow') : 'alive'
}

/** Unregisters a broker that has been removed permanently. */
export async function clusterUnregister(id: number, flags: DryRunFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const health = await cluster.retry(
      timeoutMs,
      () => requireController(cluster, timeoutMs),
      (error) => error instanceof Failure,
    )
    // A live broker would keep running, excluded from the cluster, until its next restart.
    const { brokers, answeredBy } = await describeCluster(cluster, timeoutMs)
    const registered = brokers.find((broker) => broker.id === id)
    const alive = registered?.fenced === false ? registered : undefined
    if (alive !== undefined) {
      throw new Failure(exit.conflict, `broker ${id} (${formatAddress(alive)}) is alive.`, {
        advice: 'Stop it first. Unregister only brokers that have been removed permanently.',
      })
    }
    const offline = (await partitionsOn(cluster, [id], timeoutMs)).filter(({ leader }) => leader < 0).length
    if (offline > 0)
      say(
        `samsa: warning: broker ${id} may have the only copy of ${plural(offline, 'offline partition')}, so keep its disk.`,
      )
    if (flags.dryRun === true) {
      if (registered === undefined)
        throw new ResponseError('BROKER_ID_NOT_REGISTERED', answeredBy, `Broker ${id} is not registered.`)
      const would = [`unregister broker ${id}.`]
      return showPreview({ json: { unregistered: id }, would, notChecked: [permission] }, flags)
    }
    const removal = unregisterBroker(cluster, id, timeoutMs)
    await (registered === undefined ? removal : unlessAlreadyDone('BROKER_ID_NOT_REGISTERED', removal))
    if (flags.json === true) printJson({ unregistered: id })
    else print(`Unregistered broker ${id}.`)
    if (health.kind === 'active' && health.quorum.voters.some((voter) => voter.id === id))
      say(`Node ${id} is still a voter. If it will not return, run "samsa quorum remove-voter ${id}".`)
  })
}
