/** Shuts down the components of a node, including when startup fails halfway. */
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'

/** How long a shutdown waits for a component that is still being opened. A full disk may block it indefinitely. */
const openingMs: Millis = 5000

/** Stops the components of a node in reverse startup order. */
export class ShutdownStack {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #steps: (() => void | Promise<void>)[] = []
  #running: Promise<void> | undefined
  #isKilled = false

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Whether the node is stopping or has stopped. */
  get hasBegun(): boolean {
    return this.#running !== undefined
  }

  /**
   * Adds a shutdown step. A step that is pushed after `run` still runs, because startup may be in progress when the
   * node is stopped.
   */
  push(step: () => void | Promise<void>): void {
    this.#steps.push(step)
    if (this.#running !== undefined) this.#running = this.#running.then(() => this.#runSteps())
  }

  /**
   * Registers a component that is being opened. If the node is stopped meanwhile, the component closes before its
   * dependencies.
   */
  opening<T extends object>(part: Promise<T>, close: (part: T) => void | Promise<void>): Promise<T> {
    this.push(async () => {
      const open = await new Promise<T | undefined>((resolve) => {
        // Cancel the timer afterwards, because it would keep the stopped node in memory.
        const timer = this.#clock.after(openingMs, () => resolve(undefined))
        void part.then(resolve, () => resolve(undefined)).then(() => timer.cancel())
      })
      if (open !== undefined) return close(open)
      void part.then(
        (late) => this.push(() => close(late)),
        () => undefined,
      )
    })
    return part
  }

  /** Adds a step that hands work over to other nodes. `kill` skips it. */
  pushHandover(step: () => void | Promise<void>): void {
    this.push(() => (this.#isKilled ? undefined : step()))
  }

  /** Runs all steps, even if one fails. Further calls return the same promise. */
  run(): Promise<void> {
    return (this.#running ??= this.#runSteps())
  }

  /** Like `run`, but skips the handover steps. */
  kill(): Promise<void> {
    this.#isKilled = true
    return this.run()
  }

  async #runSteps(): Promise<void> {
    for (let step = this.#steps.pop(); step !== undefined; step = this.#steps.pop()) {
      try {
        await step()
      } catch (error) {
        this.#logger.error({ err: error }, 'shutdown step failed')
      }
    }
  }
}
