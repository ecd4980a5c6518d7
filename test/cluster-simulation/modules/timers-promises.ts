/** Replaces node:timers/promises. */
import { currentWorld } from '../world/world.ts'

export function setImmediate(): Promise<void> {
  return new Promise((resolve) => void currentWorld().events.after(0, resolve))
}
