/**
 * Keeps a new cluster from creating topics automatically while `samsa up --topics` creates the declared ones. The gate
 * is a file with a deadline, so it also opens if that command is killed.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const gatePath = (dir: string): string => join(dir, 'awaiting-topics')

/** Closes the gate for the nodes that start from now on. */
export function closeGate(dir: string, durationMs: number): void {
  writeFileSync(gatePath(dir), String(Date.now() + durationMs))
}

/** Opens the gate for all nodes. */
export function openGate(dir: string): void {
  rmSync(gatePath(dir), { force: true })
}

/** Returns a function that returns, for a starting node, whether the gate is still closed. It never closes again. */
export function watchGate(dir: string): () => boolean {
  let deadline = performance.now() + remainingGateMs(dir)
  return () => {
    if (performance.now() < deadline && existsSync(gatePath(dir))) return true
    deadline = -Infinity
    return false
  }
}

/** Returns the time until the gate opens automatically, which is not positive if it is open. */
export function remainingGateMs(dir: string): number {
  try {
    return Number(readFileSync(gatePath(dir), 'utf8')) - Date.now()
  } catch {
    return 0
  }
}
