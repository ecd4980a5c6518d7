/** Checks that an inspection leaves a data directory exactly as it was. */
import { deepStrictEqual } from 'node:assert'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../lib/common/system-deps.ts'
import { inspectStore } from '../../storage/inspect.ts'
import type { Store } from '../../storage/types.ts'
import { keepingLogger } from './stores.ts'

function stateOf(directory: string): readonly object[] {
  return ['.', ...readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()].map((name) => {
    const stats = statSync(join(directory, name))
    return { name, modified: stats.mtimeMs, content: stats.isFile() && readFileSync(join(directory, name)) }
  })
}

/** Runs `work` on the inspected store. Throws if any file or folder has changed afterwards. */
export async function inspectUnchanged<T>(directory: string, work: (store: Store) => Promise<T>): Promise<T> {
  const before = stateOf(directory)
  const inspected = await inspectStore(directory, { clock: systemClock, logger: keepingLogger() })
  const result = await work(inspected.store).finally(() => inspected.close())
  deepStrictEqual(stateOf(directory), before)
  return result
}
