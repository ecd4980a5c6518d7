/** Builds the observations of a working, a stalled or an abandoned group of each type, from a recording. */
import type { ObservedGroup } from '../../../lib/client/explain/observed-group.ts'
import { recording } from './recordings.ts'

export const groupTypes = ['classic', 'consumer', 'share'] as const
export type GroupType = (typeof groupTypes)[number]

/** A `stalled` group still has its member, and an `abandoned` one does not. Both have made no progress for a while. */
export type Progress = 'working' | 'stalled' | 'abandoned'
export const stalledMs = 60_000

const steady = recording('samsa-steady')
export const { groupId } = steady.group
export const [member] = steady.group.members
export const [{ topic, leader }] = steady.partitions

const replicas = { leader, replicas: [1, 2, 3], isr: [1, 2, 3], adding: [], removing: [], minInsyncReplicas: 2 }

/** Returns the observations of a group in a cluster without problems. */
export function observe(type: GroupType, progress: Progress): ObservedGroup {
  const idleMs = progress === 'working' ? 0 : stalledMs
  const at = steady.at + idleMs
  const members = progress === 'abandoned' ? [] : [member]
  const group = { ...steady.group, type, members, state: members.length === 0 ? 'Empty' : 'Stable' }
  const clients = { members: members.map((one) => ({ ...one, at, isConnected: true })), ended: [], fetches: [] }
  const activity = {
    ...{ inProgress: progress === 'working' ? 1 : 0, awaitingDeadLetter: 0, isWindowFull: false, oldest: null },
    ...{ lockDurationMs: 30_000, slowestAcceptedMs: 200, fetchedAgoMs: idleMs + 100, expiredAgoMs: -1 },
    ...{ recentlyGivenUp: 0, failures: [], deadLetterTopic: '', deadLetterProblem: null },
  }
  const partitions = steady.partitions.map(({ partition, start, end, committed }) => ({
    ...{ topic, partition, start, end, committed, lag: end - committed, member: members[0] },
    ...(type === 'share' && { activity }),
  }))
  const lives = steady.history.lives.map((life) => (progress === 'abandoned' ? { ...life, to: steady.at } : life))
  const known = {
    partitions: partitions.map(({ partition }) => ({ topic, partition, ...replicas })),
    coordinators: [{ topic: '__consumer_offsets', partition: 0, ...replicas }],
    unreadable: [],
    clients: { ...clients, refusals: [], rejections: [] },
  }
  const rebalances = [...steady.history.rebalances, ...(progress === 'abandoned' ? [steady.at] : [])]
  const history = { ...steady.history, lives, rebalances }
  const evidence = { ...steady, at, settledAt: at, group, history, clients: known.clients }
  return { at, lag: { group, partitions, hiddenTopics: 0 }, known, evidence: type === 'share' ? undefined : evidence }
}

/** Returns the observations with the same changes in all partitions, as each source reports them. */
export function withPartitions(observed: ObservedGroup, changes: object): ObservedGroup {
  const change = (source) =>
    source && { ...source, partitions: source.partitions.map((one) => ({ ...one, ...changes })) }
  return { ...observed, lag: change(observed.lag), known: change(observed.known), evidence: change(observed.evidence) }
}

/** Returns the observations with a rejection, which brokers report as a refusal if an ACL has caused it. */
export function withRejection(observed: ObservedGroup, rejection): ObservedGroup {
  const { at, known, evidence } = observed
  const refusal = {
    ...rejection,
    clientHost: `/${rejection.host}`,
    operation: rejection.detail,
    at: at - rejection.agoMs,
  }
  const isDenial = rejection.reason.endsWith('_AUTHORIZATION_FAILED')
  const clients = { ...known.clients, ...(isDenial ? { refusals: [refusal] } : { rejections: [rejection] }) }
  return { ...observed, known: { ...known, clients }, evidence: evidence && { ...evidence, clients } }
}
