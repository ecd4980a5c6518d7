/** The injected dependencies of a client. Tests pass a fake network and a virtual clock. */
import type { Address } from '../common/address.ts'
import type { Clock, Random } from '../common/deps.ts'
import type { Login } from './sasl.ts'
import type { Turns } from '../io/turns.ts'
import type { FetchGate } from './consumer/fetch-gate.ts'
import type { RegistryTransport } from './schemas/requests.ts'

/** Receives the events of a channel. `onClose` is called exactly once, and no event follows it. */
export interface ChannelListener {
  onConnect(): void
  onData(chunk: Buffer): void
  onClose(error: Error | undefined): void
}

/** A byte stream to a broker. */
export interface Channel {
  /** True once connected if the broker already knows the principal, so that SASL is skipped. */
  readonly isAuthenticated?: boolean
  /** Explains why a broker may have closed the channel before its first response. */
  readonly rejectionHint?: () => string
  /**
   * Writes the buffers in one flush; they must not be modified afterwards. `sent` is called once the operating system
   * has accepted all of them, or never.
   */
  write(pieces: readonly Buffer[], sent?: () => void): void
  /** Closes immediately; `onClose` follows. */
  close(): void
  /** Allows the process to exit while the channel is open. */
  unref?(): void
}

/** Opens a channel. The listener is never called before this function returns. */
export type Connect = (address: Address, listener: ChannelListener) => Channel

/** Dependencies of a client. The production implementation of `connect` is in `tcp.ts`. */
export interface ClientDeps {
  readonly connect: Connect
  readonly clock: Clock
  readonly random: Random
  /** The budget of the node whose event loop the client shares. */
  readonly turns?: Turns | undefined
  /** The SASL authenticator, or undefined if the client does not authenticate. */
  readonly login?: Login | undefined
  /** Connects to the cluster's separate schema registry. Undefined if the cluster uses its built-in registry. */
  readonly registry?: ((timeoutMs: number) => RegistryTransport) | undefined
  /** Limits the memory of the only consumer that uses this client. */
  readonly fetchGate?: FetchGate | undefined
}
