/** Channels over TCP, with or without TLS. */
import { connect as connectSocket, type Socket } from 'node:net'
import { connect as connectTls, createSecureContext } from 'node:tls'
import { serverNameOptions } from '../common/address.ts'
import { socketErrorMessage } from '../common/errors.ts'
import type { Millis } from '../common/ids.ts'
import { systemClock } from '../common/system-deps.ts'
import type { TlsOptions } from './api/client-options.ts'
import type { Channel, ChannelListener, Connect } from './deps.ts'

/**
 * Connect timeout for each address of a host that has several. The Node.js default of 250 ms is too short on a busy
 * machine.
 */
const attemptTimeoutMs: Millis = 2000

/** Idle time before TCP keep-alive probes start. Load balancers silently drop connections after a few idle minutes. */
const keepAliveMs: Millis = 60_000

const options = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveMs,
  autoSelectFamilyAttemptTimeout: attemptTimeoutMs,
}

/** Opens a plaintext connection with TCP_NODELAY and keep-alive. */
export const connectTcp: Connect = (address, listener) =>
  channelOver(connectSocket({ ...address, ...options }), 'connect', listener)

/** Returns a function that opens TLS connections. Throws a Node.js error if a key or certificate is invalid. */
export function connectorWithTls(tls: TlsOptions): Connect {
  const { servername, rejectUnauthorized = true, checkServerIdentity, ...files } = tls
  // Create the context only once, because parsing certificates takes longer than a handshake.
  const secureContext = createSecureContext(files as Parameters<typeof createSecureContext>[0])
  const checks = {
    rejectUnauthorized,
    ...(servername === undefined ? {} : { servername }),
    ...(checkServerIdentity === undefined ? {} : { checkServerIdentity }),
  }
  return (address, listener) => {
    const socket = connectTls({ ...address, ...options, ...serverNameOptions(address.host), ...checks, secureContext })
    // `tls.connect` ignores these two options in some versions of Node.js.
    socket.setNoDelay(true).setKeepAlive(true, keepAliveMs)
    let validTo: string | undefined
    if ((tls.cert ?? tls.pfx) !== undefined)
      socket.once('secureConnect', () => (validTo = socket.getX509Certificate()?.validTo))
    return { ...channelOver(socket, 'secureConnect', listener), rejectionHint: () => rejectionHint(validTo) }
  }
}

/** Node.js servers send no alert when they reject a certificate, so the client must infer the reason. */
function rejectionHint(validTo: string | undefined): string {
  if (validTo === undefined) return 'it may require a client certificate'
  return Date.parse(validTo) < systemClock.now()
    ? `the client certificate expired on ${validTo}`
    : 'it may have rejected the client certificate, in which case its log has the reason'
}

/** Wraps a socket that emits the event `connected` when it is ready. */
export function channelOver(
  socket: Socket,
  connected: 'connect' | 'secureConnect',
  listener: ChannelListener,
): Channel {
  let failure: Error | undefined
  socket.on(connected, () => listener.onConnect())
  socket.on('data', (chunk: Buffer) => listener.onData(chunk))
  socket.on('error', (error) => {
    error.message = socketErrorMessage(error)
    failure ??= error
    // Node.js leaves a TLS socket open after it has received a corrupt record.
    socket.destroy()
  })
  socket.on('end', () => socket.destroy())
  socket.on('close', () => listener.onClose(failure))
  return {
    write(pieces, sent) {
      if (socket.destroyed) return
      socket.cork()
      const last = pieces.length - 1
      pieces.forEach((piece, index) => {
        if (index === last && sent !== undefined)
          socket.write(piece, (error) => (error === null || error === undefined ? sent() : undefined))
        else socket.write(piece)
      })
      socket.uncork()
    },
    close: () => void socket.destroy(),
    unref: () => void socket.unref(),
  }
}
