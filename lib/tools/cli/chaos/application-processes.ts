/** Runs the user's application as one or more processes, each in a separate process group. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, writeSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import type { ApplicationProcesses } from '../../chaos/deps.ts'
import { startFailure } from '../exec/command-process.ts'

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
    const [program = '', ...args] = this.#command
    const env = { ...this.#env, SAMSA_PROCESS: String(instance) }
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], env, detached: true })
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => this.#appendOutput(chunk))
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve)
      child.once('error', (error) => reject(startFailure(program, error)))
    })
    const exited = new Promise<number | null>((resolve) => child.once('exit', resolve))
    const running: Running = {
      child,
      state: 'running',
      ended: exited.then(async (code) => {
        // A start script dies of SIGTERM at once, while the application that it started is still shutting down.
        while (running.state === 'stopping' && (await hasLiveProcesses(child))) await delay(25)
        signalGroup(child, 'SIGKILL')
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
    signalGroup(running.child, 'SIGKILL')
    await running.ended
  }

  async stop(instance: number): Promise<void> {
    const running = this.#running.get(instance)
    if (running === undefined) return
    running.state = 'stopping'
    signalGroup(running.child, 'SIGTERM')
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
    return this.#signal(instance, 'SIGSTOP')
  }

  resume(instance: number): Promise<void> {
    return this.#signal(instance, 'SIGCONT')
  }

  /** Stops all processes. */
  async close(): Promise<void> {
    for (const { child } of this.#running.values()) signalGroup(child, 'SIGCONT')
    await Promise.all([...this.#running.keys()].map((instance) => this.stop(instance)))
    closeSync(this.#log)
  }

  #signal(instance: number, signal: NodeJS.Signals): Promise<void> {
    const running = this.#running.get(instance)
    if (running !== undefined) signalGroup(running.child, signal)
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

function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal)
  } catch {
    // All processes of the group have already exited.
  }
}

/** Returns whether any process of the child's group is still running. */
async function hasLiveProcesses({ pid = 0 }: ChildProcess): Promise<boolean> {
  try {
    process.kill(-pid, 0)
  } catch {
    return false
  }
  // A zombie also accepts signals, and a container without an init process never reaps orphans.
  const pids = (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name))
  if (pids.length === 0) return true
  for (const other of pids) {
    const stat = await readFile(`/proc/${other}/stat`, 'utf8').catch(() => '')
    const [state, , group] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    if (group === String(pid) && state !== 'Z') return true
  }
  return false
}
