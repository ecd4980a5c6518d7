/**
 * Cluster discovery for a node whose data directory is not formatted yet. The node asks other nodes for an
 * introduction, which describes their cluster. The exchange needs no handshake: it uses a separate connection and one
 * frame in each direction.
 */
import type { Socket } from 'node:net'
import { parseAddress } from '../../common/address.ts'
import { socketErrorMessage } from '../../common/errors.ts'
import { BadFrameError, FrameSplitter } from '../../common/frame-splitter.ts'
import type { DirectoryId, Millis, NodeId } from '../../common/ids.ts'
import { bool, list, mapped, message, optional, sint32, text, type Type } from '../../common/message.ts'
import type { Connector } from './connector.ts'
import { delegationIn } from './delegation.ts'
import { decodeHello, type Hello } from './handshake.ts'
import { messageCodec } from './message-codec.ts'
import { decodeFrame, emptyPayload, encodeFrame, frameKinds, helloMagic, type PeerFrame } from './peer-frames.ts'
import { readyEvent } from './transport.ts'
import type { Payload } from './types.ts'

/** One of the initial voters of a cluster. */
export interface IntroducedVoter {
  readonly id: NodeId
  readonly directoryId: DirectoryId
  /** The address of the voter's peer listener, as host:port. */
  readonly address: string
}

/** A node's description of itself and its cluster. */
export interface Introduction {
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  /**
   * The cluster id of the data directory. Before the directory is formatted, this is the configured id, if there is
   * one.
   */
  readonly clusterId: string | undefined
  readonly isFormatted: boolean
  /** The initial voters. Before the directory is formatted, these are the voters that the node would bootstrap with. */
  readonly voters: readonly IntroducedVoter[]
  /** True if the node is not a controller, and so cannot be a voter. Earlier releases omit this field. */
  readonly isBrokerOnly?: boolean | undefined
}

const maxBytes = 65_536

const firstVoter: Type<IntroducedVoter> = message({ id: [1, sint32], directoryId: [2, text], address: [3, text] })

const introduction: Type<Introduction> = mapped(
  message({
    nodeId: [1, sint32],
    directoryId: [2, text],
    /** An empty string means that the cluster id is not set. */
    clusterId: [3, text],
    isFormatted: [4, bool],
    voters: [5, list(firstVoter)],
    isBrokerOnly: [6, optional(bool)],
  }),
  (own) => ({ ...own, clusterId: own.clusterId ?? '', isBrokerOnly: own.isBrokerOnly }),
  ({ clusterId, isBrokerOnly, ...received }) => ({
    ...received,
    clusterId: clusterId === '' ? undefined : clusterId,
    ...(isBrokerOnly === true ? { isBrokerOnly } : {}),
  }),
)

/** The codec of an introduction. Every release must understand this message, so fields may only be added. */
export const introductionCodec = messageCodec(introduction)

const write = (socket: Socket, payload: Payload): void => {
  for (const piece of encodeFrame(frameKinds.introduction, undefined, helloMagic, payload)) socket.write(piece)
}

/** Requests an introduction from the node at `address`. Resolves with the reason if there is no valid response. */
export function askIntroduction(
  address: string,
  connector: Connector,
  timeoutMs?: Millis,
): Promise<Introduction | string> {
  const target = parseAddress(address)
  if (target === undefined) return Promise.resolve(`invalid address "${address}"`)
  return new Promise((resolve) => {
    const splitter = new FrameSplitter(maxBytes)
    let response: Introduction | undefined
    let failure = 'the node closed the connection without identifying itself'
    const onTimeout = (reason: string): void => {
      failure = reason
      socket.destroy()
    }
    const attempt = connector.connect(target, { timeoutMs, onTimeout })
    const { socket } = attempt
    socket.on('error', (error) => (failure = `connection failed: ${socketErrorMessage(error)}`))
    socket.on('close', () => {
      attempt.finish(response === undefined ? 'failed' : 'succeeded')
      resolve(response ?? failure)
    })
    socket.once(readyEvent(socket), () => write(socket, emptyPayload))
    socket.on('data', (chunk) => {
      try {
        splitter.split(chunk, (bytes) => {
          const { kind, payload } = decodeFrame(bytes)
          if (kind === frameKinds.introduction) response = introductionCodec.decode(payload.header)
          socket.destroy()
        })
      } catch {
        socket.destroy()
      }
    })
  })
}

/** Sends this node's introduction and closes the connection. */
export function sendIntroduction(socket: Socket, own: Introduction): void {
  write(socket, { header: introductionCodec.encode(own), attachments: [] })
  socket.end(() => socket.destroy())
}

/** Listeners for the first frame of a connection. */
export interface FirstFrameListeners {
  introductionRequested(): void
  /** Called when a cluster member has connected. Its hello is left unread for the handshake that follows later. */
  helloReceived(hello: Hello): void
}

/** Peeks at the first frame of a connection that was accepted before the node knows its cluster. */
export function watchFirstFrame(socket: Socket, listeners: FirstFrameListeners): void {
  socket.once('readable', () => {
    const chunk = socket.read() as Buffer | null
    if (chunk === null) return
    const frame = firstFrame(chunk)
    if (frame !== undefined && delegationIn(frame) !== undefined) return void socket.destroy()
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
