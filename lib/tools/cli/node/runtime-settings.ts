/** Gives `samsa node start` the V8 flags and allocator settings with which `samsa up` starts its nodes. */
import { missingNodeFlags, nodeAllocatorSettings } from '../../../node/start/process/garbage-collection.ts'
import { threadPoolSettings } from '../../../node/start/process/thread-pool.ts'
import { isWindows } from '../../../platform/system.ts'

type Execve = (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never

/**
 * Replaces this process with one that has the settings and the same process id. Settings of the user take precedence.
 * It returns if nothing is missing, or if that is impossible, as before Node.js 22.15; see `tuneGarbageCollection`.
 */
export function restartWithNodeSettings(): void {
  const { execve, execPath, execArgv, argv, env } = process as NodeJS.Process & { readonly execve?: Execve }
  const flags = missingNodeFlags()
  if (flags.length === 0 && Object.keys(nodeAllocatorSettings).every((name) => name in env)) return
  // Only the standard streams survive, so a debugger, an IPC channel or `--config <(...)` would be lost.
  const needsDescriptors =
    process.send !== undefined ||
    [...execArgv, ...argv, env['NODE_OPTIONS'] ?? ''].some((word) => /--inspect|\/(dev|proc\/self)\/fd\//.test(word))
  if (execve === undefined || isWindows || needsDescriptors) return
  execve(execPath, [execPath, ...flags, ...execArgv, ...argv.slice(1)], {
    ...nodeAllocatorSettings,
    ...threadPoolSettings,
    ...env,
  })
}
