/** Keeps the connections with all other nodes: accepts and makes them, and finds the one for each node. */
import { createServer, type AddressInfo, type OnReadOpts, type Server, type Socket } from 'node:net'
import { parseAddress } from '../../common/address.ts'
import { assert } from '../../common/assert.ts'
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { Timer } from '../../common/ports.ts'
import { DuplicateCheck } from './duplicate-check.ts'
import type { Rejected, RejectionKind } from './handshake.ts'
import { answerIntroduction, askIntroduction, type Introduction, watchFirstFrame } from './introduction.ts'
import { type ConnectionOwner, type Ending, PeerConnection } from './peer-connection.ts'
import { type Dial, type LinkOwner, PeerLink } from './peer-link.ts'
import { defaultPeerLimits, type LocalPeer, type PeerLimits, type PeerPorts } from './ports.ts'
import { type PeerTransport, plainTransport } from './transport.ts'
import {
  PeerError,
  type Payload,
  type PeerHandlers,
  type PeerIdentity,
  type Peers,
  type PeerService,
  type PeerTarget,
} from './types.ts'

/** Peers with a lifecycle: `listen`, `serve`, then `stop` or `cut`. */
export interface PeerNode extends Peers {
  /**
   * Binds the port (0 for any) and resolves with it; early connections wait for `serve`. Rejects with EADDRINUSE etc.
   */
  listen(host: string, port: number): Promise<number>
  /** Answers nodes that do not know their cluster yet, before `serve` too. */
  introduce(own: () => Introduction): void
  /** Asks the node at `address` for its cluster; undefined without an answer. */
  askIntroduction(address: string, timeoutMs: Millis): Promise<Introduction | undefined>
  /** The clusters of the nodes that have called for this node's id since `introduce` was called, and before `serve`. */
  callingClusters(): readonly Uuid[]
  /** Starts handshakes with this identity. Before that, messages are dropped and requests fail. */
  serve(local: LocalPeer, handlers: PeerHandlers): void
  /**
   * Stops accepting, sends unsent bytes for up to `graceMs`, and closes all connections. Handlers are not called again.
   */
  stop(graceMs: Millis): Promise<void>
  /** Closes all connections immediately. Handlers are not called again. */
  cut(): void
}

/** With more connections to one node, the oldest is closed. */
const maxConnectionsPerNode = 4

/** Size of the read buffer of a dialled connection. */
const readBufferBytes = 256 * 1024

/** Failures that are remembered so as to log each once. */
const maxLoggedFailures = 1000

/** More than one calling cluster is an error already, so only a few are kept for its message. */
const maxCallingClusters = 4

/** Creates the peers of a node. */
export function createPeers(limits: Partial<PeerLimits>, ports: PeerPorts): PeerNode {
  return new PeerConnections({ ...defaultPeerLimits, ...limits }, ports)
}

class PeerConnections implements PeerNode, LinkOwner {
  readonly limits: PeerLimits
  readonly ports: PeerPorts
  readonly #transport: PeerTransport
  readonly #server: Server
  readonly #duplicates: DuplicateCheck
  readonly #links = new Map<NodeId, PeerLink>()
  /** The ids of connected nodes by the negative id of their address. */
  readonly #realIds = new Map<NodeId, NodeId>()
  /** Accepted before `serve`, with the timers that close them. */
  readonly #early = new Map<Socket, Timer>()
  /** Connections before the end of their handshake, and what to do then. */
  readonly #handshaking = new Map<PeerConnection, { done(ending: Ending | undefined): void }>()
  readonly #connected = new Set<PeerConnection>()
  readonly #loggedFailures = new Map<string, NodeId | undefined>()
  readonly #callingClusters = new Set<Uuid>()
  #owner: ConnectionOwner | undefined
  #introduction: (() => Introduction) | undefined
  #sweep: Timer | undefined
  #sweptAt: Millis = 0
  #stopped = false

