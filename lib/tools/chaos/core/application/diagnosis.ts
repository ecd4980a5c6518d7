/**
 * Finds the possible causes of a record's wrong output. Each rule lists every cause with the condition under which it
 * is consistent with the observations. A cause is certain only if no other cause is consistent and the history contains
 * direct evidence for it.
 */
import type { Millis } from '../../../../common/ids.ts'
import type { Cause } from './advice.ts'
import { faultInFlight } from './attribution.ts'
import { isCrashPoint, poisonPoint } from './crash-points.ts'
import type { InputEvent } from './events.ts'
import type { Reordering } from './key-order.ts'
import { type Observation, type Output, placeName, recordName, sentAt } from './observation.ts'
import { isDown, type PartitionHistory, type Tenure } from './partition-history.ts'
import { callFaultsDuring, nodeFaultsDuring, type Period, sendFaultsDuring } from './story.ts'
import { precisionMs } from './windows.ts'

/** The possible causes, and the period that contains the evidence for them. */
export interface Diagnosis {
  readonly causes: readonly Cause[]
  readonly isCertain: boolean
  readonly period: Period
}

/** Observations about the application as a whole. */
export interface Habits {
  /** Whether all output records were written in transactions. */
  readonly isTransactional: boolean
  /** Whether any output may have been written with acks=0 or acks=1. */
  readonly hasWeakAcks: boolean
  /** Whether the application also writes to topics that may be the input of a later stage. */
  readonly hasStages: boolean
  /** Whether most outputs were sent after the commit of their input. */
  readonly commitsFirst: boolean
  /** Whether the final committed offset of every partition is one record behind the end. */
  readonly commitsOneShort: boolean
  /** The time of the last output, or 0 if there was none. */
  readonly lastOutputAt: Millis
}

/** An input record to diagnose, with its partition's history and the other observations of the run. */
export interface Case {
  readonly seen: Observation
  readonly habits: Habits
  readonly partition: PartitionHistory
  readonly input: InputEvent
}

/** The time for which a fault or a commit may still have an effect, through retries, buffers and leader elections. */
const aftermathMs: Millis = 3000

/** Collects the observations about the application as a whole. */
export function habitsOf(seen: Observation, partitions: readonly PartitionHistory[]): Habits {
  const results = [...seen.results.values()].flat()
  const sentLate = partitions.flatMap(({ inputs, commits }) =>
    inputs.slice(0, 1000).flatMap((input) => {
      const [first] = seen.results.get(input.id) ?? []
      const commit = commits.find(({ offset }) => offset > input.offset)
      return first === undefined || first.sent === first.t || commit === undefined ? [] : [first.sent > commit.t]
    }),
  )
  return {
    isTransactional: results.length > 0 && results.every(({ transactional }) => transactional),
    hasWeakAcks:
      seen.steps.length > 0 ? seen.steps.some(({ acks }) => acks >= 0) : results.some(({ idempotent }) => !idempotent),
    hasStages: seen.judged?.elsewhere.some((topic) => !topic.endsWith('-changelog')) ?? false,
    commitsFirst: sentLate.filter(Boolean).length > 0.8 * sentLate.length,
    lastOutputAt: seen.outputTimes().at(-1) ?? 0,
    commitsOneShort: partitions.every(({ inputs, commits }) => commits.at(-1)?.offset === inputs.at(-1)?.offset),
  }
}

/**
 * Whether each cause is possible. `shown` means that there is direct evidence for the cause, and `true` means only that
 * it cannot be ruled out.
 */
type Fits = Partial<Record<Cause, boolean | 'shown'>>

const shownIf = (condition: boolean): 'shown' | false => condition && 'shown'

function conclude(fits: Fits, fallback: Cause, period: Period): Diagnosis {
  const fitting = (Object.keys(fits) as Cause[]).filter((cause) => fits[cause] !== false)
  const isCertain = fitting.length === 1 && Object.values(fits).includes('shown')
  // The cause `dropped` can rarely be ruled out, so it is reported only if no specific cause fits.
  const specific = fitting.filter((cause) => cause !== 'dropped')
  return { causes: specific.length === 0 ? [fallback] : specific, isCertain, period }
}

