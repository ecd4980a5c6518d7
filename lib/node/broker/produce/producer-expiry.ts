/** Removes the state of producers that no longer write. */
import type { AgingClock, Timer } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import type { LocalReplicas } from '../local-replicas.ts'

/** `producer.id.expiration.ms` and `producer.id.expiration.check.interval.ms` */
export interface ProducerExpiryOptions {
  readonly producerExpirationMs: Millis
  readonly producerExpirationCheckMs: Millis
}

/** Periodically expires the state of idle producers. */
export class ProducerExpiry {
  readonly #replicas: LocalReplicas
  readonly #clock: AgingClock
  readonly #options: ProducerExpiryOptions
  #timer: Timer

  constructor(replicas: LocalReplicas, clock: AgingClock, options: ProducerExpiryOptions) {
    this.#replicas = replicas
    this.#clock = clock
    this.#options = options
    this.#timer = this.#schedule()
  }

  #schedule(): Timer {
    return this.#clock.after(this.#options.producerExpirationCheckMs, () => {
      const { producerExpirationMs } = this.#options
      for (const partition of this.#replicas.all())
        partition.expireProducers(this.#clock.past(producerExpirationMs, partition.config.savedPeriods))
      this.#timer = this.#schedule()
    })
  }

  close(): void {
    this.#timer.cancel()
  }
}
