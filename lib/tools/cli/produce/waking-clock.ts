/** A clock that does not count the time during which the process was suspended, for example by a laptop's sleep. */
import type { Clock } from '../../../common/deps.ts'

const tickMs = 1000

/** A longer gap between two readings of the clock means that the process was suspended. */
const suspensionMs = 5000

/**
 * Wraps a clock so that its monotonic time skips suspensions. Linux does that for sleep, but macOS and Windows do not,
 * so every deadline would expire immediately when the machine wakes up.
 */
export function withoutSuspensions(clock: Clock): Clock {
  let [lastReading, skippedMs] = [clock.monotonic(), 0]
  const monotonic = (): number => {
    const reading = clock.monotonic()
    if (reading - lastReading > suspensionMs) skippedMs += reading - lastReading - tickMs
    lastReading = reading
    return reading - skippedMs
  }
  const tick = (): void => {
    monotonic()
    clock.after(tickMs, tick)
  }
  tick()
  return { now: () => clock.now(), monotonic, after: (delayMs, callback) => clock.after(delayMs, callback) }
}
