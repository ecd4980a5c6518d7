/**
 * Detects event times that a topic would reject as timestamps. The broker would reject them only at the commit, after
 * they have advanced stream time and made the following records late.
 */
import type { Plan } from './types.ts'
import type { Problem } from './warnings.ts'
import { duration } from '../../../common/quantities.ts'

/** The strictest limit of the topics that a program writes event times to. */
export class FutureTimes {
  /** The wall-clock time at which the task last received records. Nothing is too far ahead while it is unknown. */
  receivedAt = Infinity
  readonly problem: Problem
  readonly #limits: ReadonlyMap<string, number>
  readonly #lowestMs: number

  constructor({ maxAheadMs = new Map<string, number>() }: Plan) {
    this.#limits = maxAheadMs
    this.#lowestMs = Math.min(...maxAheadMs.values())
    const topics = [...maxAheadMs].flatMap(([topic, ms]) => (ms === this.#lowestMs ? `"${topic}"` : []))
    this.problem = {
      summary: 'skipped because the event time is too far in the future',
      remedy: `To accept such times, increase message.timestamp.after.max.ms (now ${this.#lowestMs}) of ${topics.join(' and ')}, and restart the program.`,
    }
  }

  /** Returns the error for a time that this topic would reject, or without a topic, that any of them would reject. */
  errorFor(time: number, topic?: string): Error | undefined {
    const aheadMs = time - this.receivedAt
    if (aheadMs <= this.#lowestMs || (topic !== undefined && aheadMs <= (this.#limits.get(topic) ?? Infinity)))
      return undefined
    return new RangeError(`The event time is ${duration(aheadMs)} in the future. ${this.problem.remedy}`)
  }
}
