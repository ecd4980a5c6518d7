/**
 * `samsa cluster decommission`. The command stores no state: each step reads from the cluster what is left to
 * do, so that running the command again resumes it.
 */
import { unregisterBroker } from '../../../client/admin/brokers.ts'
import { alterConfigs } from '../../../client/admin/configs.ts'
import { describeQuorum, removeRaftVoter } from '../../../client/admin/quorum.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import type { Move } from '../../../client/reassign/planner.ts'
import { decommissionMoves } from '../../reassign/requested-plan.ts'
import { storeVote } from '../quorum/quorum.ts'
import type { ReassignmentView } from '../../../client/admin/reassignment-progress.ts'
import { admitPlan } from '../reassign/admit-plan.ts'
import { describeLiveQuorum } from '../shared/cluster-health.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { print, printJson, say } from '../shared/output.ts'
import { waitLimitMs } from '../shared/parsers.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { moveData, movesText } from './data-movement.ts'
import type { DecommissionFlags } from './flags.ts'
import { partitionsOn } from './hosted-partitions.ts'
import { noteGap, requireVisibleReplicas } from '../shared/incomplete.ts'
import { unlessAlreadyDone } from '../../common/change.ts'

const pollMs = 500

/** Cordons and drains the nodes, removes their votes, and unregisters the brokers among them that have stopped. */
export async function clusterDecommission(nodes: readonly number[], flags: DecommissionFlags): Promise<void> {
  const ids = [...new Set(nodes)]
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { voters, brokers } = await checkedRoles(cluster, ids, timeoutMs)
    const gap = await requireVisibleReplicas(cluster, ids, timeoutMs)
    noteGap(gap)
    const moves = await drainingMoves(cluster, ids, timeoutMs)
    const isAccepted = await admitPlan(cluster, moves, 'inBatches', flags, timeoutMs)
    const drainFlags = isAccepted ? { ...flags, yes: true as const } : flags
    if (flags.dryRun === true) return preview(moves, voters, brokers, flags)
    const report = flags.json === true ? say : print
    for (const id of await runningAfterWait(cluster, brokers, 0, timeoutMs)) await cordon(cluster, id, timeoutMs)
    await drain(cluster, ids, drainFlags, timeoutMs)
    if (brokers.length > 0) report(`No ${gap === undefined ? '' : 'visible '}replica is left on ${nodeNames(brokers)}.`)
    for (const id of voters) {
      const voter = (await describeQuorum(cluster, timeoutMs)).voters.find((candidate) => candidate.id === id)
      if (voter !== undefined)
        await unlessAlreadyDone('VOTER_NOT_FOUND', removeRaftVoter(cluster, id, voter.directoryId, timeoutMs))
      await storeVote(flags, id, false)
      report(`Node ${id} is no longer a voter.`)
    }
    const running = await runningAfterWait(cluster, brokers, waitLimitMs(flags.wait), timeoutMs)
    const unregistered = brokers.filter((id) => !running.includes(id))
    // A broker that could not be cordoned may have received replicas in the meantime.
    await drain(cluster, ids, drainFlags, timeoutMs)
    for (const id of unregistered) {
      await unlessAlreadyDone('BROKER_ID_NOT_REGISTERED', unregisterBroker(cluster, id, timeoutMs))
      report(`Unregistered broker ${id}.`)
    }
    if (flags.json === true) printJson({ removedVoters: voters, unregistered, running, incomplete: gap?.message })
    if (running.length === 0) return
    const nextStep = `Stop ${nodeNames(running)}, and run this command again to unregister ${running.length === 1 ? 'it' : 'them'}.`
    if (flags.wait === undefined) return report(nextStep)
    throw new Failure(exit.unreachable, `${nodeNames(running)} did not stop in time.`, { advice: nextStep })
  })
}

/**
 * Returns the voters and the registered brokers among the nodes. Voters that are down come first, because removing
 * them first keeps the majority. Throws Failure if the remaining voters could not form a quorum.
 */
