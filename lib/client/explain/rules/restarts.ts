/** Rules for members that come and go: crash loops, poison pills, poll timeouts, flapping and scheduled jobs. */
import { shellWord } from '../../../common/shell-word.ts'
import type { Millis } from '../../../common/ids.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { median, minLateMs, movesOf, recentMs } from '../commit-rhythm.ts'
import { formatClient, formatTime, formatTimes } from '../finding.ts'
import { hasBacklog, lagOf, trendOf } from '../lag-trend.ts'
import { type Exit, expectedBy, type Run, runsOf, successive } from '../membership.ts'
import type { Assigned } from '../owners.ts'
import {
  type Case,
  inspectRemedy,
  isEmpty,
  lagRemedy,
  membersRemedy,
  observeExit,
  observeWait,
  owned,
  partitionsOf,
  type Rule,
  topicFlag,
  type Verdict,
  where,
} from './rule.ts'

/** Minimum number of restarts that indicates a pattern. Two restarts in a row could be deployments. */
const minRestarts = 3
/** A member with a longer lifetime than this may have been replaced by an ordinary deployment. */
const shortLifeMs: Millis = 120_000

const sharedGroupId =
  'A short-lived program, such as a health check or a script, uses the same group id. In that case, give that program a separate group id.'
const blockedHandler =
  'The handler blocks the consumer for so long that it misses its heartbeats or its max.poll.interval.ms. In that case, the process keeps running, and its log reports that it lost its membership.'

function wasEvicted({ ending }: Exit): boolean {
  return ending === 'pollTimeout' || ending === 'expired'
}

function observeExits(group: Case, exits: readonly Exit[]): readonly string[] {
  const [first, last] = [exits[0], exits.at(-1)]
  if (first === undefined || last === undefined) return []
  const lifetime = duration(median(exits.map(({ from, to }) => to - from)) ?? 0)
  return [
    ...(exits.length === 1
      ? []
      : [
          `${count(exits.length)} members have left or been removed since ${formatTime(first.to, group.at)}, typically after ${lifetime}.`,
        ]),
    observeExit(group, last),
    ...(isEmpty(group) ? ['The group has no members now.'] : []),
  ]
}

function tooSlow(group: Case, exits: readonly Exit[], entries: readonly Assigned[], summary: string): Verdict {
  const last = exits.findLast(wasEvicted)
  const isPoll = last?.ending === 'pollTimeout'
  return {
    cause: 'handler too slow',
    health: 'unhealthy',
    sentences: [
      `${summary}: ${isPoll ? `its consumers do not poll within max.poll.interval.ms (${duration(last.rebalanceTimeoutMs)})` : 'its consumers do not send a heartbeat or rejoin in time'}, so they lose their partitions.`,
      'Records that were not committed by then are delivered again.',
    ],
    observations: [...observeWait(group, entries), ...observeExits(group, exits)],
    possibleCauses: [
      `The handler is too slow for the timeout. In that case, it finishes eventually: process fewer records per poll (max.poll.records), or increase ${isPoll ? 'max.poll.interval.ms' : 'session.timeout.ms'}.`,
      'The handler or the whole process is blocked. A stack dump of the consumer shows where.',
    ],
    remedies: partitionsOf(entries.slice(0, 1)).map(inspectRemedy),
    partitions: partitionsOf(entries),
  }
}

/** Returns the former owners of a stuck partition that left the group without committing its next record. */
function failedOwners(group: Case, entry: Assigned): readonly Exit[] {
  const exits = group.exits.filter((exit) => exit.to > entry.since && owned(exit, entry))
  const last = exits.at(-1)
  // When a group shuts down, its partitions pass from member to member within seconds.
  if (last === undefined || last.to - entry.since < minLateMs) return []
  // If the current owner has run much longer than its predecessors, it is hung rather than in a restart loop.
  const longestMs = Math.max(...exits.map(({ from, to }) => to - from))
  const current = group.history?.lives.findLast(({ memberId, to }) => to === null && memberId === entry.owner?.memberId)
  const hasOutlived =
    current !== undefined && current.from !== last.from && group.at - current.from > 2 * longestMs + 20_000
  if (hasOutlived) return []
  const isOver = isEmpty(group) && entry.partition.unusual === null && group.at > expectedBy(exits.map(({ to }) => to))
  return exits.every(wasEvicted) || exits.length >= (isOver ? minRestarts : 2) ? exits : []
}

