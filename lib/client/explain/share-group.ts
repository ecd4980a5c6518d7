/**
 * Diagnoses a share group from one reading of its partitions. The leaders remember recent failures, so the group does
 * not have to be watched. This file does no I/O and reads no clock.
 */
import { shellWord } from '../../common/shell-word.ts'
import type { Millis } from '../../common/ids.ts'
import { count, duration, plural } from '../../common/quantities.ts'
import { type DeliveryActivity, type FailureKind, recentMs } from '../../common/share-groups.ts'
import type { GroupMember } from '../admin/groups.ts'
import { type GroupLag, type PartitionLag, totalLag, knownLag } from '../admin/lag.ts'
import { totalInFlight, totalUnaccepted } from '../admin/share-groups.ts'
import { findingOf, mostSevereFirst } from './diagnose-group.ts'
import { type Finding, formatClient, formatPartitions, type Remedy } from './finding.ts'
import type { Verdict } from './rules/rule.ts'

/** A partition whose leader has reported its activity. */
type Reported = PartitionLag & { readonly activity: DeliveryActivity }

interface ShareCase extends GroupLag {
  readonly name: string
  readonly reported: readonly Reported[]
}

/** A record that is held for less than this, and for less than the lock duration, is never reported. */
const unremarkableMs: Millis = 10_000
/** Workers fetch several times per second, so a much longer pause means that they have stopped. */
const fetchPauseMs: Millis = 30_000
/** The minimum number of failures for a diagnosis. Fewer failures can be a coincidence. */
const conclusiveFailures = 3

/** Returns the findings, most important first. */
export function diagnoseShareGroup(lag: GroupLag): readonly Finding[] {
  const reported = lag.partitions.filter((partition): partition is Reported => Boolean(partition.activity))
  const group = { ...lag, name: lag.group.groupId, reported }
  const rules = [blockedLetters, removed, crashes, expiredLocks, stuckHandler, notFetched, givenUp, retried, unattended]
  const verdicts = rules.flatMap((rule) => rule(group) ?? []).sort(mostSevereFirst)
  const isHealthy = verdicts.every(({ health }) => health === 'healthy')
  return [...(isHealthy ? [withoutProblems(group)] : []), ...verdicts].map(findingOf)
}

function blockedLetters({ name, reported }: ShareCase): Verdict | undefined {
  const partitions = reported.filter(({ activity }) => activity.deadLetterProblem !== null)
  const problem = partitions[0]?.activity.deadLetterProblem?.message
  if (problem === undefined) return undefined
  const kept = totalInFlight(partitions)?.awaitingDeadLetter ?? 0
  const paused = partitions.filter(({ activity }) => activity.isWindowFull && activity.awaitingDeadLetter > 0)
  return {
    cause: 'dead letters blocked',
    health: 'unhealthy',
    sentences: [
      `${name} cannot write dead letters${kept > 0 ? `, and is keeping ${plural(kept, 'failed record')}` : ''}.`,
      `${problem}.`,
    ],
    observations:
      paused.length === 0 ? [] : [`Delivery from ${formatPartitions(paused)} is paused until they are written.`],
    remedies: [
      { purpose: 'To use another topic', command: `${setTopicCommand(name)}NAME` },
      { purpose: 'To discard failed records instead', command: setTopicCommand(name) },
    ],
    partitions,
  }
}

function removed({ name, group, partitions: all }: ShareCase): Verdict | undefined {
  const partitions = all.filter(({ unaccepted }) => (unaccepted?.expired ?? 0) > 0)
  const [first] = partitions
  if (first === undefined) return undefined
  const isRecent = partitions.some(
    ({ activity }) => activity && activity.expiredAgoMs >= 0 && activity.expiredAgoMs <= recentMs,
  )
  const lost = plural(totalUnaccepted(partitions)?.expired ?? 0, 'record')
  return {
    cause: 'records removed',
    health: isRecent ? 'unhealthy' : 'uncertain',
    sentences: [
      `${name} ${isRecent ? 'has lost' : 'earlier lost'} ${lost} in ${formatPartitions(partitions)}.`,
      'Retention or DeleteRecords removed them before the group had finished them.',
    ],
    observations: [`The group has ${plural(group.members.length, 'member')}.`],
    remedies: [
      { purpose: 'To keep records longer', command: `samsa config set topic ${first.topic} retention.ms=MILLISECONDS` },
    ],
    partitions,
  }
}

/** Returns the failure with the highest delivery count among the recent failures of the given kind. */
function worstFailure({ reported }: ShareCase, kind: FailureKind) {
  const failures = reported.flatMap((partition) =>
    partition.activity.failures
      .filter((failure) => failure.kind === kind)
      .map((failure) => ({ ...failure, partition })),
  )
  const [worst] = failures.sort((a, b) => b.deliveryCount - a.deliveryCount)
  if (worst === undefined) return undefined
  const { partition, offset, deliveryCount, agoMs } = worst
  const isOpen = offset >= (partition.committed ?? 0)
  return {
    ...worst,
    isOpen,
    record: `record ${offset} of ${formatPartitions([partition])}`,
    common: {
      health: isOpen && deliveryCount >= conclusiveFailures ? 'unhealthy' : 'uncertain',
      observations: [
        `Attempt ${deliveryCount} failed ${duration(agoMs)} ago.`,
        ...(worst.isShared && kind !== 'released'
          ? ['The worker was also processing other records, which may be the cause.']
          : []),
        ...(isOpen ? [] : ['The group has since moved past the record.']),
      ],
      remedies: [inspection(partition, offset)],
      partitions: [partition],
    },
  } as const
}

