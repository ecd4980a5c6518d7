/** Applies injected faults to one direction of a connection: frames are delivered, dropped or delayed, in order. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { FaultDecision } from './deps.ts'

/** One direction of a connection. */
export class FaultLine {
  readonly #decide: ((nodeId: NodeId | undefined) => FaultDecision) | undefined
  readonly #clock: Clock
  readonly #delayed: { readonly deliverAt: Millis; readonly deliver: () => void }[] = []

  /** Without a `decide` function, no frame is dropped or delayed. */
  constructor(decide: ((nodeId: NodeId | undefined) => FaultDecision) | undefined, clock: Clock) {
    this.#decide = decide
    this.#clock = clock
  }

  /** Delivers a frame now, later or never. */
  pass(nodeId: NodeId | undefined, deliver: () => void): void {
    const decision = this.#decide === undefined ? 'pass' : this.#decide(nodeId)
    if (decision === 'drop') return
    if (decision === 'pass' && this.#delayed.length === 0) {
      deliver()
      return
    }
    // Only the first frame has a timer, which preserves the order even if later frames have shorter delays.
    this.#delayed.push({ deliverAt: this.#clock.monotonic() + (decision === 'pass' ? 0 : decision.delayMs), deliver })
    if (this.#delayed.length === 1) this.#wait()
  }

  #wait(): void {
    const first = this.#delayed[0]
    if (first !== undefined)
      this.#clock.after(Math.max(0, first.deliverAt - this.#clock.monotonic()), () => this.#deliver())
  }

  /** Delivers frames whose delay is over. Frames that arrive meanwhile are queued. */
  #deliver(): void {
    const now = this.#clock.monotonic()
    do {
      this.#delayed[0]?.deliver()
      this.#delayed.shift()
    } while ((this.#delayed[0]?.deliverAt ?? Infinity) <= now)
    this.#wait()
  }
}
