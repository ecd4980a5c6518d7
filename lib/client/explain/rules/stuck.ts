/** Rules for partitions whose commits are overdue, although no member keeps restarting. */
import { enumeration } from '../../../common/enumeration.ts'
import type { Millis } from '../../../common/ids.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { stepsOf } from '../commit-rhythm.ts'
import { formatClient, formatTime } from '../finding.ts'
import type { PartitionEvidence } from '../group-evidence.ts'
import { lagOf } from '../lag-trend.ts'
import type { Assigned } from '../owners.ts'
import {
  type Case,
  hasStandaloneConsumer,
  inspectRemedy,
  isEmpty,
  lagRemedy,
  membersRemedy,
  observeExit,
  observeWait,
  partitionsOf,
  type Rule,
  type Verdict,
  where,
} from './rule.ts'

/** The time without a request after which a consumer counts as silent. Heartbeats and fetches are far more frequent. */
const silentMs: Millis = 12_000
/** A group that has been empty for less than this may be restarting. */
const restartMs: Millis = 20_000

/** Withholds a diagnosis until watching has confirmed that a commit is overdue. */
export const tooEarly: Rule = (group) => {
  const { name, at, watchedSince, history } = group
  const isLongEmpty = isEmpty(group) && history !== null && at - (history.rebalances.at(-1) ?? 0) > restartMs
  if (isLongEmpty && !hasStandaloneConsumer(group) && group.exits.length < 2) return undefined
  const joins = new Map(history?.lives.map(({ memberId, from }) => [memberId, from]))
  const hasNewOwner = ({ owner, patienceMs, since }: Assigned): boolean =>
    at - (joins.get(owner?.memberId ?? '') ?? 0) < patienceMs && group.exits.filter(({ to }) => to > since).length < 2
  const pending = group.open.filter(
    (entry) => !entry.isQueued && (entry.state === 'late' || (entry.state === 'stuck' && hasNewOwner(entry))),
  )
  // Once one partition is stuck, the others cannot change the verdict, and they usually share its cause.
  if (pending.length === 0 || group.stuck.some((entry) => !hasNewOwner(entry))) return undefined
  return {
    cause: 'undetermined',
    health: 'uncertain',
    sentences: [
      `It is too early to tell whether ${name} is stuck on ${where(pending)}. Run this command again in a minute.`,
    ],
    observations: [...observeWait(group, pending), `The group was watched for ${duration(at - watchedSince)}.`],
    possibleCauses: [
      'The application commits rarely, is starting, or is processing a slow record. In that case, the committed offset will advance.',
      'The application has stopped or is blocked. In that case, the committed offset will stay the same.',
    ],
    remedies: [lagRemedy(group)],
    partitions: partitionsOf(pending),
    isProvisional: true,
  }
}

/** Detects a group that has unread records but no consumers. */
export const noMembers: Rule = (group) => {
  const { name, at, history } = group
  const lagging = group.open.filter(({ partition }) => partition.unread !== null).sort((a, b) => a.since - b.since)
  const [first] = lagging
  if (!isEmpty(group) || hasStandaloneConsumer(group) || first === undefined) return undefined
  const last = group.exits.at(-1)
  const hasFailed = last !== undefined && last.ending !== 'left' && last.ending !== 'unknown'
  const leftBacklog =
    last !== undefined && lagging.some(({ partition }) => (partition.unread?.timestamp ?? Infinity) < last.to - 2000)
  return {
    cause: 'no members',
    health: hasFailed || leftBacklog || group.exits.length > 2 ? 'unhealthy' : 'uncertain',
    sentences: [`${name} has no members, and nothing is committing the records in ${where(lagging)}.`],
    observations: [...observeWait(group, lagging), ...(last === undefined ? [] : [observeExit(group, last)])],
    possibleCauses: [
      'The application has stopped or crashed. Check its log, and start it to resume at the committed offsets.',
      ...(hasFailed
        ? []
        : ['The application runs on a schedule. In that case, this is normal until its next run is due.']),
      ...(last === undefined
        ? [
            'The application uses assign(), which needs no membership, and commits rarely or not at all. Check whether it is running.',
          ]
        : []),
    ],
    partitions: partitionsOf(lagging),
    isProvisional: at - (history?.rebalances.at(-1) ?? first.movedAt ?? 0) < restartMs,
  }
}

