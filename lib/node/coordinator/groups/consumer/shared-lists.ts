/**
 * Interns lists of topic names. Most members of a group subscribe to the same topics, so each distinct list is stored
 * and processed only once. Lists are reference-counted.
 */

interface Shared {
  readonly list: readonly string[]
  readonly text: string
  users: number
}

/** A pool of interned, reference-counted lists. */
export class SharedLists {
  readonly #byText = new Map<string, Shared>()
  readonly #byList = new Map<readonly string[], Shared>()

  /** Returns the shared list with these names, and increments its reference count. */
  take(list: readonly string[]): readonly string[] {
    const text = JSON.stringify(list) // clients choose the names, so they could contain any separator
    let shared = this.#byText.get(text)
    if (!shared) {
      shared = { list, text, users: 0 }
      this.#byText.set(text, shared)
      this.#byList.set(list, shared)
    }
    shared.users++
    return shared.list
  }

  /** Releases a reference that `take` returned. */
  release(list: readonly string[]): void {
    const shared = this.#byList.get(list)
    if (!shared || --shared.users > 0) return
    this.#byText.delete(shared.text)
    this.#byList.delete(list)
  }

  /** Returns each distinct list once. */
  values(): Iterable<readonly string[]> {
    return this.#byList.keys()
  }
}
