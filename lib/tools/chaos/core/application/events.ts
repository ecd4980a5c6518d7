/**
 * The events of a run against the user's application, one per line of its history. Fault events are the same as in
 * other runs. Times are milliseconds since the start of the run.
 */
import type { Millis, NodeId, Offset, Timestamp } from '../../../../common/ids.ts'
import type { TopicDurability } from '../durability.ts'
import { integerFrom, isNumber, isText, isTruth, listOf, objectOf, parseShaped, type Shape } from '../event-shape.ts'
import { type FaultEvent, faultShapes, type HealedEvent, type TroubleEvent } from '../events.ts'

/** The delivery guarantees that an application can be tested for. */
export const expectations = ['exactly-once', 'at-least-once', 'at-most-once'] as const

/** A delivery guarantee. */
export type Expectation = (typeof expectations)[number]

/** The number of outputs of one record in each output topic, followed by its number of `--result` lines. */
export type OutputCounts = readonly number[]

/** The normal behaviour of an application, as observed in the run without faults. */
export interface Behaviour {
  /** The output counts that occurred for each kind of input record. */
  readonly outputs: readonly (readonly OutputCounts[])[]
  /** Whether the outputs of one key must be in the order of their inputs. */
  readonly isOrdered: boolean
}

/** The steps that an application takes without faults, and its pace. */
export interface Profile {
  readonly steps: readonly string[]
  /** The values of `acks` that its producers use. */
  readonly acks: readonly number[]
  /** The time between two commits. */
  readonly commitMs: Millis
  /** The median time from an input to its output. */
  readonly latencyMs: Millis
  /** The number of requests that one record causes, by dependency. */
  readonly calls?: Readonly<Record<string, number>>
  /** The dependencies that speak HTTP without TLS. */
  readonly http?: readonly string[]
}

/** `--state` prints the rows of the state. `--check` prints its problems, so a correct state has no rows. */
export type StateOption = '--state' | '--check'

/** The start of a run, with the parameters needed to repeat it. */
export interface ApplicationEvent {
  readonly e: 'application'
  readonly version: 1
  readonly seed: number
  readonly seconds: number
  readonly kinds: readonly string[]
  /** The application's name in messages, such as `billing.js`. */
  readonly name: string
  readonly processes: number
  readonly in: readonly string[]
  readonly out: readonly string[]
  /** The name of the value that links results to input records, such as `id`. */
  readonly match: string
  readonly expect: Expectation
  readonly wallClock: Timestamp
  /** Whether a `--result` command prints results. */
  readonly hasCommand?: boolean
  /** Whether key order is checked even if the application does not preserve it without faults. */
  readonly requiresOrder?: boolean
  /** The behaviour that a run with faults is compared with. */
  readonly normal?: Behaviour
  readonly profile?: Profile
  /** The crash points that the run plans to try. */
  readonly points?: readonly string[]
  /** The fault that the run repeats. Such a run ends as soon as the output is wrong. */
  readonly only?: string | undefined
  /** Whether the run lasts until all crash points were tried. `seconds` is then only a limit. */
  readonly isExhaustive?: boolean | undefined
  /** Whether incomplete coverage fails the run. */
  readonly requiresCoverage?: boolean | undefined
  /** Whether the input is sent to the application itself. Its accepted requests are then the input records. */
  readonly sendsRequests?: boolean
  /** The option whose command checks the final state. */
  readonly stateOption?: StateOption | undefined
}

interface LinkedRecord {
  readonly t: Millis
  /** The value that links a result to its input record. */
  readonly id: string
  readonly key: string | null
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
}

/** An input record was stored. */
export interface InputEvent extends LinkedRecord {
  readonly e: 'input'
  /** The time at which the record was sent. `t` is the time at which it was read back. */
  readonly sent?: Millis
  /** Records of one kind have the same topic and the same sample record, and differ only in their id and key. */
  readonly kind?: number
}

/** A result was stored, and committed if it is part of a transaction. */
export interface ResultEvent extends LinkedRecord {
  readonly e: 'result'
  /** The time at which the application passed the record to its producer. Equals `t` if the timestamp is copied. */
  readonly sent: Millis
  /** A checksum of the key, the value and the headers. */
  readonly checksum?: number
  readonly transactional: boolean
  readonly idempotent: boolean
}

/** The `--result` command printed new lines, which it did not print when it ran at `since`. */
export interface RowsEvent {
  readonly e: 'rows'
  readonly t: Millis
  readonly since: Millis
  readonly ids: readonly string[]
}

