/**
 * Runs a function once before the next turn of the event loop, no matter how often it was scheduled in the current
 * turn.
 */
export class Debounced {
  readonly #run: () => void
  #isScheduled = false

  constructor(run: () => void) {
    this.#run = run
  }

  schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#run()
    })
  }
}
