/** Sends records to an application that takes its input as requests, instead of reading a topic. */
import type { Clock } from '../../../common/deps.ts'
import { messageOf } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import type { MadeRecord } from '../core/application/sample.ts'
import { delay } from '../../../io/delay.ts'
import { dueAfter, type Feed } from './feeder.ts'
import type { Results } from './results.ts'

/** Sends one record to the application. It rejects unless the application has accepted the record. */
export type SendRequest = (record: MadeRecord) => Promise<void>

/** The requests of one run. A failed request is never retried, because its outcome is unknown. */
export class RequestFeeder {
  readonly #send: SendRequest
  readonly #make: Feed['make']
  readonly #results: Results
  readonly #clock: Clock

  constructor(send: SendRequest, make: Feed['make'], results: Results, clock: Clock) {
    this.#send = send
    this.#make = make
    this.#results = results
    this.#clock = clock
  }

  /** Sends one record at a time until one is accepted. Returns the last error if none is. */
  async probe(limitMs: Millis, isOver: () => boolean): Promise<string | undefined> {
    const deadline = this.#clock.monotonic() + limitMs
    for (; !isOver(); await delay(this.#clock, 200)) {
      const rejection = await this.#sendNext()
      if (rejection === undefined || this.#clock.monotonic() > deadline) return rejection
    }
    return undefined
  }

  /** Sends records until there are enough or `isOver` returns true. A slow application lowers the rate. */
  async feed(
    { rate, count, pace }: Pick<Feed, 'rate' | 'count' | 'pace'>,
    maxInFlight: number,
    isOver: () => boolean,
  ): Promise<void> {
    const inFlight = new Set<Promise<unknown>>()
    let [due, dueAt] = [0, this.#clock.monotonic()]
    for (let sent = 0; sent < count && !isOver(); await delay(this.#clock, 10)) {
      const [current, now] = [pace(), this.#clock.monotonic()]
      due = Math.min(maxInFlight, dueAfter(due, now - dueAt, current, rate))
      dueAt = now
      if (typeof current === 'object') continue
      for (; due >= 1 && inFlight.size < maxInFlight; due--, sent++) {
        const request: Promise<unknown> = this.#sendNext().then(() => inFlight.delete(request))
        inFlight.add(request)
      }
    }
    await Promise.all(inFlight)
  }

  async #sendNext(): Promise<string | undefined> {
    const record = this.#make(this.#results.sent)
    this.#results.onSend(record, this.#clock.now())
    const rejection = await this.#send(record).then(() => undefined, messageOf)
    this.#results.onResponse(record, rejection === undefined ? 'accepted' : 'failed')
    return rejection
  }
}
