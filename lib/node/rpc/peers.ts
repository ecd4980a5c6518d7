/** Manages the connections to all other nodes: accepts them, dials them, and routes messages to the right one. */
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { type Address, parseAddress } from '../../common/address.ts'
import { assert } from '../../common/assert.ts'
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { Timer } from '../../common/deps.ts'
import { untilSharedWakeup } from '../../common/shared-wakeups.ts'
import { Connector } from './connector.ts'
import type { Delegation } from '../../common/delegation.ts'
import { openDelegated } from './delegation.ts'
import type { Dial } from './dialer.ts'
import { DuplicateCheck } from './duplicate-check.ts'
import { FailureLog } from './failure-log.ts'
import type { Rejected } from './handshake.ts'
import { sendIntroduction, askIntroduction, type Introduction, watchFirstFrame } from './introduction.ts'
import { type ConnectionOwner, type Ending, PeerConnection, type Side } from './peer-connection.ts'
import { type LinkOwner, PeerLink } from './peer-link.ts'
import { defaultPeerLimits, type LocalPeer, type PeerLimits, type PeerDeps } from './deps.ts'
import { type PeerTransport, plainTransport } from './transport.ts'
import {
  type Channel,
  PeerError,
  type Payload,
  type PeerHandlers,
  type PeerIdentity,
  type Peers,
  type PeerService,
  type PeerTarget,
} from './types.ts'
import { ClusterMismatch } from './cluster-mismatch.ts'

/** Peers with a lifecycle: `listen`, `serve`, then `stop` or `cut`. */
export interface PeerNode extends Peers {
  /**
   * Binds the port (0 for any) and resolves with it; early connections wait for `serve`. Rejects with EADDRINUSE etc.
   */
  listen(host: string, port: number): Promise<number>
  /** Sets the introduction for nodes that do not know their cluster yet. It is served even before `serve` is called. */
  introduce(own: () => Introduction): void
  /**
   * Requests an introduction from the node at `address`. Resolves with undefined if there is no valid response. The
   * default timeout is the timeout for connecting.
   */
  askIntroduction(address: string, timeoutMs?: Millis): Promise<Introduction | undefined>
  /** See `openDelegated`. */
  delegate(address: Address, client: Delegation): Socket
  /** Returns the cluster ids of the nodes that tried to connect to this node's id between `introduce` and `serve`. */
  callingClusters(): readonly Uuid[]
  readonly clusterMismatch: Pick<ClusterMismatch, 'reason'>
  /** Starts handshakes with this identity. Before that, messages are dropped and requests fail. */
  serve(local: LocalPeer, handlers: PeerHandlers): void
  /**
   * Stops accepting, sends unsent bytes for up to `graceMs`, and closes all connections. Handlers are not called again.
   */
  stop(graceMs: Millis): Promise<void>
  /** Closes all connections immediately. Handlers are not called again. */
  cut(): void
}

/** The maximum number of connections of one channel to one node. Beyond it, the oldest connection is closed. */
const maxConnectionsPerChannel = 4

/**
 * The maximum number of cluster ids to collect. More than one is already an error, and a few suffice for its message.
 */
const maxCallingClusters = 4

/** An injected rejection, which the node that has dialled treats like a firewall's refusal. */
const injected: Rejected = { kind: 'injected', reason: 'an injected fault rejects the connection' }
const refusal: Ending = { reason: injected.reason, rejected: undefined, cause: 'portClosed' }

/** Creates the peers of a node. */
export function createPeers(limits: Partial<PeerLimits>, deps: PeerDeps): PeerNode {
  return new PeerConnections({ ...defaultPeerLimits, ...limits }, deps)
}

class PeerConnections implements PeerNode, LinkOwner {
  readonly limits: PeerLimits
  readonly deps: PeerDeps
  readonly clusterMismatch: ClusterMismatch
  readonly #transport: PeerTransport
  readonly #connector: Connector
  readonly #failures: FailureLog
  readonly #server: Server
  readonly #duplicates: DuplicateCheck
  readonly #links = new Map<NodeId, PeerLink>()
  /** Maps the negative placeholder id of a bootstrap address to the real id of the node that is connected there. */
  readonly #realIds = new Map<NodeId, NodeId>()
  /** The sockets accepted before `serve`, with the timers that close them. */
  readonly #early = new Map<Socket, Timer>()
  /** The connections whose handshake is in progress, with the callback for its completion. */
  readonly #handshaking = new Map<PeerConnection, { done(ending: Ending | undefined): void }>()
  readonly #connected = new Set<PeerConnection>()
  readonly #callingClusters = new Set<Uuid>()
  #owner: ConnectionOwner | undefined
  #introduction: (() => Introduction) | undefined
  #sweep: Timer | undefined
  #stopped = false

