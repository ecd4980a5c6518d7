/**
 * Tracks the clients of one partition that are waiting for the local disk. If the disk stalls, they must be redirected
 * to another leader.
 */
import type { ErrorName } from '../../../common/errors.ts'

/** The pending disk waits of one partition. */
export class WriteWaits {
  readonly #waits = new Set<(error: ErrorName) => void>()

  /** Resolves with the result of `stored`, unless `end` is called first. */
  add(stored: Promise<ErrorName>): Promise<ErrorName> {
    return new Promise((resolve, reject) => {
      this.#waits.add(resolve)
      stored.then((error) => {
        this.#waits.delete(resolve)
        resolve(error)
      }, reject)
    })
  }

  /** Ends all waits. The writes themselves continue. */
  end(error: ErrorName): void {
    for (const resolve of this.#waits) resolve(error)
    this.#waits.clear()
  }
}
