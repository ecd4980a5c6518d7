/** The memory that the operating system allows this process to use. */
import { totalmem } from 'node:os'

/** Returns the limit of the container or the systemd unit, or else the memory of the machine. */
export function memoryLimitBytes(): number {
  // Without a limit, Node.js returns undefined, 0 or a huge number, depending on its version.
  return Math.min(process.constrainedMemory() || Infinity, totalmem())
}
