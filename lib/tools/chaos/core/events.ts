/**
 * The events of a run's history, one per line as JSON. Consecutive records share an event, so that a history of a
 * million records stays readable. Times are milliseconds since the start of the run.
 */
import type { Epoch, LeaderEpoch, Millis, NodeId, Offset, Timestamp } from '../../../common/ids.ts'
import { integerFrom, isNumber, isText, isTruth, listOf, objectOf, parseShaped, type Shape } from './event-shape.ts'
import { type MixedEvent, mixedShapes } from './mixed/events.ts'
import { type AdminEvent, adminShape } from './admin/operations.ts'
import { type GroupEvent, groupShapes } from './group-checker.ts'

/** The start of a run, with the parameters needed to repeat it. */
export interface BegunEvent {
  readonly e: 'begun'
  readonly version: 1
  readonly seed: number
  readonly seconds: number
  readonly kinds: readonly string[]
  readonly topic: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly minInsyncReplicas: number
  readonly nodes: readonly NodeId[]
  readonly wallClock: Timestamp
  /** Absent in histories of earlier versions, which had only the workload `records`. */
  readonly workload?: WorkloadKind
  /** Set if the brokers are not Samsa, in which case the anomalies in `samsaOnlyAnomalies` are ignored. */
  readonly isPeer?: boolean
  /** A longer pause of any client is an anomaly. */
  readonly maxOutageMs?: Millis
  /** Absent for acks=all. */
  readonly acks?: 1
  readonly isUnclean?: boolean
  /** The ways in which the cluster's own settings are weaker. */
  readonly warnings?: readonly string[]
  /** The time after which the cluster reacts to a silent broker. Absent in the histories of earlier releases. */
  readonly sessionTimeoutMs?: Millis | undefined
  /** Set for a deliberate baseline, which can pass although no fault has had an effect. */
  readonly allowsNoEffect?: boolean
  /** The cluster, as a phrase for the verdict. Absent in the histories of earlier releases. */
  readonly cluster?: string
  /** The nodes that have a rack. */
  readonly racks?: readonly { readonly id: NodeId; readonly rack: string }[]
  /** Set if the run has seen the cluster only through the protocol, and has repaired nothing. */
  readonly isRemote?: boolean
}

/** The workloads of a run. All of them include the plain records of the first. */
export const workloadKinds = ['records', 'transactions', 'mixed', 'groups', 'admin', 'engine'] as const

/** A workload. */
export type WorkloadKind = (typeof workloadKinds)[number]

interface RecordRun {
  readonly t: Millis
  /** The index of the producer. */
  readonly producer: number
  readonly partition: number
  /** The number of the first record. Each producer numbers its records per partition, from 0. */
  readonly seq: number
  readonly count: number
}

/** Records were passed to a producer. */
export interface SentEvent extends RecordRun {
  readonly e: 'sent'
}

/**
 * Records were acknowledged, starting at `offset`. The offset is -1 if the response did not include it, as after some
 * retries.
 */
export interface AckedEvent extends RecordRun {
  readonly e: 'acked'
  readonly offset: Offset
}

/** Sending records failed. Unless the failure is `certain`, the records may have been stored. */
export interface FailedEvent extends RecordRun {
  readonly e: 'failed'
  readonly error: string
  readonly certain: boolean
}

/** Consecutive records that were read. The producer is -1 for records that this run did not write. */
export type ReadRun = readonly [offset: Offset, producer: number, seq: number, count: number]

interface ReadSpan {
  readonly t: Millis
  readonly reader: string
  readonly partition: number
  /** The first offset of the range, whose exclusive end is `next`. */
  readonly from: Offset
  readonly next: Offset
  /** The high watermark in the response that contained the last of these records. */
  readonly highWatermark: Offset
}

/** Records were read. */
export interface ReadEvent extends ReadSpan {
  readonly e: 'read'
  readonly runs: readonly ReadRun[]
}

/** Records were read again, unchanged; `digest` covers all of them. */
export interface SameEvent extends ReadSpan {
  readonly e: 'same'
  readonly digest: number
}

/** A transaction was assigned its records. This event is written before they are sent. */
export interface TransactionEvent {
  readonly e: 'transaction'
  readonly t: Millis
  readonly id: number
  /** The stage, from 1. The first stage copies the run's topic, and every other stage copies the previous one. */
  readonly stage: number
  readonly processor: string
  /** The records that the transaction copies, identified by their offsets in the run's topic. */
  readonly copies: readonly (readonly [partition: number, first: Offset, count: number])[]
}

/**
 * The state of a transaction changed. `committing` is written before the request, the other states after the response.
 */
