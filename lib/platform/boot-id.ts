/** Identifies the current boot of the machine, so that a node can distinguish a killed process from a power loss. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { uptime } from 'node:os'
import { isMacOs, isWindows } from './system.ts'

const bootTimePattern = /^booted at (\d+)$/

/**
 * The maximum difference between two estimates of the same boot time. A machine needs longer than this to start a node,
 * lose power and boot again. A larger clock adjustment is mistaken for a reboot, which errs on the safe side.
 */
const bootTimeToleranceMs = 5000

let sessionId: Promise<string | undefined> | undefined

/**
 * Returns an id of at most 36 characters, or undefined if the system provides none. Without a boot id, a node must
 * assume at every startup that the machine has lost power.
 */
export async function bootIdentity(): Promise<string | undefined> {
  // Windows has no boot id that Node.js can read. Fast Startup keeps the uptime running, but it also flushes all files.
  if (isWindows) return `booted at ${Math.round(Date.now() - uptime() * 1000)}`
  if (isMacOs) return (sessionId ??= macOsSessionId())
  const text = await readFile('/proc/sys/kernel/random/boot_id', 'latin1').catch(() => '')
  return text.trim() || undefined
}

function macOsSessionId(): Promise<string | undefined> {
  return new Promise((resolve) => {
    execFile('/usr/sbin/sysctl', ['-n', 'kern.bootsessionuuid'], (error, output) =>
      resolve((error === null && output.trim()) || undefined),
    )
  })
}

/** Whether two results of `bootIdentity` belong to the same boot. */
export function isSameBoot(one: string, other: string | undefined): boolean {
  const [oneTime = NaN, otherTime = NaN] = [one, other ?? ''].map((id) => Number(bootTimePattern.exec(id)?.[1]))
  return one === other || Math.abs(oneTime - otherTime) <= bootTimeToleranceMs
}
