/** Clients of one partition that wait for the local disk, and must be sent to another leader if that disk stalls. */
import type { ErrorName } from '../../../common/errors.ts'

/** The pending disk waits of one partition. */
export class WriteWaits {
  readonly #waits = new Set<(error: ErrorName) => void>()

  /** Resolves like `stored`, unless `end` is called first. */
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
