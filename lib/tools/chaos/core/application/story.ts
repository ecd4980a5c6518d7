/**
 * Explains why a record has no result or duplicate results, based on the offset commits and on the application and node
 * events between them. A cause is reported only if the history rules out all other causes.
 */
import type { Millis } from '../../../../common/ids.ts'
import { nodeNames } from '../../../../common/enumeration.ts'
import { duration } from '../../../../common/quantities.ts'
import type { Cause } from './advice.ts'
import type { InputEvent, ProcessEvent, ResultEvent } from './events.ts'
import { type Observation, placeName, type SeenFault } from './observation.ts'

/** An entry in the timeline that is shown to the user. */
export interface Moment {
  readonly t: Millis
  readonly text: string
}

/** The timeline of a record, and the cause of its problem if that is certain. */
export interface Explanation {
  readonly cause: Cause | undefined
  readonly story: readonly Moment[]
}

/** The tolerance for comparing timestamps of different processes on one machine. */
const precisionMs: Millis = 5

/** The maximum time between the death of a process and the storing of its last commit. */
const lateMs: Millis = 2000

const isDown = ({ what }: ProcessEvent): boolean => what === 'killed' || what === 'stopping' || what === 'ended'

/** Explains why a record has two results. `first` was sent before `second`. */
export function explainDoubled(
  seen: Observation,
  input: InputEvent,
  first: ResultEvent,
  second: ResultEvent,
): Explanation {
  const partitionName = placeName(input)
  const late = explainLate(seen, partitionName, first, second) ?? explainExpired(seen, input, first, second)
  if (late !== undefined) return late
  const sent = { t: first.sent, text: `its output was sent (${where(first)})` }
  const again = { t: second.sent, text: `its output was sent again (${where(second)})` }
  const resumed = lastBefore(
    [...seen.processes.filter(({ what }) => what === 'started'), ...seen.rebalancesOf(partitionName)].sort(byTime),
    second.sent,
  )
  const isReread =
    resumed !== undefined && resumed.t > first.sent - precisionMs && seen.groupOf(partitionName) !== undefined
  if (!isReread) return explainRepeated(seen, first, second)
  const commit = lastBefore(seen.commitsOf(partitionName), resumed.t)
  if (commit !== undefined && commit.offset > input.offset) return { cause: undefined, story: [sent, again] }
  const interruption = interruptionOf(seen, input, first.sent, resumed.t)
  const cause = first.transactional && second.transactional ? 'offsets-outside' : 'no-transaction'
  const committed =
    commit === undefined
      ? `no offset of ${partitionName} was committed`
      : `${partitionName} was committed only up to ${commit.offset}`
  const reread = {
    t: second.sent,
    text: `${committed}, so the record was reprocessed and its output sent again (${where(second)})`,
  }
  return { cause, story: [sent, ...interruption, reread] }
}

/**
 * Detects a zombie: a process was paused, lost its partitions, and then continued with the records that it had fetched.
 */
function explainLate(
  seen: Observation,
  partitionName: string,
  first: ResultEvent,
  second: ResultEvent,
): Explanation | undefined {
  const resumed = seen.processes.find(
    ({ t, what }) => what === 'resumed' && t > first.sent - precisionMs && t < second.sent + precisionMs,
  )
  const paused = lastBefore(
    seen.processes.filter(({ what, instance }) => what === 'paused' && instance === resumed?.instance),
    resumed?.t ?? 0,
  )
  if (resumed === undefined || paused === undefined || paused.t > first.sent) return undefined
  const removal = removalsOf(seen, partitionName).find(({ t }) => t >= paused.t && t <= resumed.t)
  if (removal === undefined) return undefined
  const name = processName(seen, resumed.instance)
  const longer = `${duration(resumed.t - paused.t)}, longer than its session timeout of ${duration(removal.sessionMs)}`
  const story = [
    { t: paused.t, text: `${name} was paused for ${longer}` },
    { t: first.sent, text: `another process was assigned ${partitionName} and sent the output (${where(first)})` },
    {
      t: second.sent,
      text: `${name} resumed with the records it had fetched and sent the output too (${where(second)})`,
    },
  ]
  return { cause: first.transactional && second.transactional ? 'not-fenced' : 'no-transaction', story }
}