function crashes(group: ShareCase): Verdict | undefined {
  const failure = worstFailure(group, 'disconnected')
  if (failure === undefined || failure.deliveryCount < 2) return undefined
  return {
    ...failure.common,
    cause: failure.isShared ? 'members exit repeatedly' : 'a record ends its members',
    sentences: [
      `A worker of ${group.name} exited or lost its connection during attempt ${failure.deliveryCount} of ${failure.record}.`,
    ],
    possibleCauses: [
      'The record crashes its worker (a poison record). The log of the worker shows the crash.',
      'Workers are killed from outside, for example by a deployment or a memory limit.',
    ],
  }
}

function expiredLocks(group: ShareCase): Verdict | undefined {
  const failure = worstFailure(group, 'lockExpired')
  if (failure === undefined) return undefined
  const lockTime = duration(failure.partition.activity.lockDurationMs)
  return {
    ...failure.common,
    cause: 'handler too slow',
    sentences: [`A worker of ${group.name} let the lock of ${failure.record} expire after ${lockTime}.`],
    possibleCauses: [
      'The handler blocks the event loop, so the lock cannot be renewed. Move such work to a worker thread.',
      'The client does not renew locks, and the handler needs more than share.record.lock.duration.ms.',
    ],
  }
}

function retried(group: ShareCase): Verdict | undefined {
  const failure = worstFailure(group, 'released')
  if (failure === undefined || failure.deliveryCount < 2 || !failure.isOpen) return undefined
  return {
    ...failure.common,
    cause: 'records are retried',
    sentences: [
      `${group.name} has failed to process ${failure.record} in ${plural(failure.deliveryCount, 'attempt')}.`,
      ...reasonSentence(failure.reason),
    ],
  }
}

function stuckHandler({ name, group, reported }: ShareCase): Verdict | undefined {
  const [partition] = reported.toSorted((a, b) => (b.activity.oldest?.heldMs ?? 0) - (a.activity.oldest?.heldMs ?? 0))
  if (!partition?.activity.oldest) return undefined
  const { oldest, lockDurationMs, isWindowFull } = partition.activity
  const usualMs = reported.reduce((max, { activity }) => Math.max(max, activity.slowestAcceptedMs), -1)
  if (oldest.heldMs < Math.max(Math.min(unremarkableMs, lockDurationMs), 2 * usualMs)) return undefined
  const isStuck = isWindowFull || oldest.heldMs > (usualMs < 0 ? recentMs : Math.max(lockDurationMs, 10 * usualMs))
  const member = group.members.find(({ memberId }) => memberId === oldest.memberId)
  const worker = member === undefined ? 'a worker' : formatClient(member)
  const record = `record ${oldest.offset} of ${formatPartitions([partition])}`
  return {
    cause: 'handler stuck',
    health: isStuck ? 'unhealthy' : 'uncertain',
    sentences: [
      `${name} ${isStuck ? 'is' : 'may be'} stuck: ${worker} has held ${record} for ${duration(oldest.heldMs)}.`,
    ],
    observations: [
      usualMs < 0
        ? 'No record has been accepted recently.'
        : `Recent records were accepted within ${duration(usualMs)}.`,
      ...(isWindowFull
        ? ['Delivery from the partition is paused, because it has reached share.partition.max.record.locks.']
        : []),
    ],
    possibleCauses: [
      'The handler waits for something that never happens. In the Node.js client, maxProcessingMs limits its time.',
      'The record needs unusually long to process.',
    ],
    remedies: [inspection(partition, oldest.offset)],
    partitions: [partition],
  }
}

/**
 * Detects workers that have stopped fetching. Only workers that hold no records count, because a worker also stops
 * fetching while all its handlers are busy.
 */
function notFetched({ name, group, reported }: ShareCase): Verdict | undefined {
  const assignedTo = ({ assignment }: GroupMember): readonly Reported[] =>
    reported.filter(({ topic, partition }) =>
      assignment.some((own) => own.topic === topic && own.partitions.includes(partition)),
    )
  const isNeglected = ({ lag, activity }: Reported): boolean =>
    (lag ?? 0) > activity.awaitingDeadLetter && activity.fetchedAgoMs > fetchPauseMs
  if (!reported.some(isNeglected)) return undefined
  const member = group.members.find((candidate) => {
    const own = assignedTo(candidate)
    return own.some(isNeglected) && totalInFlight(own)?.inProgress === 0
  })
  if (member === undefined) return undefined
  const partitions = assignedTo(member).filter(isNeglected)
  return {
    cause: 'partition not fetched',
    health: 'unhealthy',
    sentences: [`${name} is stuck on ${formatPartitions(partitions)}: ${formatClient(member)} has stopped fetching.`],
    observations: [`The last fetch was ${duration(partitions[0]?.activity.fetchedAgoMs ?? 0)} ago.`],
    possibleCauses: [
      'The worker is frozen, or its handler is blocked. A stack dump shows where it is waiting.',
      'The worker has died. Its partitions are reassigned after share.session.timeout.ms.',
    ],
    partitions,
  }
}

