/** Gives `samsa node start` the V8 flags and allocator settings with which `samsa up` starts its nodes. */
import { missingNodeFlags, nodeAllocatorSettings } from '../../../node/start/process/garbage-collection.ts'
import { threadPoolSettings } from '../../../node/start/process/thread-pool.ts'
import { replaceProcess } from '../../../platform/replace-process.ts'

/**
 * Replaces this process with one that has the settings and the same process id. Settings of the user take precedence.
 * It returns if nothing is missing, or if that is impossible, as before Node.js 22.15; see `tuneGarbageCollection`.
 */
export function restartWithNodeSettings(): void {
  const { execArgv, argv, env } = process
  const flags = missingNodeFlags()
  if (flags.length === 0 && Object.keys(nodeAllocatorSettings).every((name) => name in env)) return
  // Only the standard streams survive, so a debugger, an IPC channel or `--config <(...)` would be lost.
  const needsDescriptors =
    process.send !== undefined ||
    [...execArgv, ...argv, env['NODE_OPTIONS'] ?? ''].some((word) => /--inspect|\/(dev|proc\/self)\/fd\//.test(word))
  if (needsDescriptors) return
  replaceProcess([...flags, ...execArgv, ...argv.slice(1)], {
    ...nodeAllocatorSettings,
    ...threadPoolSettings,
    ...env,
  })
}
