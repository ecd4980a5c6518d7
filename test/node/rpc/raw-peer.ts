/** A raw connection to a node, for frames that nodes never send. */
import { connect, type Socket } from 'node:net'
import { FrameSplitter } from '../../../lib/common/frame-splitter.ts'
import { encodeHello } from '../../../lib/node/rpc/handshake.ts'
import { decodeFrame, encodeFrame, frameKinds, helloMagic, type PeerFrame } from '../../../lib/node/rpc/peer-frames.ts'
import type { LocalPeer } from '../../../lib/node/rpc/deps.ts'
import type { Payload, PeerService } from '../../../lib/node/rpc/types.ts'
import { until } from '../../support/waiting.ts'
import { newIdentity, text } from './peer-nodes.ts'

/** A socket that sends valid and invalid frames. */
export class RawPeer {
  readonly socket: Socket
  readonly frames: PeerFrame[] = []
  closed = false
  #opened = false

  private constructor(socket: Socket) {
    const splitter = new FrameSplitter(2 ** 30)
    this.socket = socket
    socket.on('error', () => undefined)
    socket.on('connect', () => (this.#opened = true))
    socket.on('close', () => (this.closed = true))
    socket.on('data', (chunk: Buffer) => this.frames.push(...splitter.push(chunk).map(decodeFrame)))
  }

  static async open(teardown: (close: () => void) => void, port: number): Promise<RawPeer> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true })
    const raw = new RawPeer(socket)
    teardown(() => socket.destroy())
    await until('the socket connects', () => raw.#opened)
    return raw
  }

  write(kind: number, service: PeerService | undefined, correlationId: number, payload: Payload): boolean {
    let flowing = true
    for (const piece of encodeFrame(kind, service, correlationId, payload)) flowing = this.socket.write(piece)
    return flowing
  }

  hello(as: Partial<LocalPeer> & Parameters<typeof encodeHello>[2] = {}, magic: number = helloMagic): void {
    const local = { ...newIdentity(9), release: '9.9.9', ...as }
    this.write(frameKinds.hello, undefined, magic, {
      header: encodeHello(local, undefined, as),
      attachments: [],
    })
  }

  /** Sends a hello and waits for the response. */
  async greet(nodeId = 9): Promise<void> {
    this.hello({ nodeId })
    await this.next('hello')
  }

  request(id: number, request: string, ...attachments: Uint8Array[]): boolean {
    return this.write(frameKinds.request, 'raft', id, text(request, ...attachments))
  }

  /** The next frame of this kind. */
  next(kind: keyof typeof frameKinds): Promise<PeerFrame> {
    return until(`a frame of kind ${kind}`, () => {
      const at = this.frames.findIndex((frame) => frame.kind === frameKinds[kind])
      return at < 0 ? undefined : this.frames.splice(at, 1)[0]
    })
  }

  whenClosed(): Promise<unknown> {
    return until('the other side closes', () => this.closed)
  }
}