/** Diagnoses a record that the application has moved past without writing all of its output. */
export function diagnoseMissing(subject: Case, missing: ReadonlySet<InputEvent>): Diagnosis {
  const { seen, habits, partition, input } = subject
  const from = sentAt(input)
  const [row] = seen.rows.get(input.id) ?? []
  if (row !== undefined && !seen.outputsOf(input).some(({ record }) => record === undefined)) {
    const moments = [{ t: row.t, text: 'the --result command printed a line for the record, but not at the end' }]
    const to = seen.processes.find(({ what, t }) => what === 'started' && t > row.t)?.t ?? row.t
    return conclude({ 'not-durable': 'shown' }, 'dropped', { from, to, moments })
  }
  if (seen.begun?.sendsRequests === true) return diagnoseLostRequest(subject)
  const commit = partition.commits.find(({ offset }) => offset > input.offset)
  const tenures = partition.tenures.filter((each) => each.to > from && each.from <= (commit?.t ?? Infinity))
  // Attribute the loss to the first owner that started reading after this record, or else to the owner that committed
  // past it.
  const skipping = tenures.find((each) => skippedBacklog(subject, each, each === tenures.at(-1)))
  const tenure = skipping ?? tenures.at(-1)
  if (tenure === undefined || partition.concurrentGroups.length > 0) return diagnoseUnattributed(subject)
  const processed = processedDuring(subject, tenure)
  const previous = partition.tenures.findLast((other) => other.from < tenure.from && other.down !== undefined)
  const hasSkipped = skipping !== undefined
  const { down } = tenure
  const wasInProgress =
    !hasSkipped &&
    commit !== undefined &&
    down !== undefined &&
    (down.t - commit.t < aftermathMs || !processed.some(({ offset }) => offset > input.offset))
  const next = processed.find(({ offset }) => offset > input.offset)
  const nextAt = next === undefined ? undefined : seen.outputsOf(next).find(isDuring(tenure))?.to
  // The period in which the output was due. A send may be retried until the commit, even if later records have output.
  const dueFrom = Math.max(from, tenure.from)
  const dueTo = Math.max(dueFrom, hasSkipped ? (nextAt ?? 0) : (commit?.t ?? seen.judged?.t ?? 0))
  const sendFaults = sendFaultsDuring(seen, dueFrom - aftermathMs, dueTo + 500)
  const hasNodeFault = sendFaults.some(({ nodes, kind }) => nodes.length > 0 || kind.endsWith(':failover'))
  const wasPaused = seen.processes.some(({ what, t }) => what === 'resumed' && t >= dueFrom && t <= dueTo + aftermathMs)
  const wasDisturbed = (sendFaults.length > 0 || wasPaused) && !(wasInProgress && habits.commitsFirst)
  const writesTopics = seen.results.size > 0
  const isNewGroup = previous?.owner !== undefined && previous.owner.group !== tenure.owner?.group
  const fits: Fits = {
    'new-group': shownIf(hasSkipped && isNewGroup),
    'began-at-end': shownIf(hasSkipped && !isNewGroup && tenure.committed === undefined),
    'skipped-backlog': shownIf(hasSkipped && tenure.committed !== undefined),
    'committed-before-work': shownIf(wasInProgress && habits.commitsFirst),
    'committed-before-stored': shownIf(wasInProgress && !habits.commitsFirst),
    'marked-before-stored':
      previous !== undefined && wasSkippedOnRetry(subject, previous, tenure, hasSkipped ? missing : new Set()),
    'call-failed': !hasSkipped && callFaultsDuring(seen, dueFrom, dueTo).length > 0,
    'send-failed': wasDisturbed && writesTopics,
    'client-dropped': wasDisturbed && hasNodeFault && writesTopics && !hasSkipped && !wasInProgress,
    'weak-acks': wasDisturbed && sendFaults.length > 0 && habits.hasWeakAcks,
    'aborted-not-rewound': habits.isTransactional && !hasSkipped,
    'lost-state': habits.lastOutputAt < tenure.from,
    'later-stage': habits.hasStages && !hasSkipped,
    // A record that an earlier fault affected may have been lost before the process went down.
    dropped:
      !hasSkipped &&
      (!wasInProgress || (!habits.commitsFirst && (faultInFlight(seen, input)?.healedAt ?? Infinity) < down.t)),
  }
  const moments =
    next === undefined || nextAt === undefined
      ? []
      : [{ t: nextAt, text: `a later record (${recordName(next)}) produced its output` }]
  const to = Math.max(dueTo, commit?.t ?? 0, wasInProgress ? down.t : 0)
  const isSinceStart = hasSkipped || habits.lastOutputAt < tenure.from
  const start = isSinceStart ? Math.min(from, previous?.down?.t ?? 0) : from
  return conclude(fits, 'dropped', { from: Math.min(start, sendFaults.at(-1)?.healedAt ?? start), to, moments })
}

