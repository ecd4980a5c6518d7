/** Shows the watchdog's thread whether the event loop is inside a synchronous call to the disk. */

/** The values of the shared word. A positive value is the number of the call that is in progress. */
export const callStates = {
  idle: 0,
  /** The watchdog is passing the sockets to another process, so no descriptor may be closed or reused. */
  lending: -1,
  lent: -2,
} as const

const maxCallNumber = 0x3fff_ffff

/** The shared word, and a callback for the end of a call during which the watchdog has acted. */
export interface CallWatch {
  readonly state: Int32Array
  readonly onResumed: () => void
}

let watch: CallWatch | undefined
let callNumber = 0

/** Starts or stops publishing the calls of this process. */
export function watchBlockingCalls(given: CallWatch | undefined): void {
  watch = given
}

/** Runs a call that blocks the event loop for as long as the disk does not respond. Calls must not be nested. */
export function blockingCall<Args extends unknown[], T>(call: (...args: Args) => T, ...args: Args): T {
  if (watch === undefined) return call(...args)
  const { state, onResumed } = watch
  callNumber = (callNumber % maxCallNumber) + 1
  Atomics.store(state, 0, callNumber)
  try {
    return call(...args)
  } finally {
    if (Atomics.compareExchange(state, 0, callNumber, callStates.idle) !== callNumber) {
      Atomics.wait(state, 0, callStates.lending)
      Atomics.store(state, 0, callStates.idle)
      Atomics.notify(state, 0)
      // The caller is in the middle of a state change.
      process.nextTick(onResumed)
    }
  }
}