/** Detects a stuck partition whose owners keep failing, and decides whether a specific record is the likely cause. */
export const restartLoop: Rule = (group) => {
  const suspicion = ({ partition: { unusual, unread } }: Assigned): number =>
    unusual === null || unread === null || unusual.offset < unread.offset
      ? Number.MAX_SAFE_INTEGER
      : unusual.offset - unread.offset
  const affected = group.open
    .filter((entry) => entry.state === 'stuck' && !entry.isQueued && failedOwners(group, entry).length > 0)
    .sort((a, b) => suspicion(a) - suspicion(b))
  const [first] = affected
  if (first === undefined) return undefined
  const exits = failedOwners(group, first)
  const summary = `${group.name} is stuck on ${where(affected)}`
  // A consumer that keeps failing also blocks the other partitions that are assigned to it.
  const partitions = partitionsOf([...new Set([...affected, ...group.stuck])])
  if (exits.filter(wasEvicted).length > exits.length / 2)
    return { ...tooSlow(group, exits, affected, summary), partitions }
  const { unusual, unread } = first.partition
  const facts = {
    health: 'unhealthy',
    observations: [...observeWait(group, affected), ...observeExits(group, exits)],
    partitions,
  } as const
  const remedies = [inspectRemedy(first.partition)]
  const mayBeBlocked = exits.some(({ ending }) => ending === 'silent')
  if (unusual !== null && suspicion(first) === 0) {
    const skip = {
      purpose: `To skip it, which discards this one record for ${group.name}, stop the consumers and run`,
      command:
        group.isStreamProgram === true
          ? `samsa stream skip ${shellWord(group.name)} --topic ${first.partition.topic} --partition ${first.partition.partition} --offset ${unusual.offset}`
          : `samsa group reset ${shellWord(group.name)} ${topicFlag([first.partition])} --to-offset ${unusual.offset + 1} --execute`,
    }
    const isCertain = unusual.isMalformed && unusual.similar === 0 && exits.length >= minRestarts
    return {
      ...facts,
      cause: 'a record ends its members',
      sentences: [
        `${summary}: consumers keep failing at offset ${unusual.offset} of ${where([first])}, and the record there is unusual, so it is probably a poison pill.`,
        unusual.similar === 0
          ? 'Make the application handle such a record, for example with a dead-letter topic.'
          : `${plural(unusual.similar, 'later record has', 'later records have')} the same format, so skipping one record will not help.`,
      ],
      remedies: isCertain ? [...remedies, skip] : remedies,
    }
  }
  const candidate =
    unusual === null || unusual.offset < (unread?.offset ?? 0)
      ? ''
      : `, such as the unusual record at offset ${unusual.offset}`
  const churn = flappingVerdict(group)
  const diagnosis = `${summary}: its consumers keep leaving the group before they commit anything there.`
  return {
    ...facts,
    ...(churn?.cause === 'rebalances'
      ? {
          cause: churn.cause,
          sentences: [...churn.sentences, diagnosis],
          partitions: partitionsOf([...new Set([...affected, ...group.open])]),
        }
      : { cause: 'members exit repeatedly', sentences: [diagnosis] }),
    possibleCauses: [
      ...(churn?.cause === 'rebalances' ? [sharedGroupId] : []),
      `The application fails on a record at or after offset ${unread?.offset} of ${where([first])}${candidate}. In that case, its log shows an error about the same record each time.`,
      'The application fails on any record, for example because a database is down, or it exits without committing. In that case, skipping records would lose them and fix nothing.',
      'The consumers are stopped externally, for example by a failing health check or a memory limit. In that case, their log shows no error.',
      ...(mayBeBlocked ? [blockedHandler] : []),
    ],
    remedies,
  }
}