/** Detects a member that has died or is frozen, but whose session has not expired yet. */
export const deadMember: Rule = (group) => {
  const { name, clients, at } = group
  const { members, state } = group.group
  const lastSeen = new Map(clients?.members.map((seen) => [seen.memberId, seen.at]))
  const dead = members.flatMap((member) => {
    const seenAt = lastSeen.get(member.memberId)
    // During a rebalance, a member is silent while it waits for the response to its JoinGroup request.
    if (seenAt !== undefined)
      return state === 'Stable' && at - seenAt > 2 * silentMs
        ? [{ member, since: seenAt, how: 'has been connected but silent' }]
        : []
    const end = clients?.ended.findLast(({ memberId }) => memberId === member.memberId)
    return end?.how === 'disconnected' ? [{ member, since: end.at, how: 'has been disconnected' }] : []
  })
  const [first] = dead
  if (first === undefined) return undefined
  const affected = group.open.filter(
    (entry) =>
      entry.state !== 'onTime' && (entry.owner === undefined || dead.some(({ member }) => member === entry.owner)),
  )
  const sessionMs = group.history?.lives.findLast(
    ({ memberId }) => memberId === first.member.memberId,
  )?.sessionTimeoutMs
  return {
    cause: 'dead member',
    health: first.member.instanceId !== null && at - first.since < 2 * restartMs ? 'uncertain' : 'unhealthy',
    sentences: [
      `${name} is waiting for ${formatClient(first.member)}, which has stopped, is frozen or is unreachable, but has not left the group.`,
      `Its partitions will be reassigned when its session expires${typeof sessionMs !== 'number' ? '' : ` (session.timeout.ms is ${duration(sessionMs)})`}.`,
      ...(first.member.instanceId === null ? [] : ['It is a static member, so this is normal while it restarts.']),
    ],
    observations: [
      `${formatClient(first.member)} ${first.how} since ${formatTime(first.since, at)}.`,
      ...observeWait(group, affected),
    ],
    remedies: [membersRemedy(group)],
    partitions: partitionsOf(affected),
    isProvisional: at - first.since < restartMs,
  }
}

/** Detects a rebalance that does not complete. */
export const stuckRebalance: Rule = (group) => {
  const { name, at, stuck, settledAt, watchedSince } = group
  const affected = group.group.type === 'classic' ? stuck : stuck.filter(({ owner }) => owner === undefined)
  if (affected.length === 0 || settledAt === at) return undefined
  const since = settledAt ?? watchedSince
  return {
    cause: 'rebalances',
    health: 'unhealthy',
    sentences: [`${name} is stuck on ${where(affected)}, and a rebalance is waiting for a member.`],
    observations: [
      `The group is in the state ${group.group.state}, and has not been stable since at least ${formatTime(since, at)}.`,
      ...observeWait(group, affected),
      ...group.exits.slice(-1).map((exit) => observeExit(group, exit)),
    ],
    possibleCauses: [
      'A member is blocked in its handler or its rebalance listener. It is removed after max.poll.interval.ms, and a stack dump shows where it is blocked.',
      'A member has crashed, perhaps on one of the next records. It is removed after session.timeout.ms, and its log shows the error.',
    ],
    remedies: [membersRemedy(group)],
    partitions: partitionsOf(affected),
    isProvisional: at - since < silentMs,
  }
}

/** Detects partitions that no consumer is responsible for. */
export const unassigned: Rule = (group) => {
  const { name } = group
  const isStandalone = hasStandaloneConsumer(group)
  const affected = group.stuck.filter(
    ({ owner, partition }) => owner === undefined && (!isStandalone || partition.committed === null),
  )
  if (affected.length === 0) return undefined
  const facts = {
    cause: 'partition without a member',
    observations: observeWait(group, affected),
    partitions: partitionsOf(affected),
  } as const
  const added =
    'The partitions were added after the consumers had started, and the consumers have not noticed them yet.'
  if (isStandalone)
    return {
      ...facts,
      health: 'uncertain',
      sentences: [
        `The consumers of ${name} choose their partitions with assign(), and none of them has ever committed ${where(affected)}.`,
      ],
      possibleCauses: [
        `${added} The consumers read the new partitions only if they call assign() again.`,
        "The application's list of partitions omits these partitions, by mistake or on purpose. Check its call to assign().",
      ],
    }
  const subscriptions = new Set(
    group.group.members.map(({ subscribedTopics }) =>
      enumeration(subscribedTopics.toSorted().map((topic) => `"${topic}"`)),
    ),
  )
  const summary = `${where(affected)} ${affected.length === 1 ? 'is' : 'are'} not assigned to any member of ${name} that subscribes to the topic.`
  const unhealthy = { ...facts, health: 'unhealthy', remedies: [membersRemedy(group)] } as const
  if (subscriptions.size > 1)
    return {
      ...unhealthy,
      sentences: [
        summary,
        'The members subscribe to different topics, which some assignors cannot handle. If they are different applications, give each its own group id.',
      ],
      observations: [
        ...facts.observations,
        ...Array.from(subscriptions, (topics) => `A member subscribes to ${topics || 'no topic by name'}.`).slice(0, 5),
      ],
    }
  return {
    ...unhealthy,
    sentences: [summary],
    possibleCauses: [
      `${added} The consumers will discover the new partitions at their next metadata refresh (metadata.max.age.ms) or restart.`,
      "The group's assignor omits these partitions. In that case, a restart does not help.",
    ],
  }
}

