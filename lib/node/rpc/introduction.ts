/**
 * Introductions: a node whose data directory is not formatted asks others for their cluster. This needs no handshake,
 * and uses a connection of its own: one frame each way.
 */
import type { Socket } from 'node:net'
import { parseAddress } from '../../common/address.ts'
import { BadFrameError, FrameSplitter } from '../../common/frame-splitter.ts'
import type { DirectoryId, Millis, NodeId } from '../../common/ids.ts'
import { bool, list, mapped, message, sint32, text, type Type } from '../../common/message.ts'
import type { Clock } from '../../common/ports.ts'
import { decodeHello, type Hello } from './handshake.ts'
import { messageCodec } from './message-codec.ts'
import { decodeFrame, emptyPayload, encodeFrame, frameKinds, helloMagic, type PeerFrame } from './peer-frames.ts'
import { plainTransport, readyEvent } from './transport.ts'
import type { Payload } from './types.ts'

/** One of the first voters of a cluster. */
export interface FirstVoter {
  readonly id: NodeId
  readonly directoryId: DirectoryId
  /** host:port */
  readonly address: string
}

/** What a node tells of itself. */
export interface Introduction {
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  /** The data directory's cluster id or, before that is formatted, the config's; undefined if it is not set. */
  readonly clusterId: string | undefined
  readonly isFormatted: boolean
  /** The first voters. Before the directory is formatted: those that the node would found the cluster with. */
  readonly voters: readonly FirstVoter[]
}

const maxBytes = 65_536

const firstVoter: Type<FirstVoter> = message({ id: [1, sint32], directoryId: [2, text], address: [3, text] })

const introduction: Type<Introduction> = mapped(
  message({
    nodeId: [1, sint32],
    directoryId: [2, text],
    /** May be empty. */
    clusterId: [3, text],
    isFormatted: [4, bool],
    voters: [5, list(firstVoter)],
  }),
  (own) => ({ ...own, clusterId: own.clusterId ?? '' }),
  (received) => ({ ...received, clusterId: received.clusterId === '' ? undefined : received.clusterId }),
)

/** Every release must understand it: fields are only added. */
const introductionCodec = messageCodec(introduction)

const write = (socket: Socket, payload: Payload): void => {
  for (const piece of encodeFrame(frameKinds.introduction, undefined, helloMagic, payload)) socket.write(piece)
}

/** Asks the node at `address`; undefined without an answer. */
export function askIntroduction(
  address: string,
  timeoutMs: Millis,
  clock: Clock,
  transport = plainTransport,
): Promise<Introduction | undefined> {
  const target = parseAddress(address)
  if (target === undefined) return Promise.resolve(undefined)
  return new Promise((resolve) => {
    const socket = transport.connect({ ...target, noDelay: true })
    const splitter = new FrameSplitter(maxBytes)
    let answer: Introduction | undefined
    const timer = clock.after(timeoutMs, () => socket.destroy())
    socket.on('error', () => undefined)
    socket.on('close', () => {
      timer.cancel()
      if (answer === undefined) transport.failed(target)
      resolve(answer)
    })
    socket.once(readyEvent(socket), () => write(socket, emptyPayload))
    socket.on('data', (chunk) => {
      try {
        splitter.split(chunk, (bytes) => {
          const { kind, payload } = decodeFrame(bytes)
          if (kind === frameKinds.introduction) answer = introductionCodec.decode(payload.header)
          socket.destroy()
        })
      } catch {
        socket.destroy()
      }
    })
  })
}

/** Answers, and ends the connection. */
export function answerIntroduction(socket: Socket, own: Introduction): void {
  write(socket, { header: introductionCodec.encode(own), attachments: [] })
  socket.end(() => socket.destroy())
}

/** Listeners for the first frame of a connection. */
export interface FirstFrameListeners {
  introductionRequested(): void
  /** A member of a cluster is calling. Its hello stays unread, for the handshake that follows later. */
  helloReceived(hello: Hello): void
}

/** Looks at the first bytes of a connection that was accepted before the node knows its cluster. */
export function watchFirstFrame(socket: Socket, listeners: FirstFrameListeners): void {
  socket.once('readable', () => {
    const chunk = socket.read() as Buffer | null
    if (chunk === null) return
    const frame = firstFrame(chunk)
    if (frame?.kind === frameKinds.introduction) return listeners.introductionRequested()
    const hello = frame?.kind === frameKinds.hello ? decodeHello(frame.payload.header) : undefined
    if (hello !== undefined) listeners.helloReceived(hello)
    socket.unshift(chunk)
  })
}

function firstFrame(chunk: Buffer): PeerFrame | undefined {
  try {
    const [first] = new FrameSplitter(maxBytes).push(chunk)
    return first && decodeFrame(first)
  } catch (error) {
    if (error instanceof BadFrameError) return undefined
    throw error
  }
}