/** Returns the current series of short memberships, if it is long enough to be a pattern. */
function restartsOf({ at, exits }: Case): readonly Exit[] {
  const isShort = (exit: Exit): boolean => exit.to - exit.from < shortLifeMs || wasEvicted(exit)
  const series = successive(exits.filter((exit) => exit.to > at - 3 * recentMs && isShort(exit))).slice(-20)
  return series.length >= minRestarts && at < expectedBy(series.slice(-5).map(({ to }) => to)) ? series : []
}

/** Detects members that keep restarting although the group makes progress. */
export const flapping: Rule = (group) => {
  const verdict = flappingVerdict(group)
  return verdict === undefined ? undefined : withSideEffects(group, verdict)
}

/** Attributes all lag to frequent rebalances, except for partitions that are stuck although others are advancing. */
function withSideEffects({ open, stuck }: Case, verdict: Verdict): Verdict {
  const lagging = open.filter(({ partition }) => partition.unread !== null)
  return {
    ...verdict,
    partitions: partitionsOf(
      stuck.length === lagging.length ? lagging : lagging.filter((entry) => !stuck.includes(entry)),
    ),
    // Keep watching: if a late partition turns out to be stuck, `restartLoop` can give a more specific diagnosis.
    isProvisional: open.some(({ state, isQueued }) => state === 'late' && !isQueued),
  }
}

function flappingVerdict(group: Case): Verdict | undefined {
  const { name, history, at } = group
  const restarts = restartsOf(group)
  const [first, last] = [restarts.at(-minRestarts), restarts.at(-1)]
  if (first === undefined || last === undefined) return undefined
  if (restarts.filter(wasEvicted).length > restarts.length / 2)
    return tooSlow(group, restarts, [], `${name} is rebalancing repeatedly`)
  const observations = observeExits(group, restarts)
  const steady = history?.lives.find(({ from, to }) => from < first.to && (to ?? at) > last.to)
  if (steady !== undefined)
    return {
      cause: 'rebalances',
      health: 'unhealthy',
      sentences: [
        `${name} is rebalancing repeatedly, because consumers such as ${formatClient(last)} keep joining and leaving.`,
        'Each rebalance moves partitions between the members. Check the log of that client, and keep it running or give it a separate group.',
      ],
      observations: [...observations, `${formatClient(steady)} was a member throughout.`],
      remedies: [membersRemedy(group)],
    }
  const crashes = restarts.filter(({ ending }) => ending === 'disconnected')
  const wasEverEmpty = runsOf(group).some(({ to }) => to >= first.to && to <= at)
  if (wasEverEmpty && crashes.length <= restarts.length / 2) return undefined
  return {
    cause: 'members exit repeatedly',
    health: 'unhealthy',
    sentences: [`The consumers of ${name} keep being replaced, and each replacement interrupts the group.`],
    observations,
    possibleCauses: [
      'The application crashes or is killed, and is then restarted. Check its exit code and its log.',
      'The application exits without closing its consumer, or two instances share a group.instance.id and fence each other. Check its shutdown code and its configuration.',
      ...(crashes.length === 0 ? [blockedHandler] : []),
    ],
  }
}

/** Detects frequent rebalances that no joining or leaving member accounts for. */
export const rejoining: Rule = (group) => {
  const { name, at, history } = group
  const times = (history?.rebalances ?? []).filter((time) => time > at - recentMs)
  const changes = (history?.lives ?? [])
    .flatMap(({ from, to }) => [from, to ?? 0])
    .filter((time) => time > at - recentMs)
  // With cooperative rebalancing, each change of membership takes two generations.
  if (times.length < 2 * changes.length + 5 || at > expectedBy(times.slice(-5))) return undefined
  return withSideEffects(group, {
    cause: 'rebalances',
    health: 'unhealthy',
    sentences: [`${name} is rebalancing repeatedly, although its members stay the same.`],
    observations: [
      `There have been ${count(times.length)} rebalances since ${formatTime(times[0] ?? at, at)}, but a member joined or left only ${formatTimes(changes.length)}.`,
    ],
    possibleCauses: [
      'A consumer keeps changing its subscription or requesting a rebalance. Its log shows the reason for each one.',
      'Topics that match the subscription keep being created, deleted or extended.',
    ],
    remedies: [membersRemedy(group)],
  })
}