const causes = {
  blocked:
    'The handler is blocked, or is taking unusually long for one record. A stack dump of the consumer shows where it is waiting.',
  retrying:
    "The handler fails on a record and keeps retrying it. The application's log shows the same error repeatedly.",
  paused: 'The application has paused the partition and has not resumed it. Look for calls to pause().',
  notCommitting:
    'The application processes the records, but does not commit their offsets or commits a wrong offset. In that case, its output is up to date.',
  onlyMarkers:
    'The remaining offsets hold only transaction markers or aborted records. This command could not read them: run it as a user who may read the topic.',
  offByOne:
    'The application commits the offset of the last processed record instead of the next one. In that case, the lag never drops below 1, and that record is processed again after a restart.',
  dead: 'The consumer has died or is frozen. Check whether its process is running.',
} as const

const generic = { cause: 'member does not commit', summary: 'is not committing the next records' } as const

/** The part of a verdict that depends on what the owner's fetches show. */
type Symptom = Pick<Verdict, 'cause' | 'observations'> & {
  readonly summary: string
  readonly possibleCauses: readonly string[]
}

/** Lists the causes that fit if the owner's fetches are unknown. */
function symptomWithoutFetches({ at, history, all }: Case, { owner, since }: Assigned): Symptom {
  const sessionMs = history?.lives.findLast(({ memberId }) => memberId === owner?.memberId)?.sessionTimeoutMs
  const isCommitting = all.some(
    (other) => other.owner === owner && (other.partition.commits.at(-1)?.at ?? 0) > at - silentMs,
  )
  const isAlive = isCommitting || at - since > (sessionMs ?? Infinity) + silentMs
  const possibleCauses = [causes.blocked, causes.retrying, causes.paused, causes.notCommitting]
  return { ...generic, observations: [], possibleCauses: isAlive ? possibleCauses : [...possibleCauses, causes.dead] }
}

function symptomOf(group: Case, entry: Assigned): Symptom {
  const { at } = group
  const { fetches } = entry
  if (fetches === undefined) return symptomWithoutFetches(group, entry)
  const { position } = fetches
  const name = where([entry])
  if (fetches.isSeekingBack)
    return {
      cause: 'records are retried',
      summary:
        "keeps seeking back to the same record, as an error handler does when it retries. The application's log should show the error",
      observations: [`The consumer has moved back to the same offset of ${name} ${plural(position.rewinds, 'time')}.`],
      possibleCauses: [],
    }
  if (at - fetches.lastAt > silentMs)
    return {
      ...generic,
      summary: 'has stopped fetching',
      observations: [`The consumer's last fetch was ${duration(at - fetches.lastAt)} ago.`],
      possibleCauses: [causes.blocked, causes.retrying, causes.paused],
    }
  if (position.agoMs > silentMs)
    return {
      cause: 'partition not fetched',
      summary: `fetches other partitions, but not ${name}`,
      observations: [`The consumer last fetched ${name} ${duration(position.agoMs)} ago.`],
      possibleCauses: [
        causes.paused,
        `${causes.blocked} Clients stop fetching a partition whose buffer is full.`,
        causes.retrying,
      ],
    }
  const observations = [`The consumer is fetching ${name} from offset ${position.latestOffset}.`]
  if (position.latestOffset <= (entry.partition.unread?.offset ?? 0))
    return {
      cause: 'records are retried',
      summary: 'keeps fetching the same records',
      observations,
      possibleCauses: [
        causes.retrying,
        'The client cannot decode the batch, for example because of its size or compression. Its log shows the error.',
      ],
    }
  return {
    ...generic,
    observations,
    possibleCauses: [
      `${causes.blocked} Many clients keep fetching in the background.`,
      causes.retrying,
      causes.notCommitting,
    ],
  }
}

