/**
 * Finishes the changes that a broker had forwarded when it lost its link to the controller, by sending them through
 * another broker too. Both copies have the same sender and number, so the controller decides only one of them.
 */
import type { Millis } from '../../common/ids.ts'
import { MalformedMessageError } from '../rpc/message-codec.ts'
import { PeerError } from '../rpc/types.ts'

/** Sends an encoded request to the active controller through another broker. Rejects with PeerError. */
export type Detour = (request: Uint8Array, timeoutMs: Millis) => Promise<Uint8Array>

/** The forwarded changes that have no response yet. */
export class Detours {
  /** The changes that have no copy in flight. */
  readonly #idle = new Set<(detour: Detour) => void>()

  /** Settles as `direct` does, unless `attempt` has a response first. `attempt` is retried if it has none. */
  race<T>(direct: Promise<T>, attempt: (detour: Detour) => Promise<T | undefined>): Promise<T> {
    return new Promise((resolve, reject) => {
      let isSettled = false
      const retry = (): void => void (isSettled || this.#idle.add(send))
      const send = (detour: Detour): void =>
        void attempt(detour).then(
          (response) => (response === undefined ? retry() : resolve(response)),
          (error: Error) =>
            error instanceof PeerError || error instanceof MalformedMessageError ? retry() : reject(error),
        )
      retry()
      void direct.then(resolve, reject).then(() => {
        isSettled = true
        this.#idle.delete(send)
      })
    })
  }

  /** Sends a copy of each change that has none in flight. */
  sendAll(detour: Detour): void {
    const waiting = [...this.#idle]
    this.#idle.clear()
    for (const send of waiting) send(detour)
  }
}
