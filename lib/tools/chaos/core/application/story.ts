/** Builds the timeline of a record. It states only what was observed; diagnosis.ts draws the conclusions. */
import { nodeNames } from '../../../../common/enumeration.ts'
import type { Millis } from '../../../../common/ids.ts'
import { isCallPoint } from './call-points.ts'
import { isCrashPoint } from './crash-points.ts'
import type { InputEvent, ProcessEvent } from './events.ts'
import { type Observation, type Output, recordName, type SeenFault, sentAt } from './observation.ts'
import { byTime, type PartitionHistory, type Tenure } from './partition-history.ts'
import { faultTable, isFaultKind } from '../../../../common/fault-table.ts'

/** An entry in the timeline that is shown to the user. */
export interface Moment {
  readonly t: Millis
  readonly text: string
}

/** The period that is relevant to a diagnosis, and the observations about other records during that period. */
export interface Period {
  readonly from: Millis
  readonly to: Millis
  readonly moments?: readonly Moment[]
}

/** The maximum number of outputs, and of surrounding events, in a timeline. */
const [maxOutputs, maxEvents] = [6, 8]

/** Returns what happened to a record, and to its partition, the application and the nodes during a period. */
export function storyOf(
  seen: Observation,
  partition: PartitionHistory,
  input: InputEvent,
  { from, to, moments = [] }: Period,
): readonly Moment[] {
  const isWithin = ({ t }: Moment): boolean => t >= from && t <= to
  const passing = partition.commits.find(({ offset }) => offset > input.offset)
  const commit = passing === undefined ? [] : [{ t: passing.t, text: commitText(passing.offset, partition) }]
  const events = [
    ...seen.processes
      .filter(({ what }) => what !== 'stopped')
      .map((event) => ({ t: event.t, text: processText(seen, event) })),
    ...seen.faults.flatMap(({ t, kind }) =>
      isCrashPoint(kind) ? [{ t, text: `crash point ${kind} was reached` }] : [],
    ),
    ...partition.tenures.flatMap((tenure) => tenureMoments(seen, partition, tenure)),
  ]
    .filter(isWithin)
    .concat(nodeFaultsDuring(seen, from, to).map((fault) => ({ t: fault.t, text: faultText(fault) })))
    .sort(byTime)
  const omitted = events.length - maxEvents
  const gap = { t: events[maxEvents / 2]?.t ?? 0, text: `(${omitted} events are omitted)` }
  return [
    { t: sentAt(input), text: `the record was sent (${recordName(input)})` },
    ...(seen.begun?.sendsRequests === true
      ? [{ t: input.t, text: 'the application had accepted it, or written output for it' }]
      : []),
    ...seen.deliveriesOf(input).slice(0, maxOutputs).map(deliveryMoment),
    ...seen.outputsOf(input).slice(0, maxOutputs).map(outputMoment),
    ...commit.filter(({ t }) => t <= to),
    ...moments,
    ...(omitted > 1 ? events.toSpliced(maxEvents / 2, omitted, gap) : events),
  ].sort(byTime)
}

/** Returns the node faults that were active at some time in a period. Clock skew does not disturb clients. */
export function nodeFaultsDuring(seen: Observation, from: Millis, to: Millis): readonly SeenFault[] {
  return seen.faults.filter(
    ({ t, healedAt, nodes, kind }) => nodes.length > 0 && kind !== 'skew' && t <= to && healedAt >= from,
  )
}

/** Returns the faults in a period that can make a send fail: node and client faults, and failed Produce requests. */
export function sendFaultsDuring(seen: Observation, from: Millis, to: Millis): readonly SeenFault[] {
  const atProduce = seen.faults.filter(
    ({ t, healedAt, kind }) =>
      /^clients:|-produce:(drop|error|outage|abort|failover|reject)$/.test(kind) && t <= to && healedAt >= from,
  )
  return [...nodeFaultsDuring(seen, from, to), ...atProduce].sort(byTime)
}

/** Returns the faults in a period that can make a request to a dependency fail. */
export function callFaultsDuring(seen: Observation, from: Millis, to: Millis): readonly SeenFault[] {
  return seen.faults.filter(
    ({ t, healedAt, kind }) =>
      isCallPoint(kind) && /:(drop|outage|delay|429|500)$/.test(kind) && t <= to && healedAt >= from,
  )
}

function deliveryMoment(t: Millis, index: number): Moment {
  return { t, text: `the application fetched the record${index === 0 ? '' : ' again'}` }
}

function commitText(offset: number, { name }: PartitionHistory): string {
  return `offset ${offset} of ${name} was committed, which is past the record`
}

function outputMoment({ to: t, record }: Output): Moment {
  if (record === undefined) return { t, text: 'the --result command printed a new line for the record' }
  const verb = record.sent === record.t ? 'appeared' : 'was sent'
  return { t, text: `its output ${verb}${record.transactional ? ' in a transaction' : ''} (${recordName(record)})` }
}

function tenureMoments(seen: Observation, { name }: PartitionHistory, tenure: Tenure): readonly Moment[] {
  const { from, owner, committed, down, removedAt } = tenure
  if (owner === undefined) return []
  const offset = committed === undefined ? 'no committed offset' : `committed offset ${committed}`
  const assigned = { t: from, text: `group "${owner.group}" assigned ${name}, with ${offset}` }
  if (down !== undefined || removedAt === undefined) return [assigned]
  const gone = seen.gone.findLast(({ member }) => member === owner.id)
  const how = gone?.how === 'expired' ? 'timed out and was removed from' : 'left'
  const reason = gone?.how === 'left' && gone.reason !== null && gone.reason !== '' ? `: ${gone.reason}` : ''
  const t = Math.max(from, Math.min(gone?.t ?? removedAt, removedAt))
  return [assigned, { t, text: `the owner of ${name} ${how} the group${reason.slice(0, 100)}` }]
}

function faultText({ kind, nodes, healedAt }: SeenFault): string {
  const until = healedAt === Infinity ? '' : ` (until ${(healedAt / 1000).toFixed(1)} s)`
  return `${nodeNames(nodes)} ${nodes.length === 1 ? 'was' : 'were'} ${isFaultKind(kind) ? faultTable[kind].story : kind}${until}`
}

const processTexts: Readonly<Record<ProcessEvent['what'], string>> = {
  started: 'was started',
  killed: 'was killed',
  stopping: 'was asked to stop (SIGTERM)',
  stopped: 'had stopped',
  paused: 'was paused',
  resumed: 'was resumed',
  ended: 'exited',
}

function processText({ begun }: Observation, { instance, what, code }: ProcessEvent): string {
  const name = begun === undefined ? 'the application' : begun.processes === 1 ? begun.name : `process ${instance}`
  return `${name} ${processTexts[what]}${code === undefined ? '' : ` with code ${code}`}`
}
