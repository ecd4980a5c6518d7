/**
 * Slows down the topics that cause the drain's work while the drain is behind. Each topic is charged for the work that
 * its appends will cause, and the drain's progress is shared equally among the topics that wait. A topic that needs
 * less than such a share never waits.
 */
import type { Clock, Timer } from '../../lib/common/deps.ts'
import type { Millis, TopicId } from '../../lib/common/ids.ts'
import { Later } from '../../lib/io/later.ts'
import type { Position } from '../journal/entry.ts'

/** Work is measured in bytes. A flush takes about as long as copying this many. */
const flushWork = 64 << 10
/** The work that is admitted for each unit that the drain completes. It is below 1, so that the journal shrinks. */
const admittedShare = 0.75
/**
 * The maximum duration of a wait. Replication is charged but cannot wait, so a topic's producers might otherwise starve
 * on a node that mostly follows.
 */
const maxWaitMs: Millis = 1000

interface Account {
  /** The value of `#served` at which the topic's work so far is paid for. */
  paidAt: number
  /** The bytes that this round has copied for the topic, and the work that this took. */
  copiedBytes: number
  work: number
  timer: Timer | undefined
}

/** The throttle of one store. */
export class DrainThrottle {
  /** Appends above this journal position are charged. It is Infinity between rounds. */
  from: Position = Infinity
  /** See `LogStore.throttledTopics`. */
  readonly waiting = new Map<TopicId, Later<void>>()
  readonly #clock: Clock
  readonly #burstWork: number
  readonly #accounts = new Map<TopicId, Account>()
  /** The work that a topic was granted if it has waited all the time. */
  #served = 0

  /** A topic waits while more than `burstWork` of its work is unpaid. */
  constructor(clock: Clock, burstWork: number) {
    this.#clock = clock
    this.#burstWork = burstWork
  }

  /** Charges a topic for an append. Its bytes cost as much work as those that the drain has copied for it. */
  charge(topicId: TopicId, bytes: number): void {
    const account = this.#accountOf(topicId)
    const work = account.copiedBytes === 0 ? bytes : (bytes * account.work) / account.copiedBytes
    account.paidAt = Math.max(account.paidAt, this.#served) + work
    if (account.paidAt - this.#served <= this.#burstWork || this.waiting.has(topicId)) return
    this.waiting.set(topicId, new Later())
    account.timer = this.#clock.after(maxWaitMs, () => {
      account.paidAt = this.#served
      this.#release(topicId)
    })
  }

  /** Records the drain's progress, and releases the topics that have paid half of their burst. */
  worked(topicId: TopicId, { bytes, flushes }: { readonly bytes: number; readonly flushes: number }): void {
    const [account, work] = [this.#accountOf(topicId), bytes + flushes * flushWork]
    account.copiedBytes += bytes
    account.work += work
    this.#served += (admittedShare * work) / Math.max(1, this.waiting.size)
    for (const waiter of [...this.waiting.keys()])
      if (this.#accountOf(waiter).paidAt - this.#served <= this.#burstWork / 2) this.#release(waiter)
  }

  /** Releases all topics, and forgets their accounts. */
  stop(): void {
    this.from = Infinity
    for (const topicId of [...this.waiting.keys()]) this.#release(topicId)
    this.#accounts.clear()
  }

  #release(topicId: TopicId): void {
    const wait = this.waiting.get(topicId)
    this.waiting.delete(topicId)
    this.#accountOf(topicId).timer?.cancel()
    wait?.resolve()
  }

  #accountOf(topicId: TopicId): Account {
    let account = this.#accounts.get(topicId)
    if (account === undefined)
      this.#accounts.set(topicId, (account = { paidAt: 0, copiedBytes: 0, work: 0, timer: undefined }))
    return account
  }
}
