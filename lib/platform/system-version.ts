/** Names the operating system, for bug reports. */
import { machine, release, type } from 'node:os'

/** Returns the system's name, release and processor type, such as `Linux 6.1.0 x86_64`. */
export function systemVersion(): string {
  return `${type()} ${release()} ${machine()}`
}
