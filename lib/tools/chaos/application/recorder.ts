/** Writes the history of a run against an application, and keeps the events that the verdict needs. */
import { messageOf } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { ApplicationRunEvent } from '../core/application/events.ts'
import { Observation } from '../core/application/observation.ts'

/** The maximum number of expected errors in a history. Further errors are omitted. */
const maxTroubles = 2000

/** The recorder of one history. */
export class ApplicationRecorder {
  readonly seen = new Observation()
  readonly #clock: Clock
  readonly #append: (line: string) => void
  readonly #startedAt: Millis
  #troubles = 0

  constructor(clock: Clock, append: (line: string) => void) {
    this.#clock = clock
    this.#append = append
    this.#startedAt = clock.monotonic()
  }

  /** Milliseconds since the start of the run, with one decimal. */
  now(): Millis {
    return Math.round((this.#clock.monotonic() - this.#startedAt) * 10) / 10
  }

  add(event: ApplicationRunEvent): void {
    this.#append(JSON.stringify(event))
    this.seen.add(event)
  }

  /** Records an error that is expected during faults. */
  trouble(who: string, error: unknown): void {
    if (this.#troubles++ >= maxTroubles) return
    const [text = ''] = messageOf(error).split('\n')
    this.add({ e: 'trouble', t: this.now(), who, error: text.slice(0, 300) })
  }
}
