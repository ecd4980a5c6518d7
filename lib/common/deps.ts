/**
 * Interfaces for the clock, randomness and logging, which are injected rather than global. lib/node/start provides the
 * real implementations, and the simulators provide deterministic ones.
 */
import type { Millis, Timestamp, Uuid } from './ids.ts'
import type { TimeSpan } from './data-age.ts'

/** A timer. `cancel` has no effect after it has fired. */
export interface Timer {
  cancel(): void
}

/** A source of time. `now` is the wall clock and may jump. `monotonic` never decreases; use it for durations. */
export interface Clock {
  now(): Timestamp
  monotonic(): Millis
  /** Calls `callback` once, after at least `delayMs`. The timer does not keep the process alive. */
  after(delayMs: Millis, callback: () => void): Timer
}

/** The clock that determines the age of stored data. Tests can advance it independently of the real clock. */
export interface AgingClock extends Clock {
  /** Returns the timestamp of a record that is `ageMs` old, in a topic that was saved for these periods. */
  past(ageMs: Millis, savedPeriods: readonly TimeSpan[] | undefined): Timestamp
}

/** A source of randomness. */
export interface Random {
  /** A random integer in [0, bound). */
  below(bound: number): number
  /** A random UUID, never zero, and never with a leading dash, which would look like a command line option. */
  uuid(): Uuid
}

/** A structured logger. Pass variable data as fields, and keep the message short. */
export interface Logger {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  fatal(fields: object, message: string): void
  child(fields: object): Logger
}
