/** Opens the stores of stopped nodes, as the command line does. */
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { delay } from '../../../lib/io/delay.ts'
import { openStore } from '../../../storage/open.ts'
import type { Store } from '../../../storage/types.ts'
import { dataDir } from '../cluster.ts'
import type { Disk } from '../world/disk.ts'
import type { Machine } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'

/** Runs `work` in a process on the machine. The caller continues in its own process. */
export async function withStore<T>(machine: Machine, work: (store: Store) => Promise<T>): Promise<T> {
  const options = { directory: dataDir, defersDrain: true, clock: systemClock, logger: silentLogger }
  const results: T[] = []
  const run = async (): Promise<void> => {
    const store = await openStore({ ...options, onFailure: () => undefined })
    const result = await work(store)
    await store.close()
    results.push(result)
  }
  const process = currentWorld().start('command', machine, () => void run())
  while (results.length === 0) await delay(systemClock, 100)
  process.kill()
  return results[0] as T
}

/** Like `withStore`, for a copy of a disk. */
export function withCopy<T>(disk: Disk, work: (store: Store) => Promise<T>): Promise<T> {
  const machine = currentWorld().machine('inspection')
  currentWorld().replaceDisk(machine, disk.copy('blocks'))
  return withStore(machine, work)
}
