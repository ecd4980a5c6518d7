/** Runs the user's application as one or more processes, each in a separate process group. */
import { closeSync, openSync, writeSync } from 'node:fs'
import type { ApplicationProcesses } from '../chaos/deps.ts'
import { startCommand, type UserCommand } from '../../platform/user-command.ts'
import { signalFor } from '../../platform/signals.ts'
import { spawnFailure } from '../common/spawn-failure.ts'

/** The size limit of the application's log. Further output is read and discarded. */
export const maxLogBytes = 10_000_000

interface Running {
  readonly command: UserCommand
  /** Whether the exit of the process has been requested. */
  isEnding: boolean
}

/** The processes that run the application's command. */
export class CommandProcesses implements ApplicationProcesses {
  readonly count: number
  readonly #command: readonly string[]
  readonly #env: NodeJS.ProcessEnv
  readonly #log: number
  readonly #running = new Map<number, Running>()
  #onEnd: (instance: number, code: number | undefined) => void = () => undefined
  /** The number of bytes that the processes have printed. */
  printed = 0
  /** The last part of their output. */
  tail = ''
  /** The number of processes that had to be killed after SIGTERM. */
  hung = 0

  constructor(count: number, command: readonly string[], env: NodeJS.ProcessEnv, logPath: string) {
    this.count = count
    this.#command = command
    this.#env = env
    this.#log = openSync(logPath, 'a')
  }

  onEnd(callback: (instance: number, code: number | undefined) => void): void {
    this.#onEnd = callback
  }

  /** Starts a process unless it is running. Throws Failure if the command does not exist. */
  async start(instance: number): Promise<void> {
    if (this.#running.has(instance)) return
    const env = { ...this.#env, SAMSA_PROCESS: String(instance) }
    const command = await startCommand(this.#command, { stdio: ['ignore', 'pipe', 'pipe'], env }).catch(
      (error: Error) => {
        throw spawnFailure(this.#command[0] ?? '', error)
      },
    )
    const { stdout, stderr } = command.child
    for (const stream of [stdout, stderr]) stream?.on('data', (chunk: Buffer) => this.#appendOutput(chunk))
    const running = { command, isEnding: false }
    this.#running.set(instance, running)
    void command.exited.then(({ code }) => {
      if (running.isEnding) return
      command.signal('SIGKILL')
      this.#running.delete(instance)
      this.#onEnd(instance, code ?? undefined)
    })
  }

  kill(instance: number): Promise<void> {
    return this.#end(instance, async (command) => command.signal('SIGKILL'))
  }

  stop(instance: number): Promise<void> {
    return this.#end(instance, async (command) => {
      if (!(await command.stop())) this.hung++
    })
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
    if (running !== undefined && signal !== undefined) running.command.signal(signal)
    return Promise.resolve()
  }

  async #end(instance: number, end: (command: UserCommand) => Promise<void>): Promise<void> {
    const running = this.#running.get(instance)
    if (running === undefined) return
    running.isEnding = true
    await end(running.command)
    await running.command.exited
    if (this.#running.get(instance) === running) this.#running.delete(instance)
  }

  #appendOutput(chunk: Buffer): void {
    if (this.printed < maxLogBytes) writeSync(this.#log, chunk.subarray(0, maxLogBytes - this.printed))
    this.printed += chunk.length
    this.tail = (this.tail + chunk.toString()).slice(-4000)
  }
}
