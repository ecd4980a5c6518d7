/**
 * The connections to one node. Replica fetches use the data channel and everything else uses the control channel, so
 * that heartbeats and Raft messages do not wait behind records on a slow link.
 *
 * A channel has one connection, or two once both sides send requests, because each side prefers to send requests on a
 * connection that it dialled. One-way messages use the newest connection. If a channel has no connection, the next
 * message or request is queued and triggers a dial. A channel borrows a connection of the other channel only if it
 * cannot connect, for example because only the other node can open connections.
 */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Ending, PeerConnection } from './peer-connection.ts'
import type { PeerLimits, PeerDeps } from './deps.ts'
import { type Dial, Dialer } from './dialer.ts'
import { SendQueue } from './send-queue.ts'
import { type Channel, PeerError, type Payload, type PeerService } from './types.ts'

/** The owner of all links. */
export interface LinkOwner {
  readonly limits: PeerLimits
  readonly deps: PeerDeps
  /** Starts connecting. The result is reported through the link's `dialled` or `established` method. */
  dial(link: PeerLink, channel: Channel, address: string): Dial
  /** Called when the last connection has closed, or connecting has failed. */
  lost(link: PeerLink, ending: Ending): void
}

interface ChannelState {
  readonly channel: Channel
  readonly dialer: Dialer
  readonly queue: SendQueue
  /** Whether the node was connected through the other channel when the last connection attempt started. */
  dialledWhileConnected: boolean
  /**
   * Whether connecting has failed while the other channel was connected. If so, this channel uses the other channel's
   * connection until it connects.
   */
  borrows: boolean
}

const stopping = 'this node is stopping'

/** The connections with one node or, for negative ids, with the unknown node at an address. */
export class PeerLink {
  readonly nodeId: NodeId
  readonly #owner: LinkOwner
  readonly #connections: PeerConnection[] = []
  readonly #channels: Readonly<Record<Channel, ChannelState>>
  #address: string | undefined
  #stopped = false

  constructor(nodeId: NodeId, owner: LinkOwner) {
    this.nodeId = nodeId
    this.#owner = owner
    this.#channels = { control: this.#newChannel('control'), data: this.#newChannel('data') }
  }

  /** The open connections of both channels, oldest first. */
  get connections(): readonly PeerConnection[] {
    return this.#connections
  }

  /** Whether the node's address is known. */
  get isReachable(): boolean {
    return this.#address !== undefined
  }

