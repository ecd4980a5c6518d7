/** Identifies the current boot of the machine. */
import { readFile } from 'node:fs/promises'

/**
 * Returns the kernel's boot id, which only Linux provides. Without a boot id, a node must assume at every startup that
 * the machine has lost power.
 */
export async function bootIdentity(): Promise<string | undefined> {
  const text = await readFile('/proc/sys/kernel/random/boot_id', 'latin1').catch(() => '')
  return text.trim() || undefined
}
