/** Deficit round robin for jobs whose cost is known only after they have run. */
import type { Millis } from '../../../common/ids.ts'

/** The time that each owner may use in one round. */
const quantumMs: Millis = 1

/** A queue in which all owners with waiting jobs get the same time. The jobs of one owner keep their order. */
export class FairQueue<Job> {
  /** The owners with waiting jobs, in the order of their turns. */
  readonly #waiting = new Map<object, Job[]>()
  /**
   * The processing time charged to each owner. Every round deducts `quantumMs`. The entry is kept while the owner has
   * no waiting jobs, because an owner may add its jobs one at a time.
   */
  readonly #debts = new WeakMap<object, Millis>()

  add(owner: object, job: Job): void {
    const jobs = this.#waiting.get(owner)
    if (jobs === undefined) this.#waiting.set(owner, [job])
    else jobs.push(job)
  }

  /** Removes and returns the next job, or returns undefined if there is none. */
  take(): Job | undefined {
    // The loop also visits the owners that it moves to the end.
    for (const [owner, jobs] of this.#waiting) {
      const debt = this.#debts.get(owner) ?? 0
      if (debt < quantumMs) {
        if (jobs.length === 1) this.#waiting.delete(owner)
        return jobs.shift()
      }
      this.#debts.set(owner, debt - quantumMs)
      this.#waiting.delete(owner)
      this.#waiting.set(owner, jobs)
    }
    return undefined
  }

  /** Records the time that a job took. */
  charge(owner: object, ms: Millis): void {
    this.#debts.set(owner, (this.#debts.get(owner) ?? 0) + ms)
  }
}
