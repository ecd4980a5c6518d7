/** Ticks the leaders that have followers which may join the ISR or start lagging. Other partitions cost nothing. */
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import { forEachStep, type Steps } from '../../../common/steps.ts'
import type { Turns } from '../../../io/turns.ts'

/** A replica that needs periodic ticks. */
export interface Ticking {
  /** Returns whether further ticks are needed. */
  tick(): boolean
}

/** The shared tick timer of a node. */
export class ReplicaTicks {
  readonly #clock: Clock
  readonly #turns: Turns
  readonly #intervalMs: Millis
  readonly #replicas = new Set<Ticking>()
  #timer: Timer | undefined
  #closed = false

  constructor(clock: Clock, turns: Turns, intervalMs: Millis) {
    this.#turns = turns
    this.#clock = clock
    this.#intervalMs = intervalMs
  }

  /** Calls `tick` of the replica until it returns false. */
  add(replica: Ticking): void {
    this.#replicas.add(replica)
    if (this.#timer === undefined && !this.#closed) this.#schedule()
  }

  remove(replica: Ticking): void {
    this.#replicas.delete(replica)
  }

  close(): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    this.#timer = this.#clock.after(
      this.#intervalMs,
      () => void this.#turns.hurry('checking followers', this.#tickAll()),
    )
  }

  *#tickAll(): Steps {
    yield* forEachStep([...this.#replicas], (replica) => replica.tick() || this.#replicas.delete(replica))
    this.#timer = undefined
    if (this.#replicas.size > 0 && !this.#closed) this.#schedule()
  }
}
