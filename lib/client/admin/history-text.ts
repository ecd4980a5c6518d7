/** Describes the events in a partition's history: what changed, why, and what the effect was. */
import type { HistoryEvent, PartitionState } from './history.ts'
import { enumeration, nodeNames } from '../../common/enumeration.ts'

/** An event as a line of text. */
export interface EventText {
  readonly text: string
  /** The severity: red if the partition has no leader or may have lost records, and yellow for a leader change. */
  readonly style: 'red' | 'yellow' | undefined
}

type Changed = Extract<HistoryEvent, { readonly kind: 'changed' }>

type Leadership = Pick<PartitionState, 'leader'>

/** Describes a sequence of events, tracking each partition's previous leader epoch. */
export function describeEvents(
  events: readonly HistoryEvent[],
): readonly (EventText & { readonly event: HistoryEvent })[] {
  const epochs = new Map<number, number>()
  return events.map((event) => {
    const partition = 'partition' in event ? event.partition : undefined
    const described = describeEvent(event, partition === undefined ? undefined : epochs.get(partition))
    if ('leaderEpoch' in event && partition !== undefined) epochs.set(partition, event.leaderEpoch)
    return { event, ...described }
  })
}

/** Describes an event. `previousEpoch` is the leader epoch before it, if known. */
export function describeEvent(event: HistoryEvent, previousEpoch: number | undefined): EventText {
  switch (event.kind) {
    case 'created': {
      const { leader, isr, replicas } = event.after
      return {
        text: `created: ${leaderText(leader, event.leaderEpoch)}. Replicas: ${idList(replicas)}. In sync: ${idList(sorted(isr))}.`,
        style: undefined,
      }
    }
    case 'changed':
      return { text: describeChange(event, previousEpoch), style: styleOf(event) }
    case 'deleted':
      return { text: 'topic deleted', style: 'yellow' }
    case 'configured': {
      const scope = event.scope === 'cluster' ? ' (default of the cluster)' : ''
      return {
        text:
          event.value === null
            ? `${event.name} reset to its default${scope}`
            : `${event.name} set to ${event.value}${scope}`,
        style: undefined,
      }
    }
  }
}

function describeChange(event: Changed, previousEpoch: number | undefined): string {
  const { before, after, leaderEpoch, election } = event
  const [left, joined] = [without(before.isr, after.isr), without(after.isr, before.isr)]
  const isNewLeader = after.leader !== before.leader
  const isNewEpoch = previousEpoch !== undefined && leaderEpoch > previousEpoch
  const isIsrChanged = left.length > 0 || joined.length > 0 || (before.isr === null && after.isr !== null)
  const changes: string[] = []
  if (isNewLeader) changes.push(leaderText(after.leader, leaderEpoch))
  else if (isNewEpoch && after.leader !== null)
    changes.push(
      after.leader < 0
        ? `still no leader (epoch ${leaderEpoch})`
        : `node ${after.leader} stays leader (epoch ${leaderEpoch})`,
    )
  changes.push(...replicaChanges(event))
  // For a leader change, the ISR at the end of the line is enough detail.
  if (!isNewLeader) changes.push(...isrChanges(left, joined, event))
  if (changes.length === 0)
    changes.push(election === null && !sameIds(before.elr, after.elr) ? elrText(after) : 'nothing changed')
  const subject = changes.length === 1 && !isNewLeader ? onlyOne([...left, ...joined]) : undefined
  const reasons = [causeOf(event, subject, left, joined), isNewLeader ? electionText(event) : undefined]
  const why = reasons.filter((part) => part !== undefined).join('; ')
  const isr =
    (isIsrChanged || isNewLeader) && after.isr !== null
      ? ` In sync: ${idList(sorted(after.isr))}${elrSuffix(after)}.`
      : ''
  return `${enumeration(changes)}${why === '' ? '' : `: ${why}`}.${isr}`
}

