/**
 * A worker thread for CPU-bound jobs. Unlike the thread pool of Node.js, it can run JavaScript and WebAssembly, and no
 * disk write ever waits behind its jobs.
 */
import { getPriority, setPriority } from 'node:os'
import { parentPort, Worker } from 'node:worker_threads'
import { findInstalledFile } from './installation.ts'
import { isLinux } from './system.ts'

/**
 * The increase of the worker thread's nice value. On a contended core, the main thread then gets about three times as
 * much CPU time as the worker.
 */
const niceness = 5

/** Sends requests to a thread, which starts with the first request, and exits when it is idle. */
export class JobThread<Request, Response> {
  readonly #file: string
  readonly #idleMs: number
  readonly #pending: { resolve(response: Response): void; reject(error: Error): void }[] = []
  #worker: Worker | undefined
  #idleTimer: NodeJS.Timeout | undefined

  /** `file` is relative to the package, and must call `serveJobs`. */
  constructor(file: string, idleMs = 60_000) {
    this.#file = file
    this.#idleMs = idleMs
  }

  /** Runs a job, and moves the memory in `transfer` to the thread. Rejects if the thread cannot start, or exits. */
  run(request: Request, transfer: readonly ArrayBuffer[]): Promise<Response> {
    return new Promise((resolve, reject) => {
      const worker = (this.#worker ??= this.#start())
      worker.postMessage(request, transfer)
      worker.ref()
      clearTimeout(this.#idleTimer)
      this.#pending.push({ resolve, reject })
    })
  }

  #start(): Worker {
    const path = findInstalledFile(this.#file)
    if (path === undefined) throw new Error(`the file ${this.#file} is missing from the installation`)
    // The options of the process, such as preloaded modules, are not meant for this thread.
    const env = { ...process.env, NODE_OPTIONS: '' }
    const worker = new Worker(path, { execArgv: [], env, resourceLimits: { codeRangeSizeMb: 16 } })
    const fail = (error: Error): void => {
      if (this.#worker !== worker) return
      this.#worker = undefined
      for (const pending of this.#pending.splice(0)) pending.reject(error)
    }
    worker.on('error', fail)
    worker.on('exit', (code) => fail(new Error(`the thread exited with code ${code}`)))
    worker.on('message', (response: Response) => {
      if (this.#worker !== worker) return
      this.#pending.shift()?.resolve(response)
      if (this.#pending.length > 0) return
      worker.unref()
      this.#idleTimer = setTimeout(() => {
        this.#worker = undefined
        void worker.terminate()
      }, this.#idleMs).unref()
    })
    return worker
  }
}

/** Serves the requests of the `JobThread` that has started this thread. */
export function serveJobs<Request>(
  run: (request: Request) => readonly [response: unknown, transfer: readonly ArrayBuffer[]],
): void {
  try {
    // Only Linux sets the priority per thread. On other systems, this call would affect the whole process.
    if (isLinux) setPriority(Math.min(19, getPriority() + niceness))
  } catch {
    // Some sandboxes forbid the system call. The jobs also work at the normal priority.
  }
  // Run each job from `setImmediate`. Native packages free their buffers only between turns of the event loop, and one
  // turn can receive many messages.
  parentPort?.on('message', (request: Request) => setImmediate(() => parentPort?.postMessage(...run(request))))
}