async function checkedRoles(
  cluster: Cluster,
  ids: readonly number[],
  timeoutMs: number,
): Promise<{ readonly voters: readonly number[]; readonly brokers: readonly number[] }> {
  const { quorum, liveNodes } = await describeLiveQuorum(cluster, 'recent', timeoutMs)
  const brokers = (await describeCluster(cluster, timeoutMs)).brokers.map(({ id }) => id)
  const voters = quorum.voters.map(({ id }) => id)
  const hosts = (await partitionsOn(cluster, ids, timeoutMs)).flatMap(({ replicas }) => replicas)
  const known = new Set([...brokers, ...voters, ...hosts])
  const unknown = ids.filter((id) => !known.has(id))
  const absent = `${nodeNames(unknown)} ${unknown.length === 1 ? 'is' : 'are'} not part of the cluster`
  if (unknown.length === ids.length)
    throw new Failure(exit.notFound, `${absent}. Nodes: ${[...known].sort((a, b) => a - b).join(', ')}.`)
  if (unknown.length > 0) say(`Skipping nodes that are already removed: ${absent}.`)
  const staying = voters.filter((id) => !ids.includes(id))
  const leaving = voters.filter((id) => ids.includes(id))
  if (staying.length === 0)
    throw new Failure(exit.conflict, `cannot decommission ${nodeNames(leaving)}: the quorum would have no voter.`, {
      advice: 'Add another voter first: "samsa quorum add-voter NODE".',
    })
  const down = staying.filter((id) => !liveNodes.has(id))
  if (leaving.length > 0 && 2 * down.length >= staying.length)
    throw new Failure(
      exit.conflict,
      `cannot decommission ${nodeNames(leaving)}: the remaining voters have no majority without ${nodeNames(down)}.`,
      { advice: 'Start the voters that are down first. "samsa quorum describe" shows them.' },
    )
  // The leader is removed last, so that the quorum needs only one election.
  const order = (id: number): number => (id === quorum.leaderId ? 2 : Number(liveNodes.has(id)))
  return { voters: leaving.sort((a, b) => order(a) - order(b)), brokers: brokers.filter((id) => ids.includes(id)) }
}

/** Keeps new replicas off a running broker. Unregistering the broker removes this setting. */
async function cordon(cluster: Cluster, id: number, timeoutMs: number): Promise<void> {
  try {
    await alterConfigs(
      cluster,
      { type: 'broker', name: String(id) },
      [{ name: 'cordoned.log.dirs', value: '*' }],
      timeoutMs,
    )
  } catch (error) {
    const isUnsupported = error instanceof ResponseError && error.error === 'INVALID_CONFIG'
    if (!isUnsupported) throw error
    say(`This cluster cannot cordon broker ${id}, so new topics may get replicas on it until it is unregistered.`)
  }
}

/** Returns the moves that are not in progress yet. A partition without a leader has no replica to copy from. */
async function drainingMoves(cluster: Cluster, ids: readonly number[], timeoutMs: number): Promise<readonly Move[]> {
  const partitions = await partitionsOn(cluster, ids, timeoutMs)
  const online = new Set(partitions.flatMap((partition) => (partition.leader < 0 ? [] : partitionKey(partition))))
  if (online.size === 0) return []
  return (await decommissionMoves(cluster, ids, timeoutMs)).filter((move) => online.has(partitionKey(move)))
}

/** Moves all replicas off the nodes. Throws Failure for offline partitions, after all others have been moved. */
async function drain(
  cluster: Cluster,
  ids: readonly number[],
  flags: DecommissionFlags,
  timeoutMs: number,
): Promise<void> {
  const isAwaited = ({ leader, replicas }: ReassignmentView): boolean =>
    leader !== null && replicas.some((id) => ids.includes(id))
  for (;;) {
    await requireVisibleReplicas(cluster, ids, timeoutMs)
    const left = await partitionsOn(cluster, ids, timeoutMs)
    if (left[0] === undefined) return
    if (left.every(({ leader }) => leader < 0)) {
      const name = `${left[0].topic}/${left[0].partition}`
      const others = left.length === 1 ? '' : ` and ${plural(left.length - 1, 'other partition')}`
      throw new Failure(exit.conflict, `cannot move ${name}${others}: there is no leader to copy the records from.`, {
        advice: `All other replicas have been moved. "samsa explain ${name}" shows which node must come back.\nIf it cannot, delete the topic. Then run this command again.`,
      })
    }
    const moves = await drainingMoves(cluster, ids, timeoutMs)
    await admitPlan(cluster, moves, 'inBatches', flags, timeoutMs)
    const { throttle, concurrentMoves } = flags
    await moveData(cluster, { moves, throttle, concurrentMoves, isAwaited }, timeoutMs)
    await cluster.delay(pollMs)
  }
}

/** Waits up to `waitMs` for the brokers to stop, and returns those that are still running. */
async function runningAfterWait(
  cluster: Cluster,
  ids: readonly number[],
  waitMs: number,
  timeoutMs: number,
): Promise<readonly number[]> {
  const deadline = performance.now() + waitMs
  for (let isFirst = true; ; isFirst = false) {
    const { brokers } = await describeCluster(cluster, timeoutMs)
    const running = brokers.flatMap(({ id, fenced }) => (!fenced && ids.includes(id) ? id : []))
    if (running.length === 0 || performance.now() >= deadline) return running
    if (isFirst) say(`You can now stop ${nodeNames(running)}. Waiting for the shutdown.`)
    await cluster.delay(pollMs)
  }
}

function preview(
  moves: readonly Move[],
  voters: readonly number[],
  brokers: readonly number[],
  flags: DecommissionFlags,
): void {
  const would = [
    ...(moves.length === 0 ? [] : [`reassign ${movesText(moves)}.`]),
    ...voters.map((id) => `remove node ${id} from the voters.`),
    ...brokers.map((id) => `unregister broker ${id} once it has stopped.`),
  ]
  showPreview(
    { json: { removedVoters: voters, unregistered: brokers, running: [] }, would, notChecked: [permission] },
    flags,
  )
}