function leaderText(leader: number | null, epoch: number): string {
  const suffix = epoch < 0 ? '' : ` (epoch ${epoch})`
  if (leader === null) return `leader unknown${suffix}`
  return leader < 0 ? `no leader${suffix}` : `node ${leader} is leader${suffix}`
}

function replicaChanges({ before, after }: Changed): string[] {
  const isNewPlan =
    !sameIds(before.addingReplicas, after.addingReplicas) || !sameIds(before.removingReplicas, after.removingReplicas)
  const [adding, removing] = [after.addingReplicas ?? [], after.removingReplicas ?? []]
  if (isNewPlan && (adding.length > 0 || removing.length > 0)) {
    const parts = [
      ...(adding.length > 0 ? [`adding ${nodeNames(adding)}`] : []),
      ...(removing.length > 0 ? [`removing ${nodeNames(removing)}`] : []),
    ]
    return [`reassignment started, ${parts.join(', ')}`]
  }
  if (after.replicas !== null && before.replicas?.join() !== after.replicas.join())
    return [`replicas are now ${idList(after.replicas)}`]
  return isNewPlan && before.addingReplicas !== null ? ['reassignment finished'] : []
}

function isrChanges(left: readonly number[], joined: readonly number[], { before, after }: Changed): string[] {
  if (before.isr === null) return after.isr === null ? [] : ['the ISR changed']
  const isNew = joined.every((id) => before.addingReplicas?.includes(id) === true)
  return [
    ...(left.length > 0 ? [`${nodeNames(left)} left the ISR`] : []),
    ...(joined.length > 0 ? [`${nodeNames(joined)} ${isNew ? 'joined' : 'rejoined'} the ISR`] : []),
  ]
}

function elrText({ elr }: PartitionState): string {
  return elr === null || elr.length === 0
    ? 'no replica outside the ISR is eligible as leader'
    : `${nodeNames(elr)} can become leader if the ISR is empty`
}

function elrSuffix({ elr, lastKnownElr }: PartitionState): string {
  const eligible = elr === null || elr.length === 0 ? '' : `; eligible as leader: ${idList(elr)}`
  return `${eligible}${lastKnownElr === null || lastKnownElr.length === 0 ? '' : `; last known as eligible: ${idList(lastKnownElr)}`}`
}

function onlyOne(ids: readonly number[]): number | undefined {
  return ids.length === 1 ? ids[0] : undefined
}

/** Describes the cause of a change. `subject` is the node that the line already names, so it is referred to as "it". */
export function causeOf(
  { reason, because, fencing, before }: Pick<Changed, 'reason' | 'because' | 'fencing'> & { before: Leadership },
  subject: number | undefined,
  left: readonly number[],
  joined: readonly number[],
): string | undefined {
  const node = because < 0 ? 'a node' : because === subject ? 'it' : `node ${because}`
  switch (reason) {
    case null:
      return undefined
    case 'brokerFenced':
      return `${node} was fenced${fencing === null ? '' : ` (${fencingReason(fencing).split(' (')[0]})`}`
    case 'brokerRegistered':
      return `${node} restarted`
    case 'brokerLostLog':
      return `${node} may have lost records (its machine went down, or its disk was replaced or damaged), and must catch up first`
    case 'brokerOutdatedDisk':
      return `${node} started from a data directory other than the one it last used (an older copy or an empty directory), and must catch up first`
    case 'leaderLackedRecords':
      return `${node} holds committed records that the leader${before.leader === null ? '' : `, node ${before.leader},`} was missing`
    case 'longerLog':
      return `${node} has a longer log than the leader${before.leader === null ? '' : `, node ${before.leader}`}, which had just restarted`
    case 'logsCompared':
      return 'no replica was known to hold all acknowledged records, so the controller compared the logs of the live replicas'
    case 'leaderSlow':
      return `${node} was slow as the leader, and handed over. Its latest records with acks=1 may be lost`
    case 'leaderCutOff':
      return `${node} was cut off from other brokers, and handed over. Its latest records with acks=1 may be lost`
    case 'brokerUnregistered':
      return `${node} was unregistered`
    case 'brokerShuttingDown':
      return `${node} was shutting down`
    case 'brokerDiskFull':
      return node === 'it' ? 'its disk is full or stalled' : `the disk of ${node} is full or stalled`
    case 'brokerReturned':
      return `${node} came back`
    case 'leaderAsked':
      return lagText(subject === undefined ? 'they' : 'it', before.leader, left.length > 0, joined.length > 0)
    case 'preferredElection':
      return 'a preferred leader election was requested'
    case 'balancing':
      return 'automatic return to the preferred leader'
    case 'uncleanElection':
      return 'an unclean leader election was requested'
    case 'reassignment':
      return 'a reassignment was requested'
    case 'reassignmentStep':
      return 'the remaining replicas have caught up'
    case 'reassignmentCancelled':
      return 'the reassignment was cancelled'
    case 'configChanged':
      return because < 0 ? 'a config changed' : `${node} entered maintenance mode`
    default:
      return reason // a reason that a later release added
  }
}

