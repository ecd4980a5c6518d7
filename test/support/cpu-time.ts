/** Measures the CPU time of this process. Unlike elapsed time, it does not grow when the machine is busy. */

/**
 * Starts a measurement. The returned function reports the CPU time that all threads of this process have used since
 * then, in milliseconds.
 */
export function startCpuTime(): () => number {
  const before = process.cpuUsage()
  return () => {
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1000
  }
}
