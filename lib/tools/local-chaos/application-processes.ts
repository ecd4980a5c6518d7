/** Runs the user's application as one or more processes, each in a separate process group. */
import type { ChildProcess } from 'node:child_process'
import { closeSync, openSync, writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { ApplicationProcesses } from '../chaos/deps.ts'
import { hasLiveProcesses, signalTree, spawnCommand } from '../../platform/process-trees.ts'
import { signalFor } from '../../platform/signals.ts'
import { spawnFailure } from '../common/spawn-failure.ts'

/** How long a process and its children may take to exit after SIGTERM. */
export const graceMs = 5000

/** The size limit of the application's log. Further output is read and discarded. */
export const maxLogBytes = 10_000_000

interface Running {
  readonly child: ChildProcess
  /** Resolves when the started process has exited, and the rest of its group has exited or has been killed. */
  readonly ended: Promise<void>
  state: 'running' | 'stopping' | 'killed'
}

/** The processes that run the application's command. */
export class CommandProcesses implements ApplicationProcesses {
  readonly count: number
  readonly #command: readonly string[]
  readonly #env: NodeJS.ProcessEnv
  readonly #watch: (groups: readonly number[]) => void
  readonly #log: number
  readonly #running = new Map<number, Running>()
  #onEnd: (instance: number, code: number | undefined) => void = () => undefined
  /** The number of bytes that the processes have printed. */
  printed = 0
  /** The last part of their output. */
  tail = ''
  /** The number of processes that had to be killed after SIGTERM. */
  hung = 0

  /** `watch` is called with the ids of the live process groups, as negative numbers. */
  constructor(
    count: number,
    command: readonly string[],
    env: NodeJS.ProcessEnv,
    logPath: string,
    watch: (groups: readonly number[]) => void,
  ) {
    this.count = count
    this.#command = command
    this.#env = env
    this.#log = openSync(logPath, 'a')
    this.#watch = watch
  }

  onEnd(callback: (instance: number, code: number | undefined) => void): void {
    this.#onEnd = callback
  }

  /** Starts a process unless it is running. Throws Failure if the command does not exist. */
  async start(instance: number): Promise<void> {
    if (this.#running.has(instance)) return
    const env = { ...this.#env, SAMSA_PROCESS: String(instance) }
    const child = spawnCommand(this.#command, { stdio: ['ignore', 'pipe', 'pipe'], env, detached: true })
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: Buffer) => this.#appendOutput(chunk))
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve)
      child.once('error', (error) => reject(spawnFailure(this.#command[0] ?? '', error)))
    })
    const exited = new Promise<number | null>((resolve) => child.once('exit', resolve))
    const running: Running = {
      child,
      state: 'running',
      ended: exited.then(async (code) => {
        // Wait for the whole group. A start script exits on SIGTERM immediately, while the application that it started
        // is still shutting down.
        while (running.state === 'stopping' && (await hasLiveProcesses(child))) await delay(25)
        signalTree(child, 'SIGKILL')
        this.#running.delete(instance)
        this.#reportGroups()
        if (running.state === 'running') this.#onEnd(instance, code ?? undefined)
      }),
    }
    this.#running.set(instance, running)
    this.#reportGroups()
  }

  async kill(instance: number): Promise<void> {
    const running = this.#running.get(instance)
    if (running === undefined) return
    running.state = 'killed'
    signalTree(running.child, 'SIGKILL')
    await running.ended
  }

  async stop(instance: number): Promise<void> {
    const running = this.#running.get(instance)
    if (running === undefined) return
    running.state = 'stopping'
    signalTree(running.child, 'SIGTERM')
    const timer = new AbortController()
    const hasExited = await Promise.race([
      running.ended.then(() => true),
      delay(graceMs, false, { signal: timer.signal }).catch(() => true),
    ])
    timer.abort()
    if (hasExited) return
    this.hung++
    await this.kill(instance)
  }

  pause(instance: number): Promise<void> {
    return this.#signal(instance, 'pause')
  }

  resume(instance: number): Promise<void> {
    return this.#signal(instance, 'resume')
  }

  /** Stops all processes. */
  async close(): Promise<void> {
    for (const instance of this.#running.keys()) await this.resume(instance)
    await Promise.all([...this.#running.keys()].map((instance) => this.stop(instance)))
    closeSync(this.#log)
  }

  #signal(instance: number, action: 'pause' | 'resume'): Promise<void> {
    const [running, signal] = [this.#running.get(instance), signalFor(action)]
    if (running !== undefined && signal !== undefined) signalTree(running.child, signal)
    return Promise.resolve()
  }

  #reportGroups(): void {
    this.#watch([...this.#running.values()].map(({ child }) => -(child.pid ?? 0)))
  }

  #appendOutput(chunk: Buffer): void {
    if (this.printed < maxLogBytes) writeSync(this.#log, chunk.subarray(0, maxLogBytes - this.printed))
    this.printed += chunk.length
    this.tail = (this.tail + chunk.toString()).slice(-4000)
  }
}
