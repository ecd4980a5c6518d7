/** Limits the calls in flight, for example because all disk calls share the few I/O threads of Node.js. */

/** Runs `work` for each item, at most `limit` at a time. A failure is reported once no call is running. */
export async function forEachLimited<T>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  let next = 0
  const errors: unknown[] = []
  const run = async (): Promise<void> => {
    try {
      while (next < items.length && errors.length === 0) await work(items[next++] as T)
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, run))
  if (errors.length > 0) throw errors[0]
}

/** Runs calls in the order of their arrival, with a limited number in flight. */
export class Semaphore {
  #free: number
  readonly #waiting = new Set<() => void>()

  constructor(limit: number) {
    this.#free = limit
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else await new Promise<void>((resolve) => void this.#waiting.add(resolve))
    try {
      return await work()
    } finally {
      const [next] = this.#waiting
      if (next === undefined) this.#free++
      else {
        this.#waiting.delete(next)
        next()
      }
    }
  }
}
