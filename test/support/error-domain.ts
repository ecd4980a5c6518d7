/**
 * Replaces tap's `async-hook-domain` in the built tests (bin/build/tests.js). That package tracks every promise to find
 * the test that has caused an uncaught error, which is slow in simulations. Here, the innermost running test fails.
 */

type ErrorHandler = (error: unknown, type: string) => void

const running: Domain[] = []

/** The time during which a test receives the uncaught errors of its process. */
export class Domain {
  readonly onerror: ErrorHandler

  constructor(onerror: ErrorHandler) {
    this.onerror = onerror
    running.push(this)
  }

  destroy(): void {
    if (running.includes(this)) running.splice(running.indexOf(this), 1)
  }
}

for (const type of ['uncaughtException', 'unhandledRejection'])
  process.on(type, (error: unknown) => {
    // A simulator, or the code under test, handles these errors itself.
    if (process.listenerCount(type) > 1) return
    const domain = running.at(-1)
    if (domain === undefined) throw error
    domain.onerror(error, type)
  })
