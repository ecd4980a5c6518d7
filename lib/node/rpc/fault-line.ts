/** Applies injected faults to one direction of a connection: frames are delivered, dropped or delayed, in order. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { PeerFaults } from './deps.ts'

/** One direction of a connection. */
export class FaultLine {
  readonly #faults: PeerFaults | undefined
  readonly #direction: 'incoming' | 'outgoing'
  readonly #clock: Clock
  readonly #delayed: { readonly deliverAt: Millis; readonly deliver: () => void }[] = []

  /** Without `faults`, no frame is dropped or delayed. */
  constructor(faults: PeerFaults | undefined, direction: 'incoming' | 'outgoing', clock: Clock) {
    this.#faults = faults
    this.#direction = direction
    this.#clock = clock
  }

  /** Whether a frame may be delivered without calling `pass`. */
  get isClear(): boolean {
    return this.#faults === undefined || (this.#faults.hasLinkFaults === false && this.#delayed.length === 0)
  }

  /** Delivers a frame now, later or never. Returns false if it is dropped. */
  pass(nodeId: NodeId | undefined, deliver: () => void): boolean {
    const decision = this.#faults?.[this.#direction](nodeId) ?? 'pass'
    if (decision === 'drop') return false
    if (decision === 'pass' && this.#delayed.length === 0) {
      deliver()
      return true
    }
    // Only the first frame has a timer, which preserves the order even if later frames have shorter delays.
    this.#delayed.push({ deliverAt: this.#clock.monotonic() + (decision === 'pass' ? 0 : decision.delayMs), deliver })
    if (this.#delayed.length === 1) this.#wait()
    return true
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
