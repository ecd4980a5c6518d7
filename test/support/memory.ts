/** Measures the memory of this process and of other processes. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Returns the current resident memory of a process, in MiB. Throws if the process does not exist. */
export function residentMegabytes(pid: number): number {
  return read(pid, 'VmRSS')
}

/**
 * Returns the peak resident memory in MiB, or the current value if the system does not report the peak. Throws if the
 * process does not exist.
 */
export function peakResidentMegabytes(pid: number): number {
  return read(pid, 'VmHWM')
}

/**
 * Returns the proportional set size (PSS) in MiB. Shared pages are divided among the processes that use them, so the
 * values of several processes can be added up. Linux only.
 */
export function proportionalMegabytes(pid: number): number {
  const match = /^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))
  return Number(match?.[1]) / 1024
}

function read(pid: number, field: string): number {
  if (existsSync(`/proc/${pid}/status`)) {
    const match = new RegExp(`${field}:\\s+(\\d+) kB`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
    if (match !== null) return Number(match[1]) / 1024
  }
  return Number(execFileSync('ps', ['-o', 'rss=', '-p', String(pid)], { encoding: 'utf8' })) / 1024
}

let gc: (() => void) | undefined

/** Runs a full garbage collection in this process. */
export function collectGarbage(): void {
  setFlagsFromString('--expose-gc')
  ;(gc ??= runInNewContext('gc') as () => void)()
}