/** Explains a duplicate for which the record was not consumed again. The producer may have retried a request. */
function explainRepeated(seen: Observation, first: ResultEvent, second: ResultEvent): Explanation {
  const stored = Math.max(first.t, second.t)
  const sent = { t: first.sent, text: `its output was sent (${where(first)})` }
  const mayBeRetry = !first.idempotent && !second.idempotent && placeName(first) === placeName(second)
  if (!mayBeRetry || faultDuring(seen, first.sent, stored) === undefined) {
    const again = { t: second.sent, text: `its output was sent again (${where(second)})` }
    return { cause: undefined, story: withFault(seen, [sent, again]) }
  }
  const text = `the producer got no response and retried, so the output was stored twice (${where(second)})`
  return { cause: 'not-idempotent', story: withFault(seen, [sent, { t: stored, text }]) }
}

/** Finds the event that kept the application from committing between these times. */
function interruptionOf(seen: Observation, input: InputEvent, from: Millis, to: Millis): readonly Moment[] {
  const down = seen.processes.find((event) => isDown(event) && event.t >= from - precisionMs && event.t <= to)
  if (down !== undefined) return [{ t: down.t, text: processText(seen, down) }]
  const removal = removalsOf(seen, placeName(input)).find(({ t }) => t >= from && t <= to)
  return removal === undefined ? [] : [{ t: removal.t, text: 'the group was rebalanced' }]
}

/**
 * Detects a process that was busy for longer than its session timeout, so that another member read its partition too.
 */
function explainExpired(
  seen: Observation,
  input: InputEvent,
  first: ResultEvent,
  second: ResultEvent,
): Explanation | undefined {
  const partitionName = placeName(input)
  const removal = removalsOf(seen, partitionName).find((candidate) => {
    const { t, sessionMs, member, coordinator } = candidate
    if (t < Math.max(input.t, first.sent - 2 * sessionMs) || t > second.sent) return false
    const gone = seen.gone.find((departure) => departure.member === member)
    // Clients leave the group if the application stops polling, and not all of them report that reason.
    const hasWaited = gone?.how === 'left' && first.t - first.sent > sessionMs / 2
    const isLate = gone?.how === 'expired' || /poll/i.test(gone?.reason ?? '') || hasWaited
    // If the coordinator had a fault, the cause may be lost heartbeats instead.
    const wasCutOff = seen.faults.some(
      ({ t: faultTime, healedAt, nodes }) => faultTime < t && healedAt > t - sessionMs && nodes.includes(coordinator),
    )
    // Only events before the removal matter, because many applications exit when their next commit is rejected.
    const wasDisturbed = seen.processes.some(
      ({ t: eventTime, what }) =>
        eventTime > Math.min(first.sent, t - sessionMs) - precisionMs && eventTime < t && what !== 'started',
    )
    return (
      isLate &&
      !wasCutOff &&
      !wasDisturbed &&
      (lastBefore(seen.commitsOf(partitionName), t)?.offset ?? 0) <= input.offset
    )
  })
  if (removal === undefined) return undefined
  const { t, sessionMs } = removal
  const session = `processing took longer than its session timeout of ${duration(sessionMs)}`
  const story = [
    { t: first.sent, text: `its output was sent (${where(first)})` },
    { t, text: `the member was removed from the group: ${session}` },
    {
      t: second.sent,
      text: `so another member also read ${partitionName} from offset ${input.offset} or earlier (${where(second)})`,
    },
  ]
  return { cause: 'slow-handler', story: withFault(seen, story.sort(byTime), t - sessionMs, t) }
}