/** Diagnoses an accepted request that lacks output. No offsets show how far the application got with it. */
function diagnoseLostRequest({ seen, habits, input }: Case): Diagnosis {
  const from = sentAt(input)
  const to = Math.max(input.t, faultInFlight(seen, input)?.healedAt ?? 0)
  const hasSendFault = sendFaultsDuring(seen, from - aftermathMs, to).length > 0
  const fits: Fits = {
    'accepted-before-stored': seen.processes.some((event) => isDown(event) && event.t >= from && event.t <= to),
    'send-failed': hasSendFault,
    'weak-acks': hasSendFault && habits.hasWeakAcks,
    'call-failed': callFaultsDuring(seen, from, to).length > 0,
    'outbox-skipped': true,
  }
  return conclude(fits, 'dropped', { from, to })
}

/**
 * Returns whether the record can have been in progress when one owner went down, and then fetched by the next owner.
 * `skipped` are the records that the next owner may have skipped without fetching them.
 */
function wasSkippedOnRetry(subject: Case, previous: Tenure, next: Tenure, skipped: ReadonlySet<InputEvent>): boolean {
  const downAt = previous.down?.t ?? -Infinity
  if (sentAt(subject.input) >= downAt || wasFetched(subject, previous) === false) return false
  // Records that were sent while the application was down cannot have been in progress.
  const resumedAt = processedDuring(subject, next)[0]?.offset ?? Infinity
  const isUnread = (other: InputEvent): boolean =>
    skipped.has(other) && other.offset < resumedAt && sentAt(other) > downAt
  return wasFetched(subject, next) ?? !subject.partition.inputs.some(isUnread)
}

/** Caches the result of `processedDuring`, because consecutive missing records usually fall into the same tenure. */
const processedByTenure = new WeakMap<Tenure, readonly InputEvent[]>()

/** Returns the records for which output was written during a tenure, in offset order. */
function processedDuring({ seen, partition }: Case, tenure: Tenure): readonly InputEvent[] {
  const processed =
    processedByTenure.get(tenure) ?? partition.inputs.filter((input) => seen.outputsOf(input).some(isDuring(tenure)))
  processedByTenure.set(tenure, processed)
  return processed
}

function isDuring(tenure: Tenure): (output: Output) => boolean {
  return ({ to }) => to >= tenure.from - precisionMs && to < tenure.to
}

/** Returns whether an owner fetched the record before `to`, or undefined if the history cannot tell. */
function wasFetched({ seen, input }: Case, tenure: Tenure, to = tenure.to): boolean | undefined {
  const end = Math.min(to, tenure.to)
  if (seen.deliveriesOf(input).some((t) => t >= tenure.from && t <= end)) return true
  return seen.hasAllDeliveries(tenure.from, end) ? false : undefined
}

/** Returns whether the owner wrote no output for the records that were waiting when it got the partition. */
function skippedBacklog(subject: Case, tenure: Tenure, isLast: boolean): boolean {
  const { partition, input } = subject
  const isFetched = wasFetched(subject, tenure)
  if (isFetched === true) return false
  const firstWaiting = partition.inputs.find(({ offset }) => offset >= (tenure.committed ?? 0))
  // A consumer looks up the end offset some time after the assignment, so it may also skip later records. Without an
  // earlier backlog, only the deliveries can show that.
  const hasBacklog = firstWaiting !== undefined && (firstWaiting.t <= tenure.from || isFetched === false)
  if (!hasBacklog || sentAt(input) > tenure.from + aftermathMs) return false
  const [first] = processedDuring(subject, tenure)
  if (first === undefined) return isLast && tenure.down === undefined
  return first.offset > input.offset && first.t >= tenure.from - precisionMs
}

