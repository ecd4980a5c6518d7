/** Measures the CPU time and the garbage collections of this process. */
import { type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import type { Millis } from '../../../common/ids.ts'

export interface ProcessUsage {
  /** Returns the CPU time of all threads since the process started. */
  cpuMs(): Millis
  /** Returns the longest garbage collection since the previous call. A collection is known one turn after its end. */
  takeLongestGcMs(): Millis
  close(): void
}

export function watchProcessUsage(): ProcessUsage {
  let longestMs: Millis = 0
  const record = (entries: readonly PerformanceEntry[]): void => {
    for (const { duration } of entries) longestMs = Math.max(longestMs, duration)
  }
  const collections = new PerformanceObserver((list) => record(list.getEntries()))
  collections.observe({ type: 'gc' })
  return {
    cpuMs() {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1000
    },
    takeLongestGcMs() {
      record(collections.takeRecords())
      const takenMs = longestMs
      longestMs = 0
      return takenMs
    },
    close: () => collections.disconnect(),
  }
}
