/** The events that the mixed workload adds to a history. It records findings and statistics, but no single records. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { type AnomalyKind, anomalyKinds } from '../anomaly.ts'
import { isNumber, isText, listOf, objectOf, type Shape } from '../event-shape.ts'

/** An anomaly in a tenant's topic. */
export interface TenantAnomaly {
  readonly kind: AnomalyKind
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
  readonly text: string
}

/** The latency of a tenant's operations. */
export interface TenantLatency {
  readonly tenant: string
  readonly count: number
  /** The number of operations that failed, or were not started because too many were in flight. */
  readonly failed: number
  readonly p50Ms: Millis
  readonly p99Ms: Millis
  readonly maxMs: Millis
}

/** The statistics of a period of time. A value is null if it could not be measured. */
export interface Period {
  readonly fromMs: Millis
  readonly toMs: Millis
  readonly tenants: readonly TenantLatency[]
  /** The size of the acknowledged records, before compression and replication. */
  readonly writtenBytes: number
  /** The mean size of all data directories together. */
  readonly diskBytes: number | null
  /** The mean size of all replicas together, as the brokers reported it at the same times. */
  readonly retainedBytes: number | null
  /** The highest resident memory of any node. */
  readonly memoryBytes: number | null
  /** The highest number of open file descriptors of any node. */
  readonly descriptors: number | null
}

/** The time from the end of a fault until all replicas were in sync, and had all earlier records. */
export interface CatchUp {
  readonly fault: string
  readonly ms: Millis
}

/** An event of the mixed workload. `window` has the statistics of one time window, and `total` of the whole run. */
export type MixedEvent = { readonly t: Millis } & (
  | { readonly e: 'anomaly'; readonly anomaly: TenantAnomaly }
  | { readonly e: 'caughtUp'; readonly catchUp: CatchUp }
  | { readonly e: 'window' | 'total'; readonly period: Period }
)

/** The statistics of a run. */
export interface MixedReport {
  /** The statistics of the whole run, or null if the history is incomplete. */
  total: Period | null
  readonly windows: Period[]
  readonly catchUps: CatchUp[]
}

const isMeasurement = (value: unknown): boolean => value === null || isNumber(value)
const period = objectOf({
  fromMs: isNumber,
  toMs: isNumber,
  tenants: listOf(
    objectOf({ tenant: isText, count: isNumber, failed: isNumber, p50Ms: isNumber, p99Ms: isNumber, maxMs: isNumber }),
  ),
  writtenBytes: isNumber,
  diskBytes: isMeasurement,
  retainedBytes: isMeasurement,
  memoryBytes: isMeasurement,
  descriptors: isMeasurement,
})
const kind = (value: unknown): boolean => typeof value === 'string' && Object.hasOwn(anomalyKinds, value)

/** Validators for the events. */
export const mixedShapes: Readonly<Record<MixedEvent['e'], Shape>> = {
  anomaly: {
    t: isNumber,
    anomaly: objectOf({ kind, topic: isText, partition: isNumber, offset: isNumber, text: isText }),
  },
  caughtUp: { t: isNumber, catchUp: objectOf({ fault: isText, ms: isNumber }) },
  window: { t: isNumber, period },
  total: { t: isNumber, period },
}
