/** Starts, signals and ends the worker under test. */
import { signalFor } from '../../platform/signals.ts'
import type { ApplicationProcesses } from '../chaos/deps.ts'

type Signal = NonNullable<ReturnType<typeof signalFor>>

interface WorkerProcess {
  readonly exitCode: number | null
  readonly signalCode: string | null
  kill(signal?: Signal): boolean
  once(event: 'exit', listener: (code: number | null) => void): unknown
}

/** A child process, or a function that stops an in-process worker. */
export type Worker = WorkerProcess | (() => unknown)

/** Starts a worker. */
export type StartWorker = () => Worker | undefined | void | Promise<Worker | undefined | void>

/** Controls the worker under test, which is either a child process or runs in this process. */
export class Workers implements ApplicationProcesses {
  readonly count = 1
  readonly #start: StartWorker
  #worker: Worker | undefined
  #onEnd: (instance: number, code: number | undefined) => void = () => undefined
  areProcesses = false

  constructor(start: StartWorker) {
    this.#start = start
  }

  onEnd(callback: (instance: number, code: number | undefined) => void): void {
    this.#onEnd = callback
  }

  async start(): Promise<void> {
    if (this.#worker !== undefined) return
    const worker = (this.#worker = (await this.#start()) ?? (() => undefined))
    this.areProcesses = isProcess(worker)
    if (isProcess(worker))
      worker.once('exit', (code) => {
        if (this.#worker !== worker) return
        this.#worker = undefined
        this.#onEnd(1, code ?? undefined)
      })
  }

  async stop(): Promise<void> {
    await this.#end('stop')
  }

  async kill(): Promise<void> {
    await this.#end('kill')
  }

  pause(): Promise<void> {
    return this.#signal('pause')
  }

  resume(): Promise<void> {
    return this.#signal('resume')
  }

  async #end(action: 'stop' | 'kill'): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    if (worker !== undefined) await endWorker(worker, action)
  }

  #signal(action: 'pause' | 'resume'): Promise<void> {
    const signal = signalFor(action)
    if (signal !== undefined && this.#worker !== undefined && isProcess(this.#worker)) this.#worker.kill(signal)
    return Promise.resolve()
  }
}

function isProcess(worker: Worker): worker is WorkerProcess {
  return typeof worker !== 'function'
}

/** Ends a worker, and waits until it has exited. */
export async function endWorker(worker: Worker, action: 'stop' | 'kill'): Promise<void> {
  if (!isProcess(worker)) return void (await worker())
  const ended =
    worker.exitCode === null && worker.signalCode === null
      ? new Promise<void>((resolve) => worker.once('exit', () => resolve()))
      : undefined
  const resume = signalFor('resume')
  if (resume !== undefined) worker.kill(resume)
  worker.kill(signalFor(action) ?? 'SIGKILL')
  const timer = setTimeout(() => worker.kill('SIGKILL'), 5000)
  await ended
  clearTimeout(timer)
}
