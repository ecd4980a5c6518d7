/** Replaces node:timers/promises. */
import { currentWorld } from '../world/world.ts'
import { notSimulated } from './fs.ts'

export function setImmediate(): Promise<void> {
  return new Promise((resolve) => void currentWorld().events.after(0, resolve))
}

export const setTimeout = notSimulated
