/** Builds the first event of a history, which has the parameters that the verdict needs. */
import type { Timestamp } from '../../../common/ids.ts'
import type { ApplicationEvent } from '../core/application/events.ts'
import type { ApplicationDeps, ApplicationRunOptions } from './run-types.ts'

/**
 * The run without faults ends with a burst of records with few distinct keys. The burst reveals output that depends on
 * earlier records with the same key, and whether the application preserves per-key order when it has a backlog.
 */
export const baseline = { seconds: 2, minRecords: 20, passes: 3, burst: 30, keys: 10 } as const

/** Returns the event of a run that starts at `wallClock`. */
export function startEvent(
  options: ApplicationRunOptions,
  deps: ApplicationDeps,
  wallClock: Timestamp,
): ApplicationEvent {
  const { seed, faults, name, workload, out, expect, requiresOrder } = options
  const event = {
    e: 'application',
    version: 1,
    seed,
    seconds: baseline.seconds,
    kinds: [],
    name,
    processes: deps.application.count,
    in: workload.topics,
    out,
    match: workload.match.name,
    expect,
    wallClock,
    hasCommand: deps.results !== undefined,
    sendsRequests: deps.send !== undefined,
    stateOption: deps.state?.option,
    requiresOrder,
  } as const
  if (faults === undefined) return event
  const { durationMs, kinds, normal, profile, points, only, isExhaustive, requiresCoverage } = faults
  return { ...event, seconds: durationMs / 1000, kinds, normal, profile, points, only, isExhaustive, requiresCoverage }
}