  constructor(limits: PeerLimits, deps: PeerDeps) {
    this.limits = limits
    this.deps = deps
    this.clusterMismatch = new ClusterMismatch(deps.clock)
    this.#duplicates = new DuplicateCheck(limits, deps.clock)
    this.#transport = deps.transport ?? plainTransport
    this.#connector = new Connector(limits, this.#transport, deps.clock)
    this.#failures = new FailureLog(deps.logger, deps.clock)
    this.#server = createServer({ noDelay: true }, (socket) =>
      this.#transport.accept(socket, (ready) => this.#accept(ready)),
    )
    if (deps.faults !== undefined) deps.faults.onRejection = () => this.#closeRejected()
  }

  listen(host: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen({ ...(host === '' ? {} : { host }), port }, () => {
        this.#server.removeListener('error', reject)
        this.#server.on('error', (error) => this.deps.logger.error({ err: error }, 'peer listener failed'))
        resolve((this.#server.address() as AddressInfo).port)
      })
    })
  }

  introduce(own: () => Introduction): void {
    this.#introduction = own
    for (const socket of this.#early.keys()) this.#watch(socket)
  }

  async askIntroduction(address: string, timeoutMs?: Millis): Promise<Introduction | undefined> {
    const result = await askIntroduction(address, this.#connector, timeoutMs)
    this.#logDial(undefined, address, typeof result === 'string' ? { reason: result, rejected: undefined } : undefined)
    return typeof result === 'string' ? undefined : result
  }

  delegate(address: Address, client: Delegation): Socket {
    return openDelegated(this.#connector, address, client)
  }

  callingClusters(): readonly Uuid[] {
    return [...this.#callingClusters]
  }

  serve(local: LocalPeer, handlers: PeerHandlers): void {
    assert(this.#owner === undefined, 'serve() is called once')
    const { limits, deps } = this
    this.#owner = {
      local,
      limits,
      deps,
      handlers,
      rejection: (peer, connection) => this.#rejection(peer, connection),
      ready: (connection) => this.#ready(connection),
      ended: (connection, ending) => this.#ended(connection, ending),
      introduction: () => this.#introduction?.(),
    }
    for (const [socket, timer] of this.#early) {
      timer.cancel()
      // Remove the listener of watchFirstFrame, because the bytes that it puts back would otherwise be received twice.
      socket.removeAllListeners('readable')
      this.#accept(socket)
    }
    this.#early.clear()
  }

  send(to: PeerTarget, service: PeerService, payload: Payload): void {
    if (this.#canReach(to)) this.#link(to.nodeId).send(to.address, service, payload)
  }

  request(to: PeerTarget, service: PeerService, payload: Payload, timeoutMs: Millis): Promise<Payload> {
    if (!this.#canReach(to))
      return Promise.reject(
        new PeerError(
          'unreachable',
          this.#stopped
            ? 'this node is stopping'
            : 'a node cannot connect to itself, or to any node before serve() is called',
        ),
      )
    return this.#link(to.nodeId).request(to.address, service, payload, timeoutMs)
  }

  connect(to: PeerTarget): void {
    if (this.#canReach(to)) this.#link(to.nodeId).connect(to.address)
  }

  async stop(graceMs: Millis): Promise<void> {
    if (this.#stopped) return
    this.#close()
    await Promise.all([...this.#connected].map((connection) => connection.finish(graceMs)))
  }

  cut(): void {
    if (!this.#stopped) this.#close()
    for (const connection of [...this.#connected]) connection.close('this node is stopping')
  }

  /** Starts connecting on behalf of a link. */
  dial(link: PeerLink, channel: Channel, address: string): Dial {
    const owner = this.#owner
    assert(owner !== undefined, 'a node must have an identity before it opens connections')
    const parsed = parseAddress(address)
    if (parsed === undefined || this.deps.faults?.rejects?.(link.nodeId, 'out') === true) {
      const ending = parsed === undefined ? { reason: `invalid address "${address}"`, rejected: undefined } : refusal
      const timer = this.deps.clock.after(0, () => link.dialled(channel, ending))
      return { abandon: () => timer.cancel() }
    }
    const attempt = this.#connector.connect(parsed, { onTimeout: (reason) => connection.close(reason) })
    const side = { kind: 'dialled', wanted: link.nodeId < 0 ? undefined : link.nodeId, channel } as const
    const connection: PeerConnection = new PeerConnection(attempt.socket, side, owner)
    this.#handshaking.set(connection, {
      done: (ending) => {
        attempt.finish(ending === undefined ? 'succeeded' : 'failed')
        this.#logDial(link.nodeId, address, ending)
        if (ending?.rejected?.kind === 'duplicate') owner.local.onDuplicate?.(ending.rejected.reason)
        if (ending?.rejected !== undefined)
          this.clusterMismatch.rejected({ ...ending.rejected, wantedNodeId: side.wanted })
        link.dialled(channel, ending)
        if (ending !== undefined || connection.peer === undefined || connection.peer.nodeId === link.nodeId) return
        this.#realIds.set(link.nodeId, connection.peer.nodeId)
        link.established(connection)
      },
    })
    return { abandon: (reason) => connection.close(reason) }
  }

  /** Called by a link when its last connection has closed, or connecting has failed. */
  lost(link: PeerLink, { reason, cause = 'unknown' }: Ending): void {
    const aliases = [...this.#realIds].filter(([, real]) => real === link.nodeId).map(([alias]) => alias)
    for (const alias of aliases) this.#realIds.delete(alias)
    // Remove a link without an address once it is disconnected, so that the ids of unknown peers do not accumulate.
    if (!link.isReachable) this.#links.delete(link.nodeId)
    if (this.#stopped) return
    for (const nodeId of [link.nodeId, ...aliases]) this.#owner?.handlers.disconnected(nodeId, reason, cause)
  }

  #canReach({ nodeId }: PeerTarget): boolean {
    return !this.#stopped && this.#owner !== undefined && nodeId !== this.#owner.local.nodeId
  }

  #link(nodeId: NodeId): PeerLink {
    const id = this.#realIds.get(nodeId) ?? nodeId
    const existing = this.#links.get(id)
    if (existing !== undefined) return existing
    const link = new PeerLink(id, this)
    this.#links.set(id, link)
    return link
  }

  #accept(socket: Socket): void {
    const pending = this.#handshaking.size + this.#early.size
    if (pending >= this.limits.maxPendingHandshakes && !this.#early.has(socket)) {
      socket.on('error', () => undefined)
      socket.destroy()
      this.#failures.acceptFailed(socket.remoteAddress ?? '?', {
        reason: `${pending} connections have not finished their handshake: rejecting new connections`,
        rejected: undefined,
      })
      return
    }
    const { clock } = this.deps
    const { handshakeTimeoutMs } = this.limits
    if (this.#owner === undefined) {
      // Close the socket after the handshake timeout. The peer will have given up by then, but its disconnect cannot be
      // detected while its hello is unread.
      const timer = clock.after(handshakeTimeoutMs, () => socket.destroy())
      socket.on('error', () => undefined)
      socket.on('close', () => {
        timer.cancel()
        this.#early.delete(socket)
      })
      this.#early.set(socket, timer)
      this.#watch(socket)
      return
    }
    const connection = new PeerConnection(socket, { kind: 'accepted' }, this.#owner)
    const timer = clock.after(handshakeTimeoutMs, () =>
      connection.close(`no handshake message received within ${handshakeTimeoutMs} ms`),
    )
    this.#handshaking.set(connection, {
      done: (ending) => {
        timer.cancel()
        if (ending?.rejected !== undefined) this.clusterMismatch.rejected(ending.rejected)
        if (ending !== undefined && !this.#stopped) this.#failures.acceptFailed(socket.remoteAddress ?? '?', ending)
      },
    })
  }

  #watch(socket: Socket): void {
    const own = this.#introduction
    if (own === undefined) return
    watchFirstFrame(socket, {
      introductionRequested: () => {
        this.#early.delete(socket)
        sendIntroduction(socket, own())
      },
      helloReceived: ({ clusterId, wantedNodeId }) => {
        // Count only peers that expect this node's id. A new broker with a configured cluster id also connects, but it
        // knows only the address.
        if (wantedNodeId === own().nodeId && this.#callingClusters.size < maxCallingClusters)
          this.#callingClusters.add(clusterId)
      },
    })
  }

  #rejection({ nodeId, incarnationId }: PeerIdentity, { side }: PeerConnection): Rejected | undefined {
    if (this.#isRejected(nodeId, side)) return injected
    const existing = this.#links.get(nodeId)?.connections ?? []
    const ofOtherProcess = existing.filter(({ peer }) => peer?.incarnationId !== incarnationId)
    const duplicate = this.#duplicates.rejection(incarnationId, ofOtherProcess)
    // On a dialled connection, report `node` instead, because `duplicate` would mean that this node is the second
    // process.
    if (side.kind === 'dialled') return duplicate && { ...duplicate, kind: 'node' }
    if (duplicate !== undefined || existing.length > 0 || this.#connected.size < this.limits.maxConnections)
      return duplicate
    return { kind: 'full', reason: `node ${this.#owner?.local.nodeId} has too many connections` }
  }

  #isRejected(nodeId: NodeId, side: Side): boolean {
    return this.deps.faults?.rejects?.(nodeId, side.kind === 'dialled' ? 'out' : 'in') === true
  }

  #closeRejected(): void {
    for (const connection of [...this.#connected])
      if (connection.peer !== undefined && this.#isRejected(connection.peer.nodeId, connection.side))
        connection.close(injected.reason)
  }

  #ready(connection: PeerConnection): void {
    const { peer } = connection
    assert(peer !== undefined, 'a connection that is ready must have a peer')
    for (const older of [...(this.#links.get(peer.nodeId)?.connections ?? [])]) {
      if (older.peer?.incarnationId !== peer.incarnationId) older.close('the node has restarted')
    }
    // Look up the link only now, because closing its last connection removes a link that has no address.
    const link = this.#link(peer.nodeId)
    const ofChannel = link.connections.filter(({ channel }) => channel === connection.channel)
    if (ofChannel.length >= maxConnectionsPerChannel)
      ofChannel[0]?.close('replaced by newer connections with the same node')
    const isFirst = link.connections.length === 0
    if (isFirst) this.#failures.reconnected(peer.nodeId)
    this.#connected.add(connection)
    this.deps.logger.debug(
      { peer: peer.nodeId, remote: connection.remote, side: connection.side.kind, release: connection.release },
      'connected to a node',
    )
    const waiter = this.#handshaking.get(connection)
    this.#handshaking.delete(connection)
    link.attach(connection)
    waiter?.done(undefined)
    this.#scheduleSweep()
    if (isFirst) this.#owner?.handlers.connected(peer)
  }

  #ended(connection: PeerConnection, ending: Ending): void {
    const waiter = this.#handshaking.get(connection)
    if (waiter !== undefined) {
      this.#handshaking.delete(connection)
      waiter.done(ending.rejected?.kind === 'injected' ? refusal : ending)
      return
    }
    if (!this.#connected.delete(connection) || connection.peer === undefined) return
    this.deps.logger.debug({ peer: connection.peer.nodeId, reason: ending.reason }, 'disconnected from a node')
    const { nodeId } = connection.peer
    for (const [alias, real] of this.#realIds) if (real === nodeId) this.#links.get(alias)?.noteClosed(connection)
    this.#links.get(nodeId)?.detach(connection, ending)
  }

  /** Schedules the keep-alive check. All connections share one timer. */
  #scheduleSweep(): void {
    if (this.#sweep !== undefined || this.#connected.size === 0 || this.#stopped) return
    const { clock } = this.deps
    const period = Math.max(1, Math.min(this.limits.pingAfterMs, this.limits.closeAfterMs) / 2)
    this.#sweep = clock.after(untilSharedWakeup(clock.now(), period), () => {
      this.#sweep = undefined
      for (const connection of [...this.#connected]) connection.check()
      this.#scheduleSweep()
    })
  }

  #close(): void {
    this.#stopped = true
    this.#sweep?.cancel()
    this.#server.close()
    this.#transport.stop()
    for (const socket of this.#early.keys()) socket.destroy()
    for (const link of this.#links.values()) link.stop()
    for (const connection of [...this.#handshaking.keys()]) connection.close('this node is stopping')
  }

  #logDial(nodeId: NodeId | undefined, address: string, failure: Ending | undefined): void {
    if (failure === undefined) this.#failures.reached(address)
    else if (!this.#stopped) this.#failures.dialFailed(nodeId, address, failure)
  }
}