/** Returns by how many offsets the group advanced during a run. */
function advanceIn({ partitions }: Case, { from, to }: Run): number {
  return partitions.reduce((total, { commits, start }) => {
    const offsetAt = (time: number): number => commits.findLast(({ at }) => at <= time)?.offset ?? start ?? 0
    return total + offsetAt(to) - offsetAt(from - 1)
  }, 0)
}

/** Recognizes an application that runs repeatedly, commits its work and exits. Its lag between runs is normal. */
export const scheduledJob: Rule = (group) => {
  const { name, at, open } = group
  const runs = runsOf(group).slice(-6)
  const ended = runs.filter(({ to }) => to < Infinity)
  const [first, last] = [runs[0], ended.at(-1)]
  if (first === undefined || last === undefined || at > expectedBy(runs.map(({ from }) => from))) return undefined
  const periodMs = ((runs.at(-1)?.from ?? 0) - first.from) / (runs.length - 1)
  const runMs = median(ended.map(({ from, to }) => to - from)) ?? 0
  // Two runs are a pattern only if the pause between them is too long for a restart.
  if (ended.length < 2 || (ended.length < minRestarts && periodMs < 1.5 * runMs)) return undefined
  const current = runs.find(({ to }) => to === Infinity)
  if (current !== undefined && at - current.from > 2 * runMs + 20_000) return undefined
  const isMissed = ({ state, since, isQueued }: Assigned): boolean =>
    state !== 'onTime' && !isQueued && since < (ended.at(-2)?.from ?? 0)
  const entries = open.filter((entry) => !isMissed(entry))
  const partitions = partitionsOf(entries)
  if (!partitions.some(({ commits }) => movesOf(commits).length > 1)) return undefined
  const advance = advanceIn(group, last)
  const isBehind = partitions.some(({ unread }) => unread !== null && (unread.timestamp ?? 0) < last.from)
  const trend = isBehind && partitions.some(hasBacklog) ? trendOf(partitions, periodMs) : undefined
  const observations = [
    `The group has had members ${formatTimes(runs.length)} since ${formatTime(first.from, at)}, about every ${duration(periodMs)} and typically for ${duration(runMs)}.`,
    `The last complete run ended at ${formatTime(last.to, at)} and advanced the committed offsets by ${count(advance)}.`,
    `The lag is ${count(lagOf(partitions))}${isBehind ? ', which includes records from before that run' : ''}.`,
  ]
  const facts = { observations, partitions, remedies: isBehind ? [lagRemedy(group)] : [] }
  const possibleCauses = [
    'The application is a job that limits its work per run. In that case, it exits normally, and it needs a higher limit or more runs if the lag does not shrink.',
    'The application fails soon after each start, for example because a database is down, and is restarted. In that case, its exit code and its log show the error.',
  ]
  const hasLargeSteps = advance > 1
  const endsCleanly = group.exits.slice(-ended.length).every(({ ending }) => ending === 'left' || ending === 'unknown')
  if (trend?.direction === 'growing')
    return {
      ...facts,
      cause: 'slower than what arrives',
      health: 'unhealthy',
      possibleCauses,
      sentences: [
        `${name} is falling behind: it runs only briefly, and each run consumes fewer records than have arrived since the previous run.`,
      ],
    }
  if (isBehind && !(hasLargeSteps && endsCleanly && trend?.direction !== 'rising'))
    return {
      ...facts,
      cause: 'members exit repeatedly',
      health: 'uncertain',
      possibleCauses,
      sentences: [`The consumers of ${name} keep leaving the group before they reach the end of their partitions.`],
    }
  return {
    ...facts,
    cause: 'scheduled job',
    health: 'healthy',
    sentences: [
      `${name} behaves like a scheduled job: it starts, commits ${isBehind ? 'a part of its backlog' : 'the records that have arrived'} and leaves, so lag between its runs is normal.`,
      'If the application is meant to run continuously, check its log for the reason why it exits.',
    ],
  }
}
