/**
 * Closes the TCP connections of a process whose event loop is stuck in a call to the disk, so that clients and peers
 * treat it as crashed. Killing the process would not help, because the blocked thread keeps all sockets open.
 */
import { stat } from 'node:fs/promises'
import { Worker } from 'node:worker_threads'
import { bootIdentity } from '../boot-id.ts'
import { findInstalledFile } from '../installation.ts'
import { isLinux } from '../system.ts'
import { watchBlockingCalls } from './blocking-calls.ts'

/** Options of the watchdog. */
export interface WatchdogOptions {
  /** The backlog that the listeners have after a stall. */
  readonly backlog: number
  readonly stallMs: number
}

/** Callbacks of the watchdog. */
export interface WatchdogEvents {
  /** Called after a stall. It must destroy the connections, whose unread requests the clients have given up. */
  readonly onResumed: () => void
  readonly onError: (error: unknown) => void
}

const program = 'dist/lib/watchdog-program.js'

/** Identifies the file system of a path among all machines. Returns undefined if this system has no watchdog. */
export async function fileSystemIdOf(path: string): Promise<string | undefined> {
  return isLinux ? `${(await bootIdentity()) ?? ''}/${(await stat(path)).dev}` : undefined
}

/** Starts the watchdog of this process, and returns a function that stops it. Throws if no thread can be started. */
export function startWatchdog(options: WatchdogOptions, { onResumed, onError }: WatchdogEvents): () => void {
  const path = findInstalledFile(program)
  if (path === undefined) throw new Error(`the file ${program} is missing from the installation`)
  const state = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  // The options of the process, such as preloaded modules, are not meant for this thread or its child process.
  const env = { ...process.env, NODE_OPTIONS: '' }
  const workerData = { ...options, state, command: [process.execPath, path] }
  const worker = new Worker(path, { workerData, env, execArgv: [], resourceLimits: { codeRangeSizeMb: 16 } })
  worker.on('error', onError).on('message', onError).unref()
  watchBlockingCalls({ state, onResumed })
  return () => {
    watchBlockingCalls(undefined)
    void worker.terminate()
  }
}
