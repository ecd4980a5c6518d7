/** `samsa wait healthy|topic|group|reassignment` */
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import { describeGroup, type GroupDescription } from '../../../client/admin/groups.ts'
import { gapInLag, groupLag, isLagUnknown, knownLag } from '../../../client/admin/lag.ts'
import { listReassignments } from '../../../client/admin/reassignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { noControllerText } from '../../../common/health/problems.ts'
import { plural } from '../../../common/quantities.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { failureOf } from '../../common/failure.ts'
import { localProcesses } from '../../local-cluster/local-processes.ts'
import { awaitCurrentMetadata } from '../../topic-changes/current-metadata.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { quorumHealth } from '../shared/cluster-health.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { requireComplete } from '../shared/incomplete.ts'
import { viewRemoteCluster } from '../status/remote-status.ts'
import { resolveTarget } from '../target/resolve.ts'
import { matchTopics } from '../topic/selection.ts'
import type { WaitGroupFlags } from './flags.ts'
import { waitUntil } from './polling.ts'

/** Waits until the health model finds no problem. */
export function waitHealthy(flags: ClientFlags): Promise<void> {
  return waitUntil('The cluster is healthy.', flags, async (cluster, timeoutMs) => {
    // The health model would report rejected credentials only as an unknown state.
    await cluster.anyBroker()
    const { state } = await resolveTarget(flags)
    const { health } = await viewRemoteCluster(
      cluster,
      timeoutMs,
      state === undefined ? [] : await localProcesses(state),
    )
    return { reasons: health.problems.map(({ message }) => message), incomplete: health.incomplete }
  })
}

/** Waits until the topics exist, and all their replicas are in sync. */
export function waitTopic(words: readonly string[], flags: ClientFlags): Promise<void> {
  return waitUntil(`All replicas of ${enumeration(words)} are in sync.`, flags, async (cluster, timeoutMs) => {
    const health = await quorumHealth(cluster, 'new', timeoutMs)
    if (health.kind === 'noLeader') return { reasons: [noControllerText(health.reason)] }
    // A node that has just failed is still in its ISRs.
    const isLive = (id: number): boolean => health.kind !== 'active' || health.liveNodes.has(id)
    const { names, unmatched, incomplete } = await matchTopics(cluster, words, timeoutMs)
    if (unmatched.length > 0) return { reasons: unmatched.map((pattern) => `No topic matches "${pattern}".`) }
    const { topics, answeredBy } = await cluster.metadata(names)
    const reasons = topics.flatMap(({ name, error, partitions }) => {
      if (error === 'UNKNOWN_TOPIC_OR_PARTITION') return `Topic "${name}" does not exist.`
      if (error !== 'NONE') throw failureOf(new ResponseError(error, answeredBy), name)
      const behind = partitions.filter(
        ({ leader, replicas, isr }) => leader < 0 || !replicas.every((id) => isr.includes(id) && isLive(id)),
      )
      return behind.length === 0
        ? []
        : `Topic "${name}" has replicas that are not in sync in ${plural(behind.length, 'partition')}.`
    })
    return {
      reasons,
      incomplete:
        health.kind === 'active'
          ? incomplete
          : 'The quorum cannot be described, so this is the state that one broker knows.',
    }
  })
}

/** Waits until a group is stable, has caught up, or both. */
export function waitGroup(groupId: string, flags: WaitGroupFlags): Promise<void> {
  const { caughtUp = false, members } = flags
  const goal = caughtUp ? 'has caught up' : members === 0 ? 'has no members' : 'is stable'
  return waitUntil(`Group "${groupId}" ${goal}.`, flags, async (cluster, timeoutMs) => {
    try {
      const reasons =
        caughtUp && members === undefined ? [] : instability(await describeGroup(cluster, groupId, timeoutMs), members)
      return { reasons: caughtUp && reasons.length === 0 ? await backlog(cluster, groupId, timeoutMs) : reasons }
    } catch (error) {
      if (error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND')
        return { reasons: [`Group "${groupId}" does not exist.`] }
      throw groupFailure(error, groupId)
    }
  })
}

function instability({ groupId, state, members }: GroupDescription, expected: number | undefined): readonly string[] {
  const isReached = members.length === (expected ?? members.length) && (state === 'Stable' || expected === 0)
  return isReached ? [] : [`Group "${groupId}" is in the state ${state}, with ${plural(members.length, 'member')}.`]
}

/** Covers every partition of the group's topics. Without a committed offset, all its records count as unread. */
async function backlog(cluster: Cluster, groupId: string, timeoutMs: number): Promise<readonly string[]> {
  const lag = await groupLag(cluster, groupId, timeoutMs)
  requireComplete(gapInLag(lag), 'the lag is unknown')
  const { group, partitions } = lag
  const unknown = partitions.filter(isLagUnknown)
  if (unknown.length > 0) return [`The lag of group "${groupId}" is unknown in ${plural(unknown.length, 'partition')}.`]
  const total = knownLag(partitions) ?? 0
  if (total > 0) return [`Group "${groupId}" has a lag of ${plural(total, 'record')}.`]
  if (partitions.length === 0) return [`Group "${groupId}" has neither offsets nor partitions.`]
  const names = new Set([
    ...partitions.map(({ topic }) => topic),
    ...group.members.flatMap(({ subscribedTopics }) => subscribedTopics),
  ])
  const committed = new Set(partitions.filter((partition) => partition.lag !== null).map(partitionKey))
  const others = (await cluster.metadata([...names])).topics
    .flatMap(({ name: topic, partitions: all }) => all.map(({ partition }) => ({ topic, partition })))
    .filter((partition) => !committed.has(partitionKey(partition)))
  const unread = (await partitionBounds(cluster, others, timeoutMs)).filter(
    ({ start, end }) => end === null || start !== end,
  )
  return unread.length === 0
    ? []
    : [`Group "${groupId}" has committed nothing in ${plural(unread.length, 'partition')} that may have records.`]
}

/** Waits until no partition of the topics, or of any topic, is being reassigned. */
export function waitReassignment(topics: readonly string[], flags: ClientFlags): Promise<void> {
  const scope = topics.length === 0 ? '' : ` of ${enumeration(topics)}`
  return waitUntil(`No partition${scope} is being reassigned.`, flags, async (cluster, timeoutMs) => {
    await awaitCurrentMetadata(cluster, timeoutMs)
    await existingTopics(cluster, topics, timeoutMs)
    const { length } = (await listReassignments(cluster, timeoutMs)).filter(
      ({ topic }) => topics.length === 0 || topics.includes(topic),
    )
    return { reasons: length === 0 ? [] : [`${plural(length, 'partition is', 'partitions are')} being reassigned.`] }
  })
}