/** Detects a group whose members have never committed, unless their fetches show that they are blocked. */
export const neverCommits: Rule = (group) => {
  const [first] = group.stuck
  if (first === undefined || group.partitions.some(({ committed }) => committed !== null)) return undefined
  const { summary, observations, possibleCauses } = symptomOf(group, first)
  if (summary !== generic.summary) return undefined
  const affected = [first, ...group.open.filter((entry) => entry !== first && entry.partition.unread !== null)]
  return {
    cause: 'member does not commit',
    health: 'uncertain',
    sentences: [
      `${group.name} has never committed an offset, so its progress in ${where(affected)} is unknown. After a restart, its consumers start where auto.offset.reset says, unless they seek.`,
    ],
    observations: [...observeWait(group, affected), ...observations],
    possibleCauses: [
      'The application does not need offsets, stores them elsewhere, or has a very long commit interval. In that case, its output is up to date, and the lag is harmless.',
      'The application is meant to commit offsets, but does not. Check enable.auto.commit and its calls to commit().',
      ...possibleCauses.filter((cause) => cause !== causes.notCommitting),
    ],
    partitions: partitionsOf(affected),
  }
}

/** Returns the batch size if a partition is committed every N records, and the next batch is incomplete. */
function incompleteBatch({ partition }: Assigned): number | undefined {
  const sizes = stepsOf(partition.commits)
    .slice(-3)
    .map(({ from, to }) => to.offset - from.offset)
  const [size = 0] = sizes
  return sizes.length > 1 && sizes.every((other) => other === size) && lagOf([partition]) < size ? size : undefined
}

/** Returns whether the last commit of every partition left exactly one record, which had already arrived. */
function isOffByOne({ partitions }: Case): boolean {
  const committed = partitions.filter((partition) => partition.committed !== null)
  const leavesOne = (partition: PartitionEvidence): boolean =>
    lagOf([partition]) === 1 && (partition.unread?.timestamp ?? 0) < (partition.commits.at(-1)?.at ?? 0)
  return committed.length > 0 && committed.every(leavesOne)
}

function hasUnusualNext({ partition: { unusual, unread } }: Assigned): boolean {
  return unusual !== null && unusual.offset === unread?.offset
}

/** Detects partitions that have a consumer, but whose committed offset does not advance. */
export const notCommitting: Rule = (group) => {
  const first = group.stuck.find(hasUnusualNext) ?? group.stuck[0]
  if (first === undefined) return undefined
  const { owner, partition } = first
  const siblings = group.open.filter((entry) => entry !== first && entry.owner === owner)
  const affected = [first, ...siblings.filter(({ state, isQueued }) => state !== 'onTime' && !isQueued)]
  const advancing = siblings.filter(({ state, movedAt = 0 }) => state === 'onTime' && movedAt > first.since + silentMs)
  const { summary, cause, observations, possibleCauses } = symptomOf(group, first)
  const consumer = owner === undefined ? 'its consumer, which uses assign(),' : formatClient(owner)
  const batch = affected.every((entry) => incompleteBatch(entry) !== undefined) ? incompleteBatch(first) : undefined
  const isUnreadable = partition.recordBytes === 0
  const isCertain = batch === undefined && !isUnreadable
  return {
    cause,
    health: isCertain ? 'unhealthy' : 'uncertain',
    sentences: [
      `${group.name} ${isCertain ? 'is stuck on' : 'may be stuck on'} ${where(affected)}: ${consumer} ${summary}.`,
      ...(hasUnusualNext(first)
        ? [`The next record in ${where([first])} is unusual, so the handler may be failing on it.`]
        : []),
    ],
    observations: [
      ...observeWait(group, affected),
      ...observations,
      ...(advancing.length === 0
        ? []
        : [
            `Meanwhile, ${owner === undefined ? 'the group' : 'the same consumer'} has committed records in ${where(advancing)}.`,
          ]),
    ],
    possibleCauses: [
      ...(batch === undefined
        ? []
        : [
            `The application commits every ${count(batch)} records, as it did before, and is waiting for more. In that case, this lag is harmless.`,
          ]),
      ...(isUnreadable ? [causes.onlyMarkers] : []),
      ...(isOffByOne(group) ? [causes.offByOne] : []),
      ...possibleCauses,
    ],
    remedies: [inspectRemedy(partition)],
    partitions: partitionsOf(affected),
  }
}