/** The ids that the `--result` command printed at the end of the run. */
export interface PrintedEvent {
  readonly e: 'printed'
  readonly t: Millis
  readonly ids: readonly string[]
}

/** A group committed an offset. The offset is -1 if the committed offset was deleted. */
export interface CommitEvent {
  readonly e: 'commit'
  readonly t: Millis
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
}

/** The members of a group after a rebalance, with their partitions, such as `orders/3`. */
export interface MembersEvent {
  readonly e: 'members'
  readonly t: Millis
  readonly group: string
  /** The group's coordinator, or -1 if it is unknown. */
  readonly coordinator: NodeId
  readonly members: readonly {
    readonly id: string
    readonly sessionMs: Millis
    readonly partitions: readonly string[]
  }[]
}

/** A member has departed. Its coordinator reports how: it left, disconnected, or its session expired. */
export interface GoneEvent {
  readonly e: 'gone'
  readonly t: Millis
  readonly group: string
  readonly member: string
  readonly how: string
  readonly reason: string | null
}

/** An event of an application process. Processes are numbered from 1, and `ended` means an unexpected exit. */
export interface ProcessEvent {
  readonly e: 'process'
  readonly t: Millis
  readonly instance: number
  readonly what: 'started' | 'killed' | 'stopping' | 'stopped' | 'paused' | 'resumed' | 'ended'
  readonly code?: number
}

/** The brokers saw a step for the first time. `acks` is -1 except for producers that do not wait for all replicas. */
export interface StepEvent {
  readonly e: 'step'
  readonly t: Millis
  readonly step: string
  readonly acks: number
}

/** A broker sent input records to the application. */
export interface DeliveredEvent {
  readonly e: 'delivered'
  readonly t: Millis
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
  readonly count: number
}

/** A broker did not report its requests, so deliveries shortly before this time may be missing from the history. */
export interface GapEvent {
  readonly e: 'gap'
  readonly t: Millis
}

/** The attempt at a crash point is over. */
export interface PointEvent {
  readonly e: 'point'
  readonly t: Millis
  readonly point: string
  readonly isReached: boolean
}

/** The application's reaction to a send that failed permanently, or `none` for a fault that had no effect. */
export interface EffectEvent {
  readonly e: 'effect'
  readonly t: Millis
  readonly point: string
  readonly effect: 'exited' | 'stopped' | 'continued' | 'none'
}

/** The settings of the application's topics. */
export interface SettingsEvent {
  readonly e: 'settings'
  readonly brokers: number
  readonly topics: readonly TopicDurability[]
  /** The crash points that the user has excluded. */
  readonly skipped: readonly string[]
}

/** The reason why the run stopped waiting for results. */
export type Ending = 'idle' | 'stuck' | 'interrupted'

/** The end of the run, after the last result was read. */
export interface JudgedEvent {
  readonly e: 'judged'
  readonly t: Millis
  readonly ending: Ending
  /** The topics in which a transaction was still open. */
  readonly openTransactions?: readonly string[]
  /** Other topics that have received records during the run. */
  readonly elsewhere: readonly string[]
  readonly missedFaults: number
  readonly crashes: number
  /** The number of requests to each dependency since the first record. */
  readonly calls?: Readonly<Record<string, number>>
  /** The dependencies that have received HTTP requests without TLS. */
  readonly http?: readonly string[]
  /** The last error of an application that has accepted no request since the faults ended. */
  readonly rejection?: string | undefined
}

/** The final state was compared with the correct state. This event follows the end of the run. */
export interface ComparedEvent {
  readonly e: 'compared'
  /** The first rows that only the correct state has, and that only the state of this run has. */
  readonly missing: readonly string[]
  readonly unexpected: readonly string[]
  /** The number of such rows, including those that are not listed. */
  readonly differences: number
  /** The last time at which the state was seen to be correct, and the next time at which it was compared. */
  readonly correctAt: Millis
  readonly wrongAt: Millis
}

/** A line of the history. */
export type ApplicationRunEvent =
  | ApplicationEvent
  | InputEvent
  | ResultEvent
  | RowsEvent
  | PrintedEvent
  | CommitEvent
  | MembersEvent
  | GoneEvent
  | ProcessEvent
  | StepEvent
  | DeliveredEvent
  | GapEvent
  | PointEvent
  | EffectEvent
  | SettingsEvent
  | FaultEvent
  | HealedEvent
  | TroubleEvent
  | JudgedEvent
  | ComparedEvent