/** Returns the rebalances that took a partition away from a departed member. */
function removalsOf(seen: Observation, partitionName: string) {
  const rebalances = seen.rebalancesOf(partitionName)
  return rebalances.flatMap(({ t, members, coordinator }, index) => {
    const owner = rebalances[index - 1]?.members.find(({ partitions }) => partitions.includes(partitionName))
    if (owner === undefined || members.some(({ id }) => id === owner.id)) return []
    return [{ t, member: owner.id, sessionMs: owner.sessionMs, coordinator }]
  })
}

/** Explains why a record has no result although the group has committed past it. */
export function explainMissing(seen: Observation, input: InputEvent): Explanation {
  const partitionName = placeName(input)
  const commits = seen.commitsOf(partitionName)
  const passed = commits.find(({ offset }) => offset > input.offset)
  const skipped = commits[0] === passed ? explainSkipped(seen, input, passed?.t ?? Infinity) : undefined
  if (skipped !== undefined || passed === undefined) return skipped ?? { cause: undefined, story: [] }
  const committed = {
    t: passed.t,
    text: `${partitionName} was committed up to offset ${passed.offset}, before its result was stored`,
  }
  const down = findShutdown(seen, partitionName, passed.t)
  const hasContinued = seen
    .resultsOf(partitionName)
    .some(({ offset, sent }) => offset > input.offset && sent > passed.t && sent < (down?.t ?? Infinity))
  if (down === undefined || (hasContinued && faultDuring(seen, passed.t - 1000, down.t) !== undefined)) {
    const text = 'the application continued with later records'
    const story = hasContinued ? [committed, { t: passed.t, text }] : [committed]
    return { cause: 'not-awaited', story: withFault(seen, story, passed.t) }
  }
  const text = `${processText(seen, down)}, and resumed after this record when it restarted`
  return { cause: inferCommitOrder(seen, partitionName), story: [committed, { t: down.t, text }].sort(byTime) }
}

/** Describes the last known state of the group that should have read the record. */
export function explainUnfinished(seen: Observation, input: InputEvent): Explanation {
  const partitionName = placeName(input)
  const commit = seen.commitsOf(partitionName).at(-1)
  const ended = seen.processes.filter(({ what }) => what === 'ended')
  const last = ended.at(-1)
  const rebalance = seen.rebalancesOf(partitionName).at(-1)
  const isUnassigned =
    rebalance !== undefined && !rebalance.members.some(({ partitions }) => partitions.includes(partitionName))
  const left = `its group has had no member for ${partitionName} since then, though ${processName(seen, 1)} was running`
  const times = ended.length === 1 ? '' : ` (${ended.length} times in all)`
  const story = [
    ...(commit === undefined || commit.t < 0
      ? []
      : [{ t: commit.t, text: `the last commit for ${partitionName} was offset ${commit.offset}` }]),
    ...(last === undefined ? [] : [{ t: last.t, text: `${processText(seen, last)}${times}` }]),
    ...(isUnassigned ? [{ t: rebalance.t, text: left }] : []),
  ]
  return { cause: undefined, story: story.sort(byTime) }
}

/**
 * Returns how the process that owned a partition at time `t` went down, or undefined if it kept running. Its last
 * commit may be stored after that.
 */
function findShutdown(seen: Observation, partitionName: string, t: Millis): ProcessEvent | undefined {
  const downs = seen.processes.filter(isDown)
  if (seen.begun?.processes === 1) {
    const next = seen.processes.find((event) => event.what === 'started' && event.t > t)
    return next === undefined ? undefined : lastBefore(downs, next.t)
  }
  const removal = removalsOf(seen, partitionName).find((candidate) => candidate.t >= t - lateMs)
  const down = removal === undefined ? undefined : lastBefore(downs, removal.t + precisionMs)
  return down !== undefined && down.t >= t - lateMs ? down : undefined
}

