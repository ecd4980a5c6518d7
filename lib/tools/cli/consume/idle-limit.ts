/** Implements `--timeout-ms`. */

/** Awaits the next records, and calls `stop` if they are late. The time that a slow reader takes does not count. */
export async function withIdleLimit<T>(next: Promise<T>, limitMs: number | undefined, stop: () => void): Promise<T> {
  const timer = limitMs === undefined ? undefined : setTimeout(stop, limitMs)
  try {
    return await next
  } finally {
    clearTimeout(timer)
  }
}