const isTextOrNull = (value: unknown): boolean => value === null || isText(value)
const optional =
  (isValid: (value: unknown) => boolean) =>
  (value: unknown): boolean =>
    value === undefined || isValid(value)
const isBehaviour = (value: unknown): boolean => {
  if (typeof value !== 'object' || value === null) return false
  const { outputs, isOrdered } = value as Readonly<Record<string, unknown>>
  return listOf(listOf(listOf(integerFrom(0))))(outputs) && isTruth(isOrdered)
}
const isCounts = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.values(value).every(integerFrom(0))
const isProfile = objectOf({
  steps: listOf(isText),
  acks: listOf(isNumber),
  commitMs: isNumber,
  latencyMs: isNumber,
  calls: optional(isCounts),
  http: optional(listOf(isText)),
})
const position: Shape = { topic: isText, partition: integerFrom(0, 100_000), offset: integerFrom(0, 2 ** 53) }
const linkedRecord: Shape = { t: isNumber, id: isText, key: isTextOrNull, ...position }
const isMember = (value: unknown): boolean => {
  if (typeof value !== 'object' || value === null) return false
  const { id, sessionMs, partitions } = value as Readonly<Record<string, unknown>>
  return isText(id) && isNumber(sessionMs) && listOf(isText)(partitions)
}

const shapes: Readonly<Record<ApplicationRunEvent['e'], Shape>> = {
  application: {
    version: (value) => value === 1,
    seed: isNumber,
    seconds: isNumber,
    kinds: listOf(isText),
    name: isText,
    processes: integerFrom(1, 1000),
    in: listOf(isText),
    out: listOf(isText),
    match: isText,
    expect: (value) => expectations.some((expectation) => expectation === value),
    wallClock: isNumber,
    hasCommand: optional(isTruth),
    requiresOrder: optional(isTruth),
    normal: optional(isBehaviour),
    profile: optional(isProfile),
    points: optional(listOf(isText)),
    only: optional(isText),
    isExhaustive: optional(isTruth),
    requiresCoverage: optional(isTruth),
    sendsRequests: optional(isTruth),
    stateOption: optional((value) => value === '--state' || value === '--check'),
  },
  input: { ...linkedRecord, sent: optional(isNumber), kind: optional(integerFrom(0, 1_000_000)) },
  result: {
    ...linkedRecord,
    sent: isNumber,
    checksum: optional(isNumber),
    transactional: isTruth,
    idempotent: isTruth,
  },
  rows: { t: isNumber, since: isNumber, ids: listOf(isText) },
  printed: { t: isNumber, ids: listOf(isText) },
  commit: { t: isNumber, group: isText, ...position, offset: integerFrom(-1, 2 ** 53) },
  members: { t: isNumber, group: isText, coordinator: isNumber, members: listOf(isMember) },
  gone: { t: isNumber, group: isText, member: isText, how: isText, reason: isTextOrNull },
  process: { t: isNumber, instance: integerFrom(1, 1001), what: isText },
  step: { t: isNumber, step: isText, acks: isNumber },
  delivered: { t: isNumber, ...position, count: integerFrom(1, 2 ** 53) },
  gap: { t: isNumber },
  point: { t: isNumber, point: isText, isReached: isTruth },
  effect: { t: isNumber, point: isText, effect: isText },
  settings: {
    brokers: integerFrom(1),
    topics: listOf(objectOf({ name: isText, replicationFactor: isNumber, minInsyncReplicas: isNumber })),
    skipped: listOf(isText),
  },
  ...faultShapes,
  judged: {
    t: isNumber,
    ending: isText,
    openTransactions: optional(listOf(isText)),
    elsewhere: listOf(isText),
    missedFaults: isNumber,
    crashes: isNumber,
    calls: optional(isCounts),
    http: optional(listOf(isText)),
    rejection: optional(isText),
  },
  compared: {
    missing: listOf(isText),
    unexpected: listOf(isText),
    differences: integerFrom(0),
    correctAt: isNumber,
    wrongAt: isNumber,
  },
}

/** Parses a line of the history. Returns undefined if it is not a valid event. */
export function parseApplicationEvent(line: string): ApplicationRunEvent | undefined {
  return parseShaped<ApplicationRunEvent>(line, shapes)
}