function lagText(subject: string, leader: number | null, hasLeft: boolean, hasJoined: boolean): string | undefined {
  const other = leader === null || leader < 0 ? 'the leader' : `the leader, node ${leader}`
  if (hasLeft) return `${subject} fell behind ${other}`
  return hasJoined ? `${subject} caught up with ${other}` : undefined
}

/** Describes why a broker was fenced. The text before the parenthesis serves as a short form. */
export function fencingReason(reason: string): string {
  switch (reason) {
    case 'sessionTimeout':
      return 'session timeout (it hung, or could not reach the active controller)'
    case 'connectionLost':
      return 'connection lost (most likely its process died)'
    case 'shutDown':
      return 'it was stopped'
    case 'asked':
      return 'it requested that'
    default:
      return reason
  }
}

/** Explains why the new leader was eligible, and whether records may have been lost. */
function electionText({ after, election, before, reason }: Changed): string | undefined {
  const { leader } = after
  if (leader === null) return undefined
  if (leader < 0) return 'no live replica is known to hold all acknowledged records'
  switch (election) {
    case 'inSync':
      return `node ${leader} was in sync`
    case 'eligible':
      return `node ${leader} was out of sync, but eligible: no record was acknowledged without it`
    case 'lastKnown':
      return `node ${leader} ${reason === 'logsCompared' ? 'has the most complete log' : 'was the last leader'}: RECORDS THAT WERE NOT ON ITS DISK MAY BE LOST`
    case 'unclean':
      return `node ${leader} was out of sync: ACKNOWLEDGED RECORDS MAY BE LOST`
    default:
      return election ?? (before.isr?.includes(leader) === true ? `node ${leader} was in sync` : undefined)
  }
}

function styleOf({ before, after, election }: Changed): EventText['style'] {
  if (election === 'unclean' || election === 'lastKnown' || (after.leader !== null && after.leader < 0)) return 'red'
  return after.leader === before.leader ? undefined : 'yellow'
}

/** Formats node ids as `1, 2, 3`, `none` or `unknown`. */
export function idList(ids: readonly number[] | null): string {
  if (ids === null) return 'unknown'
  return ids.length === 0 ? 'none' : ids.join(', ')
}

/** Sorts node ids. Do not use it for replica lists, whose order is significant. */
export function sorted(ids: readonly number[] | null): readonly number[] | null {
  return ids === null ? null : [...ids].sort((a, b) => a - b)
}

function without(all: readonly number[] | null, some: readonly number[] | null): readonly number[] {
  return all === null || some === null ? [] : all.filter((id) => !some.includes(id))
}

function sameIds(a: readonly number[] | null, b: readonly number[] | null): boolean {
  return a === b || (a !== null && b !== null && a.length === b.length && a.every((id) => b.includes(id)))
}
