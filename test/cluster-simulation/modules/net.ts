/** Replaces node:net with sockets on the simulated network. */
import { EventEmitter } from 'node:events'
import { type AddressInfo, BlockList, isIP, type OnReadOpts, SocketAddress } from 'node:net'
import { Duplex } from 'node:stream'
import { Way } from '../world/network.ts'
import type { Machine, Process } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'

export { BlockList, isIP, SocketAddress }

const localAddress = '127.0.0.1'

/** Initial timeout before a SYN is retransmitted. It doubles with each attempt. */
const connectRetryMs = 1000

const socketError = (code: string, call: string, port: number): Error =>
  Object.assign(new Error(`${call} ${code} ${localAddress}:${port}`), { code, syscall: call, port })

/** The private fields through which a socket of Node.js reads into given buffers (lib/io/socket-reads.ts). */
const [kBuffer, kBufferCb, kBufferGen] = [Symbol('kBuffer'), Symbol('kBufferCb'), Symbol('kBufferGen')]

/** One end of a connection. */
export class Socket extends Duplex {
  [kBuffer]: Buffer | null = null;
  [kBufferCb]: ((length: number, bytes: Buffer) => void) | null = null;
  [kBufferGen]: (() => Buffer) | null = null
  readonly _handle: { readonly useUserBuffer?: () => void }
  readonly remoteAddress = localAddress
  remotePort = 0
  readonly #owner: Process
  readonly #forget: () => void
  #way: Way | undefined
  #other: Socket | undefined
  /** A write that waits for the connection to be established. */
  #early: (() => void) | undefined
  /** Data that has arrived but that the process has not read yet. null marks the end of the stream. */
  readonly #received: (Buffer | null)[] = []
  #isReading = false
  /** Number of bytes that are in flight to this socket, or have arrived but are unread. */
  #pendingBytes = 0
  /** Completes a write that is blocked by backpressure. */
  #unblock: (() => void) | undefined
  /** The callback of the write in flight, which Node.js also calls if the socket is destroyed. */
  #written: (() => void) | undefined
  #hasEnded = false

  constructor(owner: Process, allowHalfOpen: boolean, onread?: OnReadOpts) {
    super({ allowHalfOpen })
    this.#owner = owner
    // Every fifth process runs on a Node.js that has only `data` events.
    this._handle = owner.number % 5 === 0 ? {} : { useUserBuffer: () => undefined }
    this.#forget = owner.onEnd(() => this.#tellOther())
    if (onread === undefined) return
    // Earlier releases use the public option.
    const { buffer, callback } = onread
    const next = () => (typeof buffer === 'function' ? buffer() : buffer) as Buffer
    Object.assign(this, { [kBuffer]: next(), [kBufferCb]: callback, [kBufferGen]: next })
    this.resume()
  }