/** Lists the common causes of missing output if the commits cannot be attributed to the consumer that writes it. */
function diagnoseUnattributed({ partition, input }: Case): Diagnosis {
  const from = sentAt(input)
  const text = `${partition.name} is read by several groups: ${partition.concurrentGroups.slice(0, 5).join(', ')}`
  const moments = partition.concurrentGroups.length > 0 ? [{ t: from, text }] : []
  const causes = ['committed-before-stored', 'began-at-end', 'send-failed'] as const
  return { causes, isCertain: false, period: { from, to: from + aftermathMs, moments } }
}

/** Diagnoses a record with too many outputs. `first` is its first output, and `second` the first one in excess. */
export function diagnoseDoubled(subject: Case, first: Output, second: Output): Diagnosis {
  const { seen, habits, partition, input } = subject
  const { tenures } = partition
  // Find the partition owners that may have written one of the outputs. Such an owner has fetched the record, and was
  // still alive at the earliest time at which the first output can have been written.
  const readers = tenures.filter(
    (each) =>
      each.to >= sentAt(input) &&
      each.from <= second.to + precisionMs &&
      (each.to > first.from - precisionMs || (each.down === undefined && !wasRestarted(seen, each.from, first.from))) &&
      wasFetched(subject, each, second.record?.t ?? second.to) !== false,
  )
  const handovers = readers.slice(1).map((tenure, index) => ({ previous: readers[index], tenure }))
  const handover = handovers.findLast(({ tenure }) => (tenure.committed ?? 0) <= input.offset)
  const { previous, tenure } = handover ?? handovers.at(-1) ?? {}
  const isNewGroup = previous?.owner?.group !== tenure?.owner?.group
  const isReread = handover !== undefined && !isNewGroup
  const [one, other] = [first.record, second.record]
  const period = periodOfDuplicate(subject, first, second, previous)
  if (one === undefined || other === undefined)
    return conclude({ 'not-idempotent-write': handovers.length > 0 ? 'shown' : true }, 'not-idempotent-write', period)
  const isTransactional = one.transactional && other.transactional
  const isOneShort = habits.commitsOneShort && tenure?.committed === input.offset
  const slowness = isReread && !isTransactional ? slownessOf(seen, previous) : false
  const mayBeRetry = !one.idempotent && placeName(one) === placeName(other) && one.checksum === other.checksum
  const isSameSend = first.from === first.to && first.to === second.to
  const hasFault = sendFaultsDuring(seen, first.from - aftermathMs, other.t).length > 0
  // A restart between the two outputs rules out a producer retry. A mere change of the partition's owner does not.
  const isRetry = mayBeRetry && hasFault && !wasRestarted(seen, first.to, second.from)
  if (seen.begun?.sendsRequests === true)
    return conclude({ 'not-idempotent': isRetry, 'application-retry': true }, 'application-retry', period)
  // A consumer that seeks back reads a record again without a handover.
  const isRewound = handovers.length === 0 && seen.deliveriesOf(input).some((t, index) => index > 0 && t <= second.to)
  const fits: Fits = {
    'new-group': shownIf(isNewGroup),
    'slow-handler': slowness,
    'no-transaction': shownIf(isReread && !isTransactional && slowness !== 'shown') || (isRewound && !isTransactional),
    'commit-off-by-one': shownIf(isReread && isTransactional && isOneShort),
    'offsets-outside': shownIf(isReread && isTransactional && !isOneShort),
    'not-fenced': isReread && isTransactional && previous?.down === undefined,
    'ignores-commit': handover === undefined && handovers.length > 0,
    'not-idempotent': isRetry && (isSameSend ? 'shown' : true),
    'application-retry': handover === undefined && !(isRetry && isSameSend),
    'later-stage': handover === undefined && habits.hasStages,
    'independent-consumers':
      partition.concurrentGroups.length > 0 || (tenures[0]?.owner === undefined && seen.begun?.processes !== 1),
  }
  return conclude(fits, 'application-retry', period)
}

/** Returns whether the only process of the application went down in a period. */
function wasRestarted({ begun, processes }: Observation, from: Millis, to: Millis): boolean {
  return begun?.processes === 1 && processes.some(({ what, t }) => what === 'started' && t > from && t <= to)
}

