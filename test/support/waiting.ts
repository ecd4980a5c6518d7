/** Waits for conditions, with a timeout whose error message names the condition. */

/**
 * Polls `condition`, and resolves with its first result that is neither undefined nor false. The poll interval is twice
 * the duration of the check, between 10 and 200 ms, so that an expensive check does not keep a core busy.
 */
export async function until<T>(
  what: string,
  condition: () => Promise<T | undefined | false> | T | undefined | false,
  limitMs = 60_000,
): Promise<T> {
  const deadline = performance.now() + limitMs
  for (;;) {
    const begun = performance.now()
    const found = await condition()
    const tookMs = performance.now() - begun
    if (found !== undefined && found !== false) return found
    if (performance.now() > deadline) throw new Error(`waited ${limitMs} ms in vain: ${what}`)
    await new Promise((resolve) => setTimeout(resolve, Math.min(Math.max(10, 2 * tookMs), 200)))
  }
}

/** Waits for a promise. If it does not settle in time, throws an error that mentions `what`. */
export async function within<T>(what: string, promise: Promise<T>, limitMs = 60_000): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`not done in ${limitMs} ms: ${what}`)), limitMs)
  })
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}

/** Waits for the first `count` values of a stream, and then ends the iteration. */
export async function take<T>(values: AsyncIterable<T>, count: number): Promise<T[]> {
  const taken: T[] = []
  for await (const value of values) if (taken.push(value) === count) break
  return taken
}
