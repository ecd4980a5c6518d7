/**
 * Delegated connections, on which a node acts for a client of its HTTP server. The node connects to a peer listener and
 * states the client's identity. After the broker has replied with one byte, the connection carries Kafka's protocol.
 *
 * The statement is an attachment of a request for an introduction, so an earlier release replies with its introduction.
 */
import type { Socket } from 'node:net'
import type { Address } from '../../common/address.ts'
import { type Delegation, delegation } from '../../common/delegation.ts'
import type { Connector } from './connector.ts'
import { messageCodec } from './message-codec.ts'
import { emptyPayload, encodeFrame, frameKinds, helloMagic, type PeerFrame } from './peer-frames.ts'
import { readyEvent } from './transport.ts'

export const delegationCodec = messageCodec(delegation)

/** Returns the encoded delegation in the first frame of a connection, if there is one. */
export function delegationIn({ kind, payload }: PeerFrame): Uint8Array | undefined {
  return kind === frameKinds.introduction ? payload.attachments[0] : undefined
}

/** Connects to a peer listener and sends the delegation. The caller reads the reply, and must close the socket. */
export function openDelegated(connector: Connector, address: Address, client: Delegation): Socket {
  const attempt = connector.connect(address, { onTimeout: (reason) => socket.destroy(new Error(reason)) })
  const { socket } = attempt
  const failed = (): void => attempt.finish('failed')
  socket.once('close', failed)
  socket.once('data', () => {
    socket.off('close', failed)
    attempt.finish('succeeded')
  })
  const payload = { ...emptyPayload, attachments: [delegationCodec.encode(client)] }
  socket.once(readyEvent(socket), () =>
    socket.write(Buffer.concat(encodeFrame(frameKinds.introduction, undefined, helloMagic, payload))),
  )
  return socket
}