/** Detects a group that started at the end of a partition, for which it had no committed offset before `until`. */
function explainSkipped(seen: Observation, input: InputEvent, until: Millis): Explanation | undefined {
  const partitionName = placeName(input)
  const starts = seen.processes.filter(({ t, what }) => what === 'started' && t <= until)
  const lifetimes = starts.flatMap((started, index) => {
    const end = starts[index + 1]?.t ?? until + 1000
    const first = seen.resultsOf(partitionName).find(({ sent }) => sent >= started.t && sent < end)
    return end <= input.t || first === undefined ? [] : [{ started, first }]
  })
  // Prefer the first process that started after the record was stored, or else the one that was running.
  const { started, first } = lifetimes.find((candidate) => candidate.started.t > input.t) ?? lifetimes[0] ?? {}
  // A process that started at the beginning of the partition would have processed this record before later records.
  if (started === undefined || first === undefined || first.offset <= input.offset) return undefined
  const story = [
    { t: input.t, text: `the record was stored in ${partitionName} at offset ${input.offset}` },
    {
      t: started.t,
      text: `${processName(seen, started.instance)} started, found no committed offset for ${partitionName}, and started at the end of the partition`,
    },
  ]
  return { cause: 'began-at-end', story: story.sort(byTime) }
}

/** Determines the cause from whether other results were sent before or after the commits that cover their records. */
function inferCommitOrder(seen: Observation, partitionName: string): Cause {
  const commits = seen.commitsOf(partitionName)
  let [before, after] = [0, 0]
  for (const { offset, sent } of seen.resultsOf(partitionName).slice(0, 1000)) {
    const covering = commits.find((commit) => commit.offset > offset)
    if (covering === undefined || sent < covering.t) before++
    else if (sent > covering.t) after++
  }
  if (after > 4 * before) return 'committed-before-work'
  return before > 4 * after ? 'not-awaited' : 'committed-before-stored'
}

function withFault(
  seen: Observation,
  story: readonly Moment[],
  from = story[0]?.t ?? 0,
  to = story.at(-1)?.t ?? from,
): readonly Moment[] {
  const fault = faultDuring(seen, from, to)
  return fault === undefined ? story : [{ t: fault.t, text: faultText(fault) }, ...story].sort(byTime)
}

function faultDuring(seen: Observation, from: Millis, to: Millis): SeenFault | undefined {
  return seen.faults.findLast(
    ({ t, healedAt, nodes, kind }) => nodes.length > 0 && kind !== 'skew' && t <= to && healedAt >= from,
  )
}

const faultTexts: Readonly<Record<string, string>> = {
  kill: 'killed',
  'kill-all': 'killed',
  stop: 'stopped',
  pause: 'paused',
  isolate: 'isolated from the other nodes',
  'one-way': 'isolated from the other nodes in one direction',
  split: 'isolated from the other nodes',
  slow: 'on a slow network',
  'disk-full': 'out of disk space',
  'disk-slow': 'slowed down by its disk',
}

function faultText({ kind, nodes }: SeenFault): string {
  return `${nodeNames(nodes)} ${nodes.length === 1 ? 'was' : 'were'} ${faultTexts[kind] ?? kind}`
}

function processName({ begun }: Observation, instance: number): string {
  return begun === undefined ? 'the application' : begun.processes === 1 ? begun.name : `process ${instance}`
}

function processText(seen: Observation, { instance, what, code }: ProcessEvent): string {
  const name = processName(seen, instance)
  if (what === 'stopping') return `${name} was asked to stop (SIGTERM)`
  return what === 'ended' ? `${name} exited${code === undefined ? '' : ` with code ${code}`}` : `${name} was killed`
}

const where = (result: ResultEvent): string => `${placeName(result)} @${result.offset}`

const byTime = (a: { readonly t: Millis }, b: { readonly t: Millis }): number => a.t - b.t

function lastBefore<T extends { readonly t: Millis }>(events: readonly T[], t: Millis): T | undefined {
  return events.findLast((event) => event.t <= t)
}