  constructor(limits: PeerLimits, ports: PeerPorts) {
    this.limits = limits
    this.ports = ports
    this.#duplicates = new DuplicateCheck(limits, ports.clock)
    this.#transport = ports.transport ?? plainTransport
    this.#server = createServer({ noDelay: true }, (socket) =>
      this.#transport.accept(socket, (ready) => this.#accept(ready)),
    )
  }

  listen(host: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen({ ...(host === '' ? {} : { host }), port }, () => {
        this.#server.removeListener('error', reject)
        this.#server.on('error', (error) => this.ports.logger.error({ err: error }, 'peer listener failed'))
        resolve((this.#server.address() as AddressInfo).port)
      })
    })
  }

  introduce(own: () => Introduction): void {
    this.#introduction = own
    for (const socket of this.#early.keys()) this.#watch(socket)
  }

  askIntroduction(address: string, timeoutMs: Millis): Promise<Introduction | undefined> {
    return askIntroduction(address, timeoutMs, this.ports.clock, this.#transport)
  }

  callingClusters(): readonly Uuid[] {
    return [...this.#callingClusters]
  }

  serve(local: LocalPeer, handlers: PeerHandlers): void {
    assert(this.#owner === undefined, 'serve() is called once')
    const { limits, ports } = this
    this.#owner = {
      local,
      limits,
      ports,
      handlers,
      rejection: (peer, connection) => this.#rejection(peer, connection),
      ready: (connection) => this.#ready(connection),
      ended: (connection, ending) => this.#ended(connection, ending),
      introduction: () => this.#introduction?.(),
    }
    for (const [socket, timer] of this.#early) {
      timer.cancel()
      // The bytes that the listeners of watchFirstFrame put back would be received twice.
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
          this.#stopped ? 'this node is stopping' : 'no connection to itself, or before serve()',
        ),
      )
    return this.#link(to.nodeId).request(to.address, service, payload, timeoutMs)
  }

  isConnected(nodeId: NodeId): boolean {
    return (this.#links.get(this.#realIds.get(nodeId) ?? nodeId)?.connections.length ?? 0) > 0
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

  /** For links: starts connecting. */
  dial(link: PeerLink, address: string): Dial {
    const owner = this.#owner
    assert(owner !== undefined, 'connections need an identity')
    const parsed = parseAddress(address)
    if (parsed === undefined) {
      const timer = this.ports.clock.after(0, () =>
        link.dialled({ reason: `invalid address "${address}"`, rejected: undefined }),
      )
      return { abandon: () => timer.cancel() }
    }
    // Two addresses of a host name get half of the time each. The 250 ms of Node.js are too short for a busy machine.
    const autoSelectFamilyAttemptTimeout = Math.ceil(this.limits.connectTimeoutMs / 2)
    const connection = new PeerConnection(
      (receive) =>
        this.#transport.connect({
          ...parsed,
          noDelay: true,
          autoSelectFamilyAttemptTimeout,
          onread: readInto(receive),
        }),
      { kind: 'dialled', wanted: link.nodeId < 0 ? undefined : link.nodeId },
      owner,
    )
    this.#handshaking.set(connection, {
      done: (ending) => {
        if (ending !== undefined) {
          this.#transport.failed(parsed)
          this.#logFailure(link.nodeId, address, ending)
          if (ending.rejected?.kind === 'duplicate') owner.local.onDuplicate?.(ending.rejected.reason)
        }
        link.dialled(ending)
        if (ending !== undefined || connection.peer === undefined || connection.peer.nodeId === link.nodeId) return
        this.#realIds.set(link.nodeId, connection.peer.nodeId)
        link.established(connection)
      },
    })
    return { abandon: (reason) => connection.close(reason) }
  }

  /** For links: the last connection closed, or connecting failed. */
  lost(link: PeerLink, { reason }: Ending): void {
    const aliases = [...this.#realIds].filter(([, real]) => real === link.nodeId).map(([alias]) => alias)
    for (const alias of aliases) this.#realIds.delete(alias)
    // Links without an address only exist while connected: ids of unknown peers must not accumulate.
    if (!link.isReachable) this.#links.delete(link.nodeId)
    if (this.#stopped) return
    for (const nodeId of [link.nodeId, ...aliases]) this.#owner?.handlers.disconnected(nodeId, reason)
  }

  #canReach({ nodeId }: PeerTarget): boolean {
    return !this.#stopped && this.#owner !== undefined && nodeId !== this.#owner.local.nodeId
  }

  #link(nodeId: NodeId): PeerLink {
    const id = this.#realIds.get(nodeId) ?? nodeId
    const known = this.#links.get(id)
    if (known !== undefined) return known
    const link = new PeerLink(id, this)
    this.#links.set(id, link)
    return link
  }

  #accept(socket: Socket): void {
    const pending = this.#handshaking.size + this.#early.size
    if (pending >= this.limits.maxPendingHandshakes && !this.#early.has(socket)) {
      socket.on('error', () => undefined)
      socket.destroy()
      this.#logFailure(undefined, socket.remoteAddress ?? '?', {
        reason: `${pending} connections have not finished their handshake: accepting no more`,
        rejected: undefined,
      })
      return
    }
    const { clock } = this.ports
    const { handshakeTimeoutMs } = this.limits
    if (this.#owner === undefined) {
      // The other side has given up by then. That goes unnoticed as long as its hello is not read.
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
    const connection = new PeerConnection((receive) => socket.on('data', receive), { kind: 'accepted' }, this.#owner)
    const timer = clock.after(handshakeTimeoutMs, () => connection.close(`no hello within ${handshakeTimeoutMs} ms`))
    this.#handshaking.set(connection, {
      done: (ending) => {
        timer.cancel()
        if (ending !== undefined) this.#logFailure(undefined, socket.remoteAddress ?? '?', ending)
      },
    })
  }

  #watch(socket: Socket): void {
    const own = this.#introduction
    if (own === undefined) return
    watchFirstFrame(socket, {
      introductionRequested: () => {
        this.#early.delete(socket)
        answerIntroduction(socket, own())
      },
      helloReceived: ({ clusterId, wantedNodeId }) => {
        // A new broker with a configured cluster id calls too, but it knows only the address, not the node.
        if (wantedNodeId === own().nodeId && this.#callingClusters.size < maxCallingClusters)
          this.#callingClusters.add(clusterId)
      },
    })
  }

  #rejection({ nodeId, incarnationId }: PeerIdentity, { side }: PeerConnection): Rejected | undefined {
    const existing = this.#links.get(nodeId)?.connections ?? []
    const ofOtherProcess = existing.filter(({ peer }) => peer?.incarnationId !== incarnationId)
    const duplicate = this.#duplicates.rejection(incarnationId, ofOtherProcess)
    // On a connection that this node made, `duplicate` means that this node is the second process.
    if (side.kind === 'dialled') return duplicate && { ...duplicate, kind: 'node' }
    if (duplicate !== undefined || existing.length > 0 || this.#connected.size < this.limits.maxConnections)
      return duplicate
    return { kind: 'full', reason: `node ${this.#owner?.local.nodeId} has too many connections` }
  }

  #ready(connection: PeerConnection): void {
    const { peer } = connection
    assert(peer !== undefined, 'a ready connection has a peer')
    for (const older of [...(this.#links.get(peer.nodeId)?.connections ?? [])]) {
      if (older.peer?.incarnationId !== peer.incarnationId) older.close('the node has restarted')
    }
    // Not before: closing the last connection removes a link without an address.
    const link = this.#link(peer.nodeId)
    if (link.connections.length >= maxConnectionsPerNode)
      link.connections[0]?.close('there are newer connections with this node')
    const isFirst = link.connections.length === 0
    this.#forgetFailures(peer.nodeId)
    this.#connected.add(connection)
    this.ports.logger.debug(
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
      waiter.done(ending)
      return
    }
    if (!this.#connected.delete(connection) || connection.peer === undefined) return
    this.ports.logger.debug({ peer: connection.peer.nodeId, reason: ending.reason }, 'disconnected from a node')
    const { nodeId } = connection.peer
    for (const [alias, real] of this.#realIds) if (real === nodeId) this.#links.get(alias)?.noteClosed(connection.ageMs)
    this.#links.get(nodeId)?.detach(connection, ending)
  }

  /** One timer for the keep-alive of all connections. */
  #scheduleSweep(): void {
    if (this.#sweep !== undefined || this.#connected.size === 0 || this.#stopped) return
    const { clock } = this.ports
    const period = Math.max(1, Math.min(this.limits.pingAfterMs, this.limits.closeAfterMs) / 2)
    this.#sweptAt = clock.monotonic()
    this.#sweep = clock.after(period, () => {
      this.#sweep = undefined
      // After this process was suspended (SIGSTOP, a sleeping machine), received data may not have been read yet.
      const wasSuspended = clock.monotonic() - this.#sweptAt > 2 * period + 100
      for (const connection of [...this.#connected]) {
        if (wasSuspended) connection.resetSilence()
        else connection.check()
      }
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

  /** Logs each reason once per node and address. */
  #logFailure(nodeId: NodeId | undefined, address: string, { reason, rejected }: Ending): void {
    const key = `${nodeId ?? ''} ${address} ${reason}`
    if (this.#stopped || this.#loggedFailures.has(key)) return
    if (this.#loggedFailures.size >= maxLoggedFailures) this.#loggedFailures.clear()
    this.#loggedFailures.set(key, nodeId)
    const fields = { ...(nodeId === undefined ? {} : { peer: nodeId }), address, reason }
    if (deservesWarning(rejected?.kind)) this.ports.logger.warn(fields, 'peer handshake rejected')
    else this.ports.logger.debug(fields, 'cannot connect to a peer')
  }

  #forgetFailures(nodeId: NodeId): void {
    for (const [key, about] of this.#loggedFailures) if (about === nodeId) this.#loggedFailures.delete(key)
  }
}

/** Reads into one buffer: Node.js would allocate another one for every 64 KB. Not shared, since Windows reads ahead. */
function readInto(receive: (chunk: Buffer) => void): OnReadOpts {
  const buffer = Buffer.allocUnsafeSlow(readBufferBytes)
  return {
    buffer,
    callback: (bytes) => {
      receive(buffer.subarray(0, bytes))
      return true
    },
  }
}

/** Unreachable nodes are reported to the callers, and the list of bootstrap servers may contain this node. */
function deservesWarning(kind: RejectionKind | undefined): boolean {
  return kind !== undefined && kind !== 'self'
}
