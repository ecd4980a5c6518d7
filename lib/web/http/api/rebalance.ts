/** `/api/rebalance`: plans a rebalance as `samsa cluster rebalance` does, and starts a previewed plan. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { allowedClusterOperations } from '../../../client/admin/acls.ts'
import { ResponseError } from '../../../client/errors.ts'
import { operationCodes } from '../../../common/acls.ts'
import { cordonedBrokers, describeDisks } from '../../../client/admin/log-dirs.ts'
import { requestMoves } from '../../../client/admin/reassignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { rackLossText, shortageText } from '../../../client/reassign/admission.ts'
import { withRoom } from '../../../client/reassign/disk-space.ts'
import { checkPlan } from '../../../client/reassign/plan-check.ts'
import { currentAssignments, downReplicaHosts, withSizes } from '../../../client/reassign/assignments.ts'
import type { Assignment, Move } from '../../../client/reassign/planner.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { HttpFailure } from '../failure.ts'
import { authorizedRules, body, maxItemsOf, whole } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { sandbox } from '../sandbox.ts'
import { viewTopics } from '../../../client/admin/views.ts'

/** The number of replicas and of preferred leaders on a broker. */
export interface BrokerLoad {
  readonly replicas: number
  readonly leaders: number
}

/** The response of `GET /api/rebalance`. */
export interface RebalancePlan {
  readonly moves: readonly Move[]
  readonly brokers: readonly { readonly id: number; readonly before: BrokerLoad; readonly after: BrokerLoad }[]
}

const ids = v.pipe(v.array(whole(0)), v.nonEmpty())
const seenPlan = v.object({
  moves: v.array(v.object({ topic: v.string(), partition: whole(0), before: ids, replicas: ids })),
})

/** Creates the routes. */
export function rebalanceRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/rebalance', async (context) => context.json(await plan(kafka.cluster)))
  routes.post('/rebalance', async (context) => {
    const rules = { ...authorizedRules(() => requireAlter(kafka.cluster)), maxValues: maxItemsOf(context) }
    const { moves } = await body(context, seenPlan, rules)
    const current = new Map(
      (await assignments(kafka.cluster)).map((entry) => [partitionKey(entry), entry.replicas.join()]),
    )
    if (moves.some((move) => current.get(partitionKey(move)) !== move.before.join()))
      throw new HttpFailure(
        409,
        'INVALID_REPLICA_ASSIGNMENT',
        'Replicas have moved since this plan was made. Preview it again.',
      )
    await admit(kafka.cluster, moves)
    const rejections = await requestMoves(kafka.cluster, moves, timeoutMs)
    const [first] = rejections.values()
    if (first === undefined) return context.body(null, 204)
    if (rejections.size === moves.length) throw first
    throw new HttpFailure(
      409,
      first.error,
      `Only ${moves.length - rejections.size} of ${moves.length} reassignments have started. ${first.message}`,
    )
  })
  return routes
}

/** Throws HttpFailure unless it is safe to start all moves together. */
async function admit(cluster: Cluster, moves: readonly Move[]): Promise<void> {
  const { shortages, rackLosses } = await checkPlan(cluster, moves, 'allAtOnce', timeoutMs)
  const problem =
    shortages.length > 0
      ? `${shortageText(shortages)} Run "samsa cluster rebalance", which moves a few partitions at a time.`
      : rackLosses.length > 0
        ? `This would ${rackLossText(rackLosses)}. To confirm that, run "samsa cluster rebalance --yes".`
        : undefined
  if (problem !== undefined) throw new HttpFailure(409, 'INVALID_REPLICA_ASSIGNMENT', problem)
}

async function requireAlter(cluster: Cluster): Promise<void> {
  if (((await allowedClusterOperations(cluster, timeoutMs)) & (1 << operationCodes.alter)) === 0)
    throw new ResponseError('CLUSTER_AUTHORIZATION_FAILED', '', null, { operation: 'alter' })
}

/** Returns the assignments as they will be after the reassignments in progress. Throws HttpFailure. */
async function assignments(cluster: Cluster): Promise<readonly Assignment[]> {
  const down = await downReplicaHosts(cluster, timeoutMs)
  if (down.length > 0)
    throw new HttpFailure(
      409,
      'BROKER_NOT_AVAILABLE',
      `Cannot rebalance while a node is down. Start or decommission node ${down.join(', ')} first.`,
    )
  const { visible: topics, gap } = await viewTopics(cluster, 'topics', timeoutMs)
  if (gap?.kind === 'hidden')
    throw new HttpFailure(403, 'TOPIC_AUTHORIZATION_FAILED', `Cannot rebalance: ${gap.message}`)
  return currentAssignments(cluster, topics, timeoutMs, 'removing')
}

async function plan(cluster: Cluster): Promise<RebalancePlan> {
  const partitions = await withSizes(cluster, await assignments(cluster), timeoutMs)
  const cordoned = await cluster.retry(timeoutMs, () => cordonedBrokers(cluster))
  const { brokers } = await cluster.retry(timeoutMs, () => cluster.metadata([]))
  const targets = brokers.filter(({ id }) => !cordoned.includes(id)).map(({ id, rack }) => ({ id, rack }))
  const tooWide = partitions.find(({ replicas }) => replicas.length > targets.length)
  if (tooWide !== undefined)
    throw new HttpFailure(
      409,
      'INVALID_REPLICATION_FACTOR',
      `${tooWide.topic}/${tooWide.partition} has ${tooWide.replicas.length} replicas, but only ${targets.length} nodes accept replicas.`,
    )
  const disks = await describeDisks(cluster, timeoutMs)
  const moves = await sandbox.run('plan', {
    partitions,
    goal: { brokers: withRoom(targets, disks, partitions), replicationFactor: undefined, isBalanced: true },
  })
  const moved = new Map(moves.map((move) => [partitionKey(move), move]))
  const planned = partitions.map((entry) => moved.get(partitionKey(entry)) ?? entry)
  const loads = brokers.map(({ id }) => ({ id, before: loadOf(id, partitions), after: loadOf(id, planned) }))
  return { moves, brokers: loads.sort((a, b) => a.id - b.id) }
}

function loadOf(id: number, partitions: readonly Assignment[]): BrokerLoad {
  const hosted = partitions.filter(({ replicas }) => replicas.includes(id))
  return { replicas: hosted.length, leaders: hosted.filter(({ replicas }) => replicas[0] === id).length }
}
