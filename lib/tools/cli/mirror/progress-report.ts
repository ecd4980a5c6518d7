/** Shows the progress of a long copy on stderr: in place on a terminal, and otherwise as a line every few seconds. */
import type { ClientFlags } from '../shared/base-command.ts'
import { cutOff, Progress, say, terminalWidth } from '../shared/output.ts'

type OutputFlags = Pick<ClientFlags, 'json' | 'verbose'>

const lineMs = 10_000

export class ProgressReport {
  readonly #flags: OutputFlags
  readonly #progress = new Progress()
  #printedAt = performance.now()
  #retry = { message: '', at: -Infinity }

  constructor(flags: OutputFlags) {
    this.#flags = flags
  }

  /** Adds an error to the next progress line. */
  readonly onRetry = ({ message }: Error): void => {
    this.#retry = { message: message.replace(/\n[^]*/, ''), at: performance.now() }
    if (this.#flags.verbose === true) this.say(`samsa: ${message} Retrying.`)
  }

  show(text: string, json: object): void {
    const now = performance.now()
    const retried = now - this.#retry.at < lineMs ? this.#retry.message : null
    const line = retried === null ? text : `${text}; retried: ${retried}`
    if (process.stderr.isTTY && this.#flags.json !== true)
      return this.#progress.show(() => cutOff(line, terminalWidth(process.stderr) - 1))
    if (now - this.#printedAt < lineMs) return
    this.#printedAt = now
    process.stderr.write(`${this.#flags.json === true ? JSON.stringify({ ...json, retried }) : line}\n`)
  }

  say(text: string): void {
    this.clear()
    say(text)
  }

  clear(): void {
    this.#progress.clear()
  }
}