function periodOfDuplicate({ seen, input }: Case, first: Output, second: Output, previous: Tenure | undefined): Period {
  const pause = seen.processes.findLast(({ what, t }) => what === 'paused' && t <= (previous?.removedAt ?? -1))
  const wasOwner = pause !== undefined && previous?.down === undefined && pause.t >= sentAt(input)
  const from = Math.min(first.from, wasOwner ? pause.t : Infinity, previous?.removedAt ?? Infinity)
  return { from: from - precisionMs, to: Math.max(first.to, second.to) + precisionMs }
}

/** Returns whether the owner lost its partition because it was too slow, rather than because of a fault. */
function slownessOf(seen: Observation, tenure: Tenure | undefined): boolean | 'shown' {
  const { owner, removedAt, down } = tenure ?? {}
  if (owner === undefined || removedAt === undefined) return false
  const gone = seen.gone.findLast(({ member }) => member === owner.id)
  const leftAt = Math.min(removedAt, gone?.t ?? Infinity)
  const since = leftAt - owner.sessionMs
  // Many applications exit when their next commit is rejected, so an exit after the removal does not count.
  const wasDisturbed =
    (down !== undefined && down.t <= leftAt + precisionMs) ||
    seen.processes.some(({ what, t }) => what === 'paused' && t <= leftAt && t > since - aftermathMs) ||
    seen.faults.some(
      ({ kind, t, healedAt }) => isCrashPoint(kind) && t <= leftAt + precisionMs && healedAt >= leftAt,
    ) ||
    nodeFaultsDuring(seen, since, leftAt).some(({ nodes }) => nodes.includes(owner.coordinator))
  if (wasDisturbed) return false
  // Clients leave the group if the application stops polling, and not all of them report that reason.
  return gone?.how === 'expired' || /poll/i.test(gone?.reason ?? '') ? 'shown' : gone?.how === 'left'
}

/** Diagnoses a record that the application has neither committed nor moved past. */
export function diagnoseUnfinished({ seen, habits, partition, input }: Case): Diagnosis {
  const to = seen.judged?.t ?? Infinity
  const tenure = partition.tenures.at(-1)
  const commit = partition.commits.findLast(({ t }) => t >= 0)
  const exits = seen.processes.filter(({ what, t }) => what === 'ended' && t > habits.lastOutputAt)
  const open = seen.judged?.openTransactions ?? []
  const keepsExiting = exits.length > 1
  const hasNoOwner = tenure?.owner !== undefined && (tenure.removedAt !== undefined || tenure.down !== undefined)
  const isPoisoned = seen.faults.some(({ kind }) => kind === poisonPoint)
  const fits: Fits = {
    'poison-record': isPoisoned,
    'keeps-exiting': shownIf(keepsExiting),
    'open-transaction': open.length > 0,
    'left-group': shownIf(!keepsExiting && hasNoOwner),
    'began-at-end':
      seen.begun?.sendsRequests !== true &&
      !keepsExiting &&
      !hasNoOwner &&
      commit === undefined &&
      sentAt(input) < (tenure?.from ?? 0),
    'client-blocked':
      !keepsExiting &&
      !hasNoOwner &&
      habits.isTransactional &&
      sendFaultsDuring(seen, habits.lastOutputAt - aftermathMs, habits.lastOutputAt + aftermathMs).some(
        // These faults do not move the coordinator.
        ({ kind }) => !/slow|skew/.test(kind),
      ),
    blocked: !keepsExiting && !hasNoOwner,
  }
  const moments = [
    ...(commit === undefined
      ? []
      : [{ t: commit.t, text: `offset ${commit.offset} of ${partition.name} was committed` }]),
    { t: to, text: `the run ended${open.length > 0 ? `, with an open transaction in ${open.join(', ')}` : ''}` },
  ]
  const from = Math.min(sentAt(input), tenure?.removedAt ?? Infinity, commit?.t ?? Infinity)
  return conclude(fits, 'blocked', { from, to, moments })
}

/** Diagnoses a record whose output was stored after the output of a later record with the same key. */
export function diagnoseReordered({ seen, input }: Case, { result, overtaking }: Reordering): Diagnosis {
  const from = sentAt(input)
  const text = `the output of a later record with the same key was stored first (${recordName(overtaking)})`
  const fits: Fits = {
    concurrent: true,
    'not-idempotent': !result.idempotent && sendFaultsDuring(seen, from - aftermathMs, result.t).length > 0,
  }
  return conclude(fits, 'concurrent', { from, to: result.t, moments: [{ t: overtaking.sent, text }] })
}