export interface TransactionStateEvent {
  readonly e: 'state'
  readonly t: Millis
  readonly id: number
  readonly state: 'committing' | 'committed' | 'aborted'
}

/** Committed records of a stage were read. */
export interface CopiesEvent {
  readonly e: 'copies'
  readonly t: Millis
  readonly reader: string
  readonly stage: number
  readonly partition: number
  /** Consecutive copies that one transaction wrote. `first` is an offset in the run's topic. */
  readonly runs: readonly (readonly [offset: Offset, transaction: number, first: Offset, count: number])[]
}

/** The final reader has read all stages to their ends. */
export interface StagesReadEvent {
  readonly e: 'stagesRead'
  readonly t: Millis
}

/** The run has stopped waiting for records that are in flight. They may still be stored during the final read. */
export interface UnsettledEvent {
  readonly e: 'unsettled'
  readonly t: Millis
}

/** A leader returned its high watermark (ListOffsets, latest). */
export interface MarkEvent {
  readonly e: 'mark'
  /** The time of the response. */
  readonly t: Millis
  /** The time of the request. */
  readonly asked: Millis
  readonly broker: NodeId
  readonly partition: number
  readonly epoch: LeaderEpoch
  readonly highWatermark: Offset
}

/** A partition has changed in the metadata of one broker. */
export interface ViewEvent {
  readonly e: 'view'
  readonly t: Millis
  readonly broker: NodeId
  readonly partition: number
  /** The leader, or -1 if there is none. */
  readonly leader: NodeId
  readonly epoch: LeaderEpoch
  readonly isr: readonly NodeId[]
  /** Absent in the histories of earlier releases. */
  readonly replicas?: readonly NodeId[]
}

/** The metadata quorum has a leader in a newer epoch. The first such event names the controller at the start. */
export interface ControllerEvent {
  readonly e: 'controller'
  readonly t: Millis
  readonly leader: NodeId
  readonly epoch: Epoch
}

/** A node has exited with a fatal error or an abort, at some time before this event. */
export interface CrashEvent {
  readonly e: 'crash'
  readonly t: Millis
  readonly node: NodeId
  readonly reason: string
  /** The node has lost its disk, which a scenario may cause on purpose. */
  readonly isDiskFault: boolean
}

/** A fault was injected. */
export interface FaultEvent {
  readonly e: 'fault'
  readonly t: Millis
  readonly id: number
  readonly kind: string
  readonly nodes: readonly NodeId[]
  /** The other ends of the affected links, if an observed fault names them. */
  readonly peers?: readonly NodeId[]
  /** A description for users. */
  readonly what: string
  /** The id of the fault that this mild fault accompanies. */
  readonly beside?: number
}

/** A fault was healed. */
export interface HealedEvent {
  readonly e: 'healed'
  readonly t: Millis
  readonly id: number
}

/** An error that is expected during faults, such as a rejected request, an unreachable broker or a failed injection. */
export interface TroubleEvent {
  readonly e: 'trouble'
  readonly t: Millis
  readonly who: string
  readonly error: string
}

/** The end of the run, after all partitions were read completely. */
export interface EndedEvent {
  readonly e: 'ended'
  readonly t: Millis
  readonly reason: 'complete' | 'interrupted'
  /** All nodes are running, all replicas are in sync, and all partitions are writable. */
  readonly recovered: boolean
  /** The reason why a remote cluster has not recovered, if it is known. */
  readonly obstacle?: string | undefined
  /** Whether the high watermarks had reached the log ends before the final read. Earlier releases did not wait. */
  readonly isSettled?: boolean
  /** The number of faults that could not be injected. */
  readonly missedFaults: number
  /** The number of unexpected node exits. */
  readonly crashes: number
  /** The reason why the user's scenario has failed. */
  readonly scenarioFailure?: string | undefined
  /** The start and end offset of each partition, or null if the partition could not be read. */
  readonly ends: readonly (readonly [start: Offset, end: Offset] | null)[]
}

/** A line of the history. */
export type ChaosEvent =
  | BegunEvent
  | SentEvent
  | AckedEvent
  | FailedEvent
  | ReadEvent
  | SameEvent
  | TransactionEvent
  | TransactionStateEvent
  | CopiesEvent
  | StagesReadEvent
  | UnsettledEvent
  | MarkEvent
  | ViewEvent
  | ControllerEvent
  | CrashEvent
  | FaultEvent
  | HealedEvent
  | TroubleEvent
  | MixedEvent
  | AdminEvent
  | GroupEvent
  | EndedEvent

/** The name of the reader that reads everything at the end of a run. */
export const finalReader = 'final'

