/**
 * Runs work whose cost depends on users' input in a child process, with limits on time and memory. A worker thread
 * would not be enough: some failed allocations abort the whole process, and NODE_OPTIONS overrides a thread's limits.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { findInstalledFile } from './installation.ts'

/** The time limit of one job. */
export const jobTimeLimitMs = 5000
const heapLimitMb = 384
/**
 * The time after which an unresponsive child process is killed. Normally, the child enforces `jobTimeLimitMs` itself.
 */
const unresponsiveMs = 60_000
const idleMs = 60_000
const maxQueuedJobs = 200

/** Synchronous functions by name. Their arguments and results are copied by the structured clone algorithm. */
export type Jobs = Readonly<Record<string, (input: never) => unknown>>

/** The message that starts a job. */
export interface JobRequest {
  readonly job: string
  readonly input: unknown
}

/** The message that ends a job. After a message with `isLast`, the process must be replaced. */
export type JobResponse = { readonly isLast: boolean } & (
  | { readonly kind: 'result'; readonly result: unknown }
  | { readonly kind: 'error'; readonly name: string; readonly message: string; readonly stack: string | undefined }
  | { readonly kind: 'timeout' }
)

/** A job exceeded a limit, or could not run at all. Only a job that was `unavailable` is worth retrying. */
export class SandboxError extends Error {
  override readonly name = 'SandboxError'
  readonly kind: 'limit' | 'unavailable'

  /** `reason` is a clause, such as "it took longer than 5 s". */
  constructor(kind: SandboxError['kind'], reason: string) {
    super(reason)
    this.kind = kind
  }
}

type ErrorClasses = Readonly<Record<string, new (message: string) => Error>>

/** Runs jobs one at a time. The process starts with the first job, and exits when it is idle or its parent exits. */
export class Sandbox<Table extends Jobs> {
  readonly #name: string
  readonly #errors: ErrorClasses
  #process: SandboxProcess | undefined
  #queue: Promise<unknown> = Promise.resolve()
  #queuedJobs = 0
  #idleTimer: NodeJS.Timeout | undefined

  /** `samsa --sandbox NAME` serves the jobs. `errors` has the classes of the errors that they throw, by name. */
  constructor(name: string, errors: ErrorClasses) {
    this.#name = name
    this.#errors = errors
  }

  /** Runs a job, unless it is abandoned while it waits. Rejects with the job's error or with SandboxError. */
  async run<Job extends keyof Table & string>(
    job: Job,
    input: Parameters<Table[Job]>[0],
    abandoned?: AbortSignal,
  ): Promise<ReturnType<Table[Job]>> {
    if (this.#queuedJobs >= maxQueuedJobs)
      throw new SandboxError('unavailable', `${maxQueuedJobs} other requests are waiting`)
    this.#queuedJobs++
    clearTimeout(this.#idleTimer)
    const done = this.#queue.then(() => {
      if (abandoned?.aborted === true) throw new SandboxError('unavailable', 'the request was abandoned')
      return this.#execute({ job, input })
    })
    this.#queue = done.then(noop, noop)
    try {
      return (await done) as ReturnType<Table[Job]>
    } finally {
      if (--this.#queuedJobs === 0) this.#idleTimer = setTimeout(() => this.#process?.kill(), idleMs).unref()
    }
  }

  async #execute(request: JobRequest): Promise<unknown> {
    if (this.#process?.isUsable !== true) this.#process = new SandboxProcess(this.#name)
    const response = await this.#process.exchange(request)
    if (response.isLast) this.#process.kill()
    if (response.kind === 'result') return response.result
    if (response.kind === 'timeout') throw timeLimitError()
    const Class = this.#errors[response.name]
    if (Class !== undefined) throw new Class(response.message)
    // V8 throws RangeError if the stack, a string or an array would become too large.
    if (response.name === 'RangeError') throw memoryLimitError()
    throw Object.assign(new Error(response.message), { stack: response.stack })
  }
}

class SandboxProcess {
  isUsable = true
  readonly #child: ChildProcess
  /** Fails the running job. */
  #onEnd: (error: SandboxError) => void = noop

  constructor(name: string) {
    const flags = [`--max-old-space-size=${heapLimitMb}`, '--max-semi-space-size=8', '--single-threaded-gc']
    this.#child = spawn(process.execPath, [...flags, findExecutable(), '--sandbox', name], {
      // The options of the parent, such as a debugger's port or preloaded modules, are not meant for this process.
      env: { ...process.env, NODE_OPTIONS: '' },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      windowsHide: true,
    })
    const end = (error: SandboxError): void => {
      this.kill()
      this.#onEnd(error)
    }
    this.#child.on('error', (error) => {
      // A write fails if the process has died, and its exit then reports the reason.
      if (this.#child.pid === undefined) end(new SandboxError('unavailable', `no process can start (${error.message})`))
    })
    this.#child.once('exit', (code, signal) => end(exitError(code, signal)))
  }

  exchange(request: JobRequest): Promise<JobResponse> {
    const child = this.#child
    return new Promise((resolve, reject) => {
      // This timer keeps the parent process alive during a job. An idle child process does not keep the parent alive.
      const timer = setTimeout(() => {
        this.kill()
        reject(timeLimitError())
      }, unresponsiveMs)
      this.#onEnd = (error) => {
        clearTimeout(timer)
        reject(error)
      }
      child.once('message', (response: JobResponse) => {
        clearTimeout(timer)
        resolve(response)
      })
      if (child.connected) child.send(request)
      child.unref()
      child.channel?.unref()
    })
  }

  kill(): void {
    this.isUsable = false
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL')
  }
}

function noop(): void {}

function timeLimitError(): SandboxError {
  return new SandboxError('limit', `it took longer than ${jobTimeLimitMs / 1000} s`)
}

function memoryLimitError(): SandboxError {
  return new SandboxError('limit', `it needs more than ${heapLimitMb} MB of memory`)
}

/**
 * Returns the error for a child process that has exited. An abort or a trap means that V8 ran out of memory. Windows
 * reports an abort as exit code 134.
 */
function exitError(code: number | null, signal: NodeJS.Signals | null): SandboxError {
  return code === 134 || signal === 'SIGABRT' || signal === 'SIGTRAP'
    ? memoryLimitError()
    : new SandboxError('unavailable', `its process ended with ${signal ?? `exit code ${code}`}`)
}

function findExecutable(): string {
  const path = findInstalledFile('bin/samsa.cjs')
  if (path !== undefined) return path
  throw new SandboxError('unavailable', 'the file bin/samsa.cjs is missing from the installation')
}
