/** Runs the `--result` command repeatedly, so that progress and pauses are known for output that is not in Kafka. */
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import type { ApplicationRecorder } from './recorder.ts'
import type { Results } from './results.ts'

/** The limits of the pause between two runs of the command. Every crash point waits for at least one run. */
const pausesMs = { min: 100, max: 1000 } as const

/** How long the command is retried at the end, because a database may be locked while the application writes. */
const retryMs: Millis = 5000

/** Polls the results of one run. */
export class ResultPoller {
  readonly #read: () => Promise<readonly string[]>
  readonly #results: Results
  readonly #recorder: ApplicationRecorder
  readonly #clock: Clock
  #hasStopped = false
  #running: Promise<void> | undefined
  /** The start of the last successful run of the command. */
  #readAt: Millis = 0
  /** The time since which the command has failed. */
  #failingSince: Millis = Infinity

  constructor(read: () => Promise<readonly string[]>, results: Results, recorder: ApplicationRecorder, clock: Clock) {
    this.#read = read
    this.#results = results
    this.#recorder = recorder
    this.#clock = clock
  }

  /** Whether the command has kept failing for some time. */
  get isFailing(): boolean {
    return this.#recorder.now() - this.#failingSince > retryMs
  }

  /** Starts polling. Errors are tolerated, because a table may not exist yet or be locked by a paused process. */
  start(): void {
    const poll = async (): Promise<void> => {
      while (!this.#hasStopped) {
        const startedAt = this.#recorder.now()
        await this.#poll().catch((error: unknown) => this.#recorder.trouble('--result', error))
        // Pause longer after a slow run, so that the command does not keep the database busy.
        const pauseMs = Math.min(pausesMs.max, Math.max(pausesMs.min, 2 * (this.#recorder.now() - startedAt)))
        await delay(this.#clock, pauseMs)
      }
    }
    this.#running = poll()
  }

  async stop(): Promise<void> {
    this.#hasStopped = true
    await this.#running
  }

  /** Stops polling, and records the final results. Throws the command's error. */
  async finish(): Promise<void> {
    await this.stop()
    for (;;) {
      try {
        await this.#poll()
        return this.#recorder.add({ e: 'printed', t: this.#recorder.now(), ids: this.#results.printedIds })
      } catch (error) {
        if (this.isFailing) throw error
        await delay(this.#clock, 200)
      }
    }
  }

  async #poll(): Promise<void> {
    const startedAt = this.#recorder.now()
    try {
      this.#results.takeLines(await this.#read(), this.#readAt)
      this.#readAt = startedAt
      this.#failingSince = Infinity
    } catch (error) {
      this.#failingSince = Math.min(this.#failingSince, this.#recorder.now())
      throw error
    }
  }
}