/** Encodes an event as one line, without the line break. */
export function encodeEvent(event: ChaosEvent): string {
  return JSON.stringify(event)
}

/** Parses a line of the history. Returns undefined if it is not a valid event. */
export function parseEvent(line: string): ChaosEvent | undefined {
  return parseShaped<ChaosEvent>(line, shapes)
}

const isRun = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.length === 4 &&
  integerFrom(0)(value[0]) &&
  integerFrom(-1, 1000)(value[1]) &&
  integerFrom(0)(value[2]) &&
  integerFrom(1)(value[3])
const isCopyRun = (value: unknown): boolean =>
  Array.isArray(value) && value.length === 4 && value.slice(0, 3).every(integerFrom(0)) && integerFrom(1)(value[3])
const isEnd = (value: unknown): boolean =>
  value === null || (listOf(integerFrom(0))(value) && (value as unknown[]).length === 2)

const partition = integerFrom(0, 10_000)
const records: Shape = {
  t: isNumber,
  producer: integerFrom(0, 1000),
  partition,
  seq: integerFrom(0),
  count: integerFrom(1),
}
const span: Shape = {
  t: isNumber,
  reader: isText,
  partition,
  from: integerFrom(0),
  next: integerFrom(0),
  highWatermark: integerFrom(-1),
}

/** Validators for the events that are common to all kinds of runs. */
export const faultShapes = {
  fault: {
    t: isNumber,
    id: isNumber,
    kind: isText,
    nodes: listOf(isNumber),
    peers: (value: unknown) => value === undefined || listOf(isNumber)(value),
    what: isText,
    beside: (value: unknown) => value === undefined || isNumber(value),
  },
  healed: { t: isNumber, id: isNumber },
  trouble: { t: isNumber, who: isText, error: isText },
} as const

const shapes: Readonly<Record<ChaosEvent['e'], Shape>> = {
  begun: {
    version: (value) => value === 1,
    seed: isNumber,
    seconds: isNumber,
    kinds: listOf(isText),
    topic: isText,
    partitions: integerFrom(1, 10_000),
    replicationFactor: integerFrom(1),
    minInsyncReplicas: integerFrom(1),
    nodes: listOf(isNumber),
    wallClock: isNumber,
    workload: (value) => value === undefined || workloadKinds.some((kind) => kind === value),
    isPeer: (value) => value === undefined || isTruth(value),
    warnings: (value) => value === undefined || listOf(isText)(value),
    maxOutageMs: (value) => value === undefined || isNumber(value),
    sessionTimeoutMs: (value) => value === undefined || isNumber(value),
    cluster: (value) => value === undefined || isText(value),
    racks: (value) => value === undefined || listOf(objectOf({ id: isNumber, rack: isText }))(value),
  },
  sent: records,
  acked: { ...records, offset: integerFrom(-1) },
  failed: { ...records, error: isText, certain: isTruth },
  read: { ...span, runs: listOf(isRun) },
  same: { ...span, digest: isNumber },
  transaction: {
    t: isNumber,
    id: integerFrom(0),
    stage: integerFrom(1, 100),
    processor: isText,
    copies: listOf(
      (value) =>
        Array.isArray(value) &&
        value.length === 3 &&
        partition(value[0]) &&
        integerFrom(0)(value[1]) &&
        integerFrom(1)(value[2]),
    ),
  },
  state: {
    t: isNumber,
    id: integerFrom(0),
    state: (value) => value === 'committing' || value === 'committed' || value === 'aborted',
  },
  copies: { t: isNumber, reader: isText, stage: integerFrom(1, 100), partition, runs: listOf(isCopyRun) },
  stagesRead: { t: isNumber },
  unsettled: { t: isNumber },
  mark: { t: isNumber, asked: isNumber, broker: isNumber, partition, epoch: isNumber, highWatermark: integerFrom(-1) },
  view: {
    t: isNumber,
    broker: isNumber,
    partition,
    leader: isNumber,
    epoch: isNumber,
    isr: listOf(isNumber),
    replicas: (value) => value === undefined || listOf(isNumber)(value),
  },
  controller: { t: isNumber, leader: isNumber, epoch: isNumber },
  crash: { t: isNumber, node: isNumber, reason: isText, isDiskFault: isTruth },
  ...faultShapes,
  ...mixedShapes,
  ...groupShapes,
  admin: adminShape,
  ended: {
    t: isNumber,
    reason: (value) => value === 'complete' || value === 'interrupted',
    recovered: isTruth,
    missedFaults: integerFrom(0),
    crashes: integerFrom(0),
    ends: listOf(isEnd),
  },
}
