/** Makes a process use only the CPU time that other processes leave. */
import { writeFileSync } from 'node:fs'
import { constants, setPriority } from 'node:os'

/** The process must lead its own session, and must not have started its threads yet, which inherit the priority. */
export function lowerPriority(pid: number): void {
  const lowest = constants.priority.PRIORITY_LOW
  setPriority(pid, lowest)
  try {
    // With autogroups, Linux first shares the CPU between sessions, and each detached node has its own session.
    writeFileSync(`/proc/${pid}/autogroup`, String(lowest), { flag: 'r+' })
  } catch {
    // This system has no autogroups, or does not allow the change. The tests only take longer.
  }
}