  override resume(): this {
    if (this[kBuffer] !== null && this.#received.length > 0)
      currentWorld().events.after(0, () => this.#take(), this.#owner)
    return super.resume()
  }

  setNoDelay(): this {
    return this
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  /** Connects to a port. */
  dial(port: number, retryMs = connectRetryMs): this {
    if (this.destroyed) return this
    this.remotePort = port
    const { network, events } = currentWorld()
    const target = currentWorld().network.ports.get(port)?.owner.machine ?? this.#owner.machine
    const { machine } = this.#owner
    if (network.isCut(machine, target) || network.isCut(target, machine)) {
      events.after(retryMs, () => this.dial(port, 2 * retryMs), this.#owner)
      return this
    }
    events.after(network.delay(machine, target), () => this.#knock(port, target), target.kernel)
    return this
  }

  /** Handles the arrival of the SYN at the target machine. */
  #knock(port: number, target: Machine): void {
    const { network, events } = currentWorld()
    if (!target.isUp) return
    const open = currentWorld().network.ports.get(port)
    if (open === undefined || network.rejects(this.#owner.machine, target)) {
      const refuse = (): void => void this.destroy(socketError('ECONNREFUSED', 'connect', port))
      events.after(network.delay(target, this.#owner.machine), refuse, this.#owner)
      return
    }
    const accepted = new Socket(open.owner, open.allowHalfOpen)
    accepted.remotePort = 30_000 + this.#owner.number
    accepted.#other = this
    accepted.#way = new Way(open.owner, this.#owner)
    const connection = { from: this.#owner.machine, to: target, reset: () => accepted.resetByNetwork() }
    network.connections.add(connection)
    accepted.once('close', () => network.connections.delete(connection))
    network.send(accepted.#way, () => this.#connected(accepted))
    events.after(0, () => open.accept(accepted), open.owner)
  }

  #connected(other: Socket): void {
    this.#other = other
    this.#way = new Way(this.#owner, other.#owner)
    if (this.destroyed) {
      this.#tellOther()
      return
    }
    this.emit('connect')
    this.#early?.()
    this.#early = undefined
  }

  override _read(): void {
    this.#isReading = true
    if (this[kBuffer] === null) this.#take()
    else if (this.#received.length > 0) currentWorld().events.after(0, () => this.#take(), this.#owner)
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#send([chunk], done)
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: () => void): void {
    this.#send(
      chunks.map(({ chunk }) => chunk),
      done,
    )
  }

  override _final(done: () => void): void {
    if (this.#other === undefined) this.#early = () => this._final(done)
    else {
      this.#end()
      done()
    }
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#forget()
    this.#tellOther()
    this.#received.length = 0
    this.#early = this.#unblock = undefined
    this.#finishWrite()
    done(error)
  }

  #finishWrite(): void {
    const done = this.#written
    this.#written = undefined
    done?.()
  }

  #send(chunks: readonly Buffer[], done: () => void): void {
    this.#written = done
    const other = this.#other
    if (other === undefined || this.#way === undefined) {
      this.#early = () => this.#send(chunks, done)
      return
    }
    const bytes = Buffer.concat(chunks)
    other.#pendingBytes += bytes.length
    const { network, random, events } = currentWorld()
    events.note(bytes.length)
    // TCP has no message boundaries, so a single write may arrive in several parts.
    const cut = random.below(16) === 0 ? random.below(bytes.length) : 0
    if (cut > 0) network.send(this.#way, () => other.#arrived(bytes.subarray(0, cut)))
    network.send(this.#way, () => other.#arrived(cut === 0 ? bytes : bytes.subarray(cut)), bytes.length)
    if (other.#pendingBytes <= network.bufferBytes) return this.#finishWrite()
    // The receiver owns `bytes`, and may change them.
    const written = Buffer.from(bytes)
    this.#unblock = () => {
      // A real socket copies the bytes that did not fit into its send buffer only now, so they must still be unchanged.
      if (!written.equals(Buffer.concat(chunks)))
        throw new Error('a buffer changed while a socket was still sending it')
      this.#finishWrite()
    }
  }

  #end(): void {
    const other = this.#other
    if (this.#hasEnded || other === undefined || this.#way === undefined) return
    this.#hasEnded = true
    currentWorld().network.send(this.#way, () => other.#arrived(null))
  }

  /** Notifies the peer that this socket was destroyed or that its process has exited. */
  #tellOther(): void {
    const other = this.#other
    if (other === undefined || this.#way === undefined) return
    const way = this.#way
    const { network } = currentWorld()
    const reset = (): void => network.send(way, () => other.#reset())
    if (!this.#owner.machine.isUp) network.orphan(this.#owner.machine, reset)
    else if (this.#pendingBytes > 0) reset()
    else this.#end()
  }

  /** Resets both ends of the connection, as a firewall can. */
  resetByNetwork(): void {
    for (const end of [this, this.#other ?? this]) currentWorld().events.after(0, () => end.#reset(), end.#owner)
  }

  #reset(): void {
    if (!this.destroyed) this.destroy(socketError('ECONNRESET', 'read', this.remotePort))
  }

  #arrived(bytes: Buffer | null): void {
    if (this.destroyed) {
      // The kernel responds to data for a closed socket with a reset.
      if (bytes !== null && this.#way !== undefined) {
        const other = this.#other
        currentWorld().network.send(this.#way, () => other !== undefined && other.#reset())
      }
      return
    }
    this.#received.push(bytes)
    this.#take()
  }

  /** Delivers received data for as long as the process is reading. */
  #take(): void {
    while (this.#received.length > 0 && !this.destroyed) {
      const target = this[kBuffer]
      if (target === null ? !this.#isReading : this.isPaused()) return
      const bytes = this.#received.shift() as Buffer | null
      if (bytes === null || target === null) {
        if (bytes !== null) this.#taken(bytes.length)
        this.#isReading = this.push(bytes)
        continue
      }
      const length = bytes.copy(target)
      if (length < bytes.length) this.#received.unshift(bytes.subarray(length))
      this.#taken(length)
      this[kBufferCb]?.(length, target)
      this[kBuffer] = this[kBufferGen]?.() ?? target
    }
  }

  #taken(bytes: number): void {
    this.#pendingBytes -= bytes
    const other = this.#other
    if (other === undefined || other.#unblock === undefined) return
    if (this.#pendingBytes > currentWorld().network.bufferBytes) return
    const unblock = other.#unblock
    other.#unblock = undefined
    currentWorld().events.after(0, unblock, other.#owner)
  }
}

/** A port that accepts connections. */
export class Server extends EventEmitter {
  readonly #owner = currentWorld().events.current
  readonly #allowHalfOpen: boolean
  #port = 0

  constructor(allowHalfOpen: boolean, accept: (socket: Socket) => void) {
    super()
    this.#allowHalfOpen = allowHalfOpen
    this.on('connection', accept)
  }

  listen({ port }: { readonly port: number }, bound: () => void): this {
    const open = currentWorld().network.ports
    currentWorld().events.after(0, () => {
      if (open.has(port)) {
        this.emit('error', socketError('EADDRINUSE', 'listen', port))
        return
      }
      this.#port = port
      open.set(port, {
        owner: this.#owner,
        allowHalfOpen: this.#allowHalfOpen,
        accept: (socket) => void this.emit('connection', socket),
      })
      this.#owner.onEnd(() => open.delete(port))
      bound()
    })
    return this
  }

  address(): Pick<AddressInfo, 'port' | 'address'> {
    return { port: this.#port, address: localAddress }
  }

  close(): this {
    if (currentWorld().network.ports.get(this.#port)?.owner === this.#owner)
      currentWorld().network.ports.delete(this.#port)
    return this
  }
}

/** Like `net.createServer`, with only the options that Samsa uses. */
export function createServer(
  { allowHalfOpen = false }: { readonly allowHalfOpen?: boolean },
  accept: (socket: Socket) => void,
): Server {
  return new Server(allowHalfOpen, accept)
}

/** Like `net.connect`, but the port alone identifies the destination. */
export function connect({ port, onread }: { readonly port: number; readonly onread?: OnReadOpts }): Socket {
  return new Socket(currentWorld().events.current, false, onread).dial(port)
}
