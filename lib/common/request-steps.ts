/** The steps of an application at which its requests can be intercepted, to inject faults at exact moments. */
import type { ErrorName } from './errors.ts'
import type { Offset } from './ids.ts'

/**
 * The retriable errors to inject for each kind of request, before and after the request has taken effect. An `after`
 * error must mean that the outcome is unknown, or the client could rightly assume that nothing happened.
 */
export const retriableErrors = {
  fetch: { before: 'NOT_LEADER_OR_FOLLOWER', after: 'NOT_LEADER_OR_FOLLOWER' },
  produce: { before: 'NOT_ENOUGH_REPLICAS', after: 'REQUEST_TIMED_OUT' },
  'offset-commit': { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  acknowledge: { before: 'NOT_LEADER_OR_FOLLOWER', after: 'NOT_LEADER_OR_FOLLOWER' },
  'init-txn': { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  'add-partitions': { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  'add-offsets': { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  'txn-offset-commit': { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  'end-txn': { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  join: { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
  sync: { before: 'NOT_COORDINATOR', after: 'COORDINATOR_NOT_AVAILABLE' },
} as const satisfies Readonly<Record<string, Readonly<Record<Phase, ErrorName>>>>

/** A kind of request. */
export type Step = keyof typeof retriableErrors

/** All steps. */
export const steps = Object.keys(retriableErrors) as readonly Step[]

/** `before` a request has taken effect, or `after` it has succeeded but before its response is sent. */
export type Phase = 'before' | 'after'

/** A moment in the handling of a request, such as `after-produce`. */
export type Breakpoint = `${Phase}-${Step}`

/** All breakpoints. */
export const breakpoints: readonly Breakpoint[] = steps.flatMap((step) => [`before-${step}`, `after-${step}`] as const)

/** Splits a breakpoint into its phase and its step. */
export function partsOf(breakpoint: Breakpoint): { readonly phase: Phase; readonly step: Step } {
  const dash = breakpoint.indexOf('-')
  return { phase: breakpoint.slice(0, dash) as Phase, step: breakpoint.slice(dash + 1) as Step }
}

/** A partition that a request or its response refers to. */
export interface RequestedPartition {
  readonly topic: string
  readonly partition: number
  /** The offset to fetch or to commit, the first offset that a response delivers, or -1. */
  readonly offset: Offset
  /** The number of offsets that a response delivers. */
  readonly delivered: number
}

/** The description of a request at a breakpoint. It contains no records. */
export interface RequestFacts {
  readonly breakpoint: Breakpoint
  /** Kafka's name for the API. */
  readonly api: string
  readonly clientId: string | null
  readonly groupId: string | null
  readonly memberId: string | null
  readonly transactionalId: string | null
  /** The `acks` of a Produce request, and -1 for other requests. */
  readonly acks: number
  readonly partitions: readonly RequestedPartition[]
}

/** The outcome of a held request: it continues, its connection is dropped, or it gets an error response. */
export type Release = 'continue' | 'drop' | ErrorName