  send(address: string | undefined, service: PeerService, payload: Payload): void {
    const state = this.#channelOf(service)
    const connection = this.#newest(state) ?? this.#dialAndBorrow(state, address)
    if (connection !== undefined) connection.send(service, payload)
    else if (!this.#stopped && this.isReachable) state.queue.addMessage(service, payload)
  }

  /** Starts connecting unless there is a connection. */
  connect(address: string | undefined): void {
    if (this.#connections.length === 0) this.#dialAndBorrow(this.#channels.control, address)
  }

  /** Sends a request and resolves with the response. Rejects with a PeerError. */
  request(address: string | undefined, service: PeerService, payload: Payload, timeoutMs: Millis): Promise<Payload> {
    const state = this.#channelOf(service)
    const open = this.#forRequest(state, address)
    if (open !== undefined) return open.request(service, payload, timeoutMs)
    const { clock } = this.#owner.deps
    const deadline = clock.monotonic() + timeoutMs
    return this.#awaitConnection(state, timeoutMs).then((connection) =>
      connection.request(service, payload, deadline - clock.monotonic()),
    )
  }

  /** Adds a connection, and sends the queued messages and requests of its channel over it. */
  attach(connection: PeerConnection): void {
    const isFirst = this.#connections.length === 0
    this.#connections.push(connection)
    for (const state of Object.values(this.#channels)) {
      if (connection.carries(state.channel)) {
        state.dialer.cancelScheduled()
        state.borrows = false
      } else if (isFirst) {
        state.dialledWhileConnected = state.borrows = false
        state.dialer.endBackoff()
        if (!state.queue.isEmpty) state.dialer.dialSoon()
      }
    }
    this.established(connection)
  }

  /** Sends the queued messages and requests of the connection's channel over it. */
  established(connection: PeerConnection): void {
    for (const { channel, queue } of Object.values(this.#channels))
      if (connection.carries(channel)) queue.flush(connection)
  }

  /** Called when the pending connection of a channel is ready, or has failed with `ending`. */
  dialled(channel: Channel, ending: Ending | undefined): void {
    const state = this.#channels[channel]
    if (ending === undefined) return state.dialer.succeeded()
    state.dialer.failed()
    const other = this.#connections.at(-1)
    if (other === undefined) {
      const kind = ending.rejected === undefined ? 'unreachable' : 'refused'
      state.queue.fail(kind, `${this.#recipient()}: ${ending.reason}`)
      // An address that also failed while the node was connected, as behind a firewall, proves nothing.
      const hasFailedBefore = Object.values(this.#channels).some(({ borrows }) => borrows)
      this.#owner.lost(this, hasFailedBefore ? { ...ending, cause: 'unknown' } : ending)
    } else if (state.dialledWhileConnected) {
      state.borrows = true
      state.queue.flush(other)
    } else if (!state.queue.isEmpty && !this.#stopped) {
      state.dialer.dialSoon()
    }
  }

  /** Applies the backoff for a connection that has closed. */
  noteClosed(connection: PeerConnection): void {
    for (const { channel, dialer } of Object.values(this.#channels))
      if (connection.carries(channel)) dialer.noteClosed(connection.ageMs)
  }

  /** Removes a closed connection. */
  detach(connection: PeerConnection, ending: Ending): void {
    const index = this.#connections.indexOf(connection)
    if (index < 0) return
    this.#connections.splice(index, 1)
    this.noteClosed(connection)
    if (this.#connections.length === 0) this.#owner.lost(this, ending)
  }

  /** Stops connecting, and fails queued requests. */
  stop(): void {
    this.#stopped = true
    for (const { dialer, queue } of Object.values(this.#channels)) {
      queue.fail('unreachable', stopping)
      dialer.stop(stopping)
    }
  }

  #newChannel(channel: Channel): ChannelState {
    const { limits, deps } = this.#owner
    const state: ChannelState = {
      channel,
      dialer: new Dialer(limits, deps, () => {
        state.dialledWhileConnected = this.#connections.length > 0
        return this.#owner.dial(this, channel, this.#address ?? '')
      }),
      queue: new SendQueue(limits, deps.clock),
      dialledWhileConnected: false,
      borrows: false,
    }
    return state
  }

  #channelOf(service: PeerService): ChannelState {
    return service === 'replica' ? this.#channels.data : this.#channels.control
  }

  #newest({ channel }: ChannelState): PeerConnection | undefined {
    return this.#connections.findLast((connection) => connection.carries(channel))
  }

  /**
   * Chooses the connection for a request. It prefers a connection that this node dialled, so that its requests do not
   * wait behind the records that it sends to the other node.
   */
  #forRequest(state: ChannelState, address: string | undefined): PeerConnection | undefined {
    const own = this.#connections.findLast((each) => each.side.kind === 'dialled' && each.carries(state.channel))
    if (own !== undefined) return own
    const borrowed = this.#dialAndBorrow(state, address)
    return this.#newest(state) ?? borrowed
  }

  /** Connects if the address is known. Returns the connection to borrow if the channel cannot connect. */
  #dialAndBorrow(state: ChannelState, address: string | undefined): PeerConnection | undefined {
    if (address !== undefined) this.#address = address
    if (this.isReachable && !this.#stopped) state.dialer.dialSoon()
    return state.borrows || !this.isReachable ? this.#connections.at(-1) : undefined
  }

  #awaitConnection({ queue }: ChannelState, timeoutMs: Millis): Promise<PeerConnection> {
    if (this.#stopped) return Promise.reject(new PeerError('unreachable', stopping))
    if (this.isReachable) return queue.awaitConnection(this.#recipient(), timeoutMs)
    return Promise.reject(
      new PeerError('unreachable', `no connection with ${this.#recipient()}, and no address to connect to`),
    )
  }

  #recipient(): string {
    return this.#address === undefined ? `node ${this.nodeId}` : `node ${this.nodeId} at ${this.#address}`
  }
}