function givenUp(group: ShareCase): Verdict | undefined {
  const { name, partitions, reported } = group
  const { deadLettered = 0, discarded = 0 } = totalUnaccepted(partitions) ?? {}
  if (deadLettered + discarded === 0) return undefined
  const recent = reported.reduce((sum, { activity }) => sum + activity.recentlyGivenUp, 0)
  const topic = reported[0]?.activity.deadLetterTopic ?? ''
  const totals = `${plural(deadLettered, 'dead letter')} and discarded ${plural(discarded, 'record')}`
  const remedies = [
    topic === ''
      ? { purpose: 'To keep such records', command: setTopicCommand(name) + `dlq.${name.replaceAll(/[^\w.-]/g, '-')}` }
      : { purpose: 'To inspect the dead letters', command: `samsa redrive ${topic}` },
  ]
  if (recent === 0)
    return {
      cause: 'records not accepted',
      health: discarded > 0 ? 'uncertain' : 'healthy',
      sentences: [`${name} has written ${totals}.`],
      observations: [],
      remedies,
    }
  const [latest] = (['rejected', 'released'] as const)
    .flatMap((kind) => worstFailure(group, kind) ?? [])
    .sort((a, b) => a.agoMs - b.agoMs)
  return {
    cause: 'dead letters rising',
    health: recent >= conclusiveFailures ? 'unhealthy' : 'uncertain',
    sentences: [
      `${name} has given up on ${plural(recent, 'record')} in the last ${duration(recentMs)}.`,
      ...reasonSentence(latest?.reason ?? null),
    ],
    observations: [`In total, it has written ${totals}.`],
    remedies,
  }
}

function unattended({ name, group, partitions }: ShareCase): Verdict | undefined {
  const waiting = (knownLag(partitions) ?? 0) - (totalInFlight(partitions)?.awaitingDeadLetter ?? 0)
  if (group.members.length > 0 || waiting === 0) return undefined
  return {
    cause: 'no members',
    health: 'unhealthy',
    sentences: [
      `${name} has no members, and ${plural(waiting, 'record')} that ${waiting === 1 ? 'is' : 'are'} not finished.`,
    ],
    observations: [],
    partitions: partitions.filter(({ lag }) => (lag ?? 0) > 0),
  }
}

function withoutProblems({ name, group, partitions, reported }: ShareCase): Verdict {
  const lag = totalLag(partitions)
  const observations = [`${name} is a share group with ${plural(group.members.length, 'member')}.`]
  const undetermined = { cause: 'undetermined', health: 'uncertain', observations } as const
  const unknown = partitions.filter((partition) => partition.lag === null)
  if (lag === null || unknown.length > 0)
    return {
      ...undetermined,
      sentences: [`The lag of ${name} is unknown${lag === null ? '' : ` in ${formatPartitions(unknown)}`}.`],
    }
  const healthy = { cause: 'none', health: 'healthy', observations } as const
  if (lag === 0) return { ...healthy, sentences: [`${name} has finished all records.`] }
  if (reported.length === 0)
    return {
      ...undetermined,
      sentences: [
        `${name} has a lag of ${count(lag)}.`,
        'This cluster does not report the deliveries of share groups.',
      ],
      remedies: [
        { purpose: 'To see whether it is catching up', command: `samsa group lag ${shellWord(name)} --watch` },
      ],
    }
  const inProgress = totalInFlight(partitions)?.inProgress ?? 0
  if (reported.every(({ activity }) => activity.slowestAcceptedMs < 0))
    return {
      ...undetermined,
      sentences: [
        `${name} has accepted no record recently: ${count(inProgress)} in progress, ${count(lag - inProgress)} waiting.`,
      ],
      possibleCauses: [
        'Its workers have just started, or the records have just arrived. Run this command again in a minute.',
      ],
    }
  return {
    ...healthy,
    sentences: [`${name} is working: ${count(inProgress)} in progress, ${count(lag - inProgress)} waiting.`],
  }
}

function setTopicCommand(name: string): string {
  return `samsa config set group ${shellWord(name)} errors.deadletterqueue.topic.name=`
}

function inspection({ topic, partition }: PartitionLag, offset: number): Remedy {
  return { purpose: 'To inspect the record', command: `samsa consume ${topic} -p ${partition} --from ${offset} -n 1` }
}

/** Quotes a worker's text, which may contain control characters. */
function reasonSentence(reason: string | null): readonly string[] {
  return reason === null ? [] : [`A worker reported: ${reason.slice(0, 200).replaceAll(/\p{C}/gu, ' ')}`]
}
