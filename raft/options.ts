/**
 * Timeouts and limits, in ticks. lib/node/quorum/replica-options.ts derives them from Kafka's settings in milliseconds.
 */
import type { Random } from '../lib/common/deps.ts'
import type { NodeId, Ticks } from '../lib/common/ids.ts'

/** Randomness for timeouts, and to pick a replica that may know the leader. */
export type RaftRandom = Pick<Random, 'below'>

/** Timeouts and limits. */
export interface RaftOptions {
  /** The minimum election timeout. The actual timeout is random, between this value and twice this value. */
  readonly electionTicks: Ticks
  /**
   * A follower considers its leader lost after this long without a response, plus a random time of up to a quarter of
   * `electionTicks`.
   */
  readonly fetchTimeoutTicks: Ticks
  /** A leader that has not heard from a majority for this long resigns. */
  readonly checkQuorumTicks: Ticks
  /** How long a fetch waits at the leader for new entries. */
  readonly fetchWaitTicks: Ticks
  /** How long to wait for a response before retrying. */
  readonly retryTicks: Ticks
  /** How long a follower waits for its leader after the connection to it has closed. */
  readonly graceTicks: Ticks
  /** Maximum number of entries in one response. */
  readonly maxFetchEntries: number
  /** Nodes to ask for the leader while no voters are known. */
  readonly bootstrap: readonly NodeId[]
}

/** Validates `options`, and returns one message for each error. */
export function optionErrors(options: RaftOptions): readonly string[] {
  const errors: string[] = []
  for (const name of [
    'electionTicks',
    'fetchTimeoutTicks',
    'checkQuorumTicks',
    'fetchWaitTicks',
    'retryTicks',
    'maxFetchEntries',
  ] as const) {
    if (!Number.isSafeInteger(options[name]) || options[name] < 1)
      errors.push(`${name} must be a positive integer, not ${options[name]}`)
  }
  // The timeouts must allow for one fetch that waits at the leader and is then lost, plus its retry.
  const minTimeout = options.fetchWaitTicks + options.retryTicks
  if (options.fetchTimeoutTicks < minTimeout)
    errors.push(`fetchTimeoutTicks must be at least fetchWaitTicks + retryTicks (${minTimeout})`)
  if (options.checkQuorumTicks < minTimeout)
    errors.push(`checkQuorumTicks must be at least fetchWaitTicks + retryTicks (${minTimeout})`)
  return errors
}
