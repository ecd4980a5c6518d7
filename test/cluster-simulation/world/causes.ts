/** Counts events by the code that causes them, which shows what makes a simulation slow. */

/** Stack frames to skip, because they only schedule events on behalf of their callers. */
const messengers =
  /\/(common|rpc)\/|debounced|time-limit|client\/(tcp|connection)|server\/connection|peer-listener|leader-watch/

/** The event counts of one simulation. */
export class Causes {
  readonly counts = new Map<string, number>()

  /** Counts an event. `stack` is the stack trace of the call that scheduled it. */
  note(stack: string): void {
    const calls = stack.split('\n').slice(2)
    const cause =
      calls.find((call) => /\/(lib|storage|raft)\//.test(call) && !messengers.test(call)) ??
      calls.find((call) => call.includes('/cluster-simulation/') && !call.includes('/world/'))
    const name = cause?.replace(/^ *at |\(?(file:\/\/)?\/.*\/(?=(lib|storage|raft|test)\/)|\)$/g, '') ?? 'the network'
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1)
  }
}
