/**
 * Checks that replication never depends on a timeout or on further traffic: work that is ready is scheduled, and an
 * idle cluster has nothing reserved. The clients would notice a violation only once a whole budget had leaked.
 */
import type { NodeId } from '../../../lib/common/ids.ts'
import type { FollowerSession } from '../../../lib/node/broker/replication/follower-session.ts'
import type { SendStateKind } from '../../../lib/node/replication/session-partitions.ts'
import type { Fail, Internals, Invariants } from './internals.ts'

export function replicationProgress(internals: Internals, fail: Fail): Invariants {
  return {
    sweep() {
      for (const { id, activity } of internals.replicationByNode()) {
        const counted = [...activity.fetchers.values()].reduce((sum, fetcher) => sum + fetcher.unstoredBytes, 0)
        if (counted > 0 && !activity.isSendScheduled && holdsEverything(internals, id))
          fail(`node ${id} holds all its records, but counts ${counted} fetched bytes as unstored`)
        for (const [follower, session] of activity.sessions) {
          const name = `the session of node ${id} with follower ${follower}`
          if (session.hasWork && !activity.responding.has(session)) fail(`${name} has work that is not scheduled`)
          const problem = budgetProblem(session) ?? missedWakeUp(internals, id, follower, session)
          if (problem !== undefined) fail(`${name} ${problem}`)
        }
      }
    },
  }
}

function holdsEverything(internals: Internals, id: NodeId): boolean {
  const replicas = internals.replicasByNode().find(([first]) => first?.node.id === id) ?? []
  return replicas.every(({ partition, log }) => partition.replica?.state.lastHeldEndOffset === log.logEndOffset)
}

function budgetProblem({ core: { partitions } }: FollowerSession): string | undefined {
  const states = [...partitions.all()].map(({ state }) => state)
  const owned = states.reduce((sum, state) => sum + ('reservedBytes' in state ? state.reservedBytes : 0), 0)
  if (owned !== partitions.reservedBytes)
    return `has reserved ${partitions.reservedBytes} bytes for reads, but its partitions own ${owned}`
  return owned === 0 && states.some(({ kind }) => kind === 'queued') ? 'waits for an unused read budget' : undefined
}

function missedWakeUp(internals: Internals, leader: NodeId, follower: NodeId, { core }: FollowerSession) {
  for (const { key, position, state } of core.partitions.all()) {
    const live = state.kind === 'idle' ? internals.replica(leader, key.topicPartition) : undefined
    if (live?.partition.replica?.pendingResponse(follower, core.brokerEpoch, position)?.kind === 'records')
      return `is idle in ${live.partition.name}, although there is something to send`
  }
  return undefined
}

/** A partition stays `sent` if the follower has stopped fetching it after an error. */
const restingStates: readonly SendStateKind[] = ['idle', 'streaming', 'sent']

/** Describes a budget, window or queue that is in use. Returns undefined if all are empty, as in an idle cluster. */
export function findReservation(internals: Internals): string | undefined {
  for (const { id, activity, store } of internals.replicationByNode()) {
    const usage: Record<string, number> = { 'bytes to store': store.unstoredBytes }
    for (const [leader, fetcher] of activity.fetchers) usage[`unstored bytes from ${leader}`] = fetcher.unstoredBytes
    for (const [follower, { core, streams }] of activity.sessions) {
      const waiting = [...core.partitions.all()].filter(({ state }) => !restingStates.includes(state.kind))
      usage[`bytes of reads for ${follower}`] = core.partitions.reservedBytes
      usage[`unsent bytes for ${follower}`] = streams?.link.unsentBytes ?? 0
      usage[`partitions that are ${waiting[0]?.state.kind} for ${follower}`] = waiting.length
    }
    for (const [what, count] of Object.entries(usage))
      if (count !== 0) return `the cluster is idle, but node ${id} has ${count} ${what}`
  }
  return undefined
}
