/** Test peers on loopback that record events and respond as the test specifies. */
import { systemRandom } from '../../../lib/common/system-deps.ts'
import type { Clock, Logger } from '../../../lib/common/deps.ts'
import { type PeerTlsOptions, TlsTransport } from '../../../lib/node/rpc/tls-transport.ts'
import { createPeers, type PeerNode } from '../../../lib/node/rpc/peers.ts'
import type { LocalPeer, PeerFaults, PeerLimits } from '../../../lib/node/rpc/deps.ts'
import type { Payload, PeerHandlers, PeerTarget } from '../../../lib/node/rpc/types.ts'
import { pacedClock } from '../../support/clock.ts'

/** Discards all messages. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  fatal: () => undefined,
  child: () => silentLogger,
}

/** A logger that collects warnings and errors. */
export function keepingLogger(lines: string[]): Logger {
  const keep = (fields: object, message: string): void => void lines.push(`${message} ${JSON.stringify(fields)}`)
  const logger: Logger = { ...silentLogger, warn: keep, error: keep, fatal: keep, child: () => logger }
  return logger
}

/** Overrides for a test peer. */
export interface PeerNodeOptions {
  /** By default, plain TCP. */
  readonly tls?: PeerTlsOptions | undefined
  readonly nodeId?: number
  readonly clusterId?: string
  readonly incarnationId?: string
  readonly port?: number
  readonly limits?: Partial<PeerLimits>
  readonly faults?: PeerFaults
  readonly clock?: Clock
  readonly respond?: PeerHandlers['request']
  readonly message?: (payload: Payload) => void
}

/** The default cluster id. */
export const testCluster = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** A peer started by a test. */
export interface TestPeer {
  readonly peers: PeerNode
  readonly local: LocalPeer
  readonly port: number
  /** The target that other peers use to reach it. */
  readonly target: PeerTarget
  /** The calls of its handlers, in order: "connected 2", "disconnected 2", "raft from 2: text". */
  readonly events: string[]
  /** The reason for each `disconnected` call. */
  readonly reasons: string[]
  readonly causes: string[]
  readonly warnings: string[]
  /** Whether the handlers were last told that the node is connected. */
  isConnected(nodeId: number): boolean
}

/** Builds a payload from a string. */
export function text(header: string, ...attachments: Uint8Array[]): Payload {
  return { header: Buffer.from(header), attachments }
}

/** Decodes a payload as a string. */
export function textOf(payload: Payload): string {
  return Buffer.from(payload.header).toString()
}

/** Starts a peer that listens and serves. */
export async function startPeer(
  teardown: (close: () => void) => void,
  options: PeerNodeOptions = {},
): Promise<TestPeer> {
  const { nodeId = 1, clusterId = testCluster, clock = pacedClock(), faults } = options
  const warnings: string[] = []
  const events: string[] = []
  const reasons: string[] = []
  const causes: string[] = []
  const deps = {
    clock,
    random: systemRandom,
    logger: keepingLogger(warnings),
    ...(faults === undefined ? {} : { faults }),
    transport: options.tls && new TlsTransport(options.tls, { clock, logger: keepingLogger(warnings) }),
  }
  const peers = createPeers(options.limits ?? {}, deps)
  teardown(() => peers.cut())
  const port = await peers.listen('127.0.0.1', options.port ?? 0)
  const local = {
    nodeId,
    clusterId,
    directoryId: systemRandom.uuid(),
    incarnationId: options.incarnationId ?? systemRandom.uuid(),
    release: '0.1.0',
  }
  peers.serve(local, {
    message(from, service, payload) {
      events.push(`${service} from ${from.nodeId}: ${textOf(payload)}`)
      options.message?.(payload)
    },
    request: options.respond ?? ((_, __, payload) => Promise.resolve(payload)),
    connected: (peer) => void events.push(`connected ${peer.nodeId}`),
    disconnected(id, reason, cause) {
      events.push(`disconnected ${id}`)
      reasons.push(reason)
      causes.push(cause)
    },
  })
  const isConnected = (id) => events.lastIndexOf(`connected ${id}`) > events.lastIndexOf(`disconnected ${id}`)
  const target = { nodeId, address: `127.0.0.1:${port}` }
  return { peers, local, port, target, events, reasons, causes, warnings, isConnected }
}

/** Returns the identity of a new process with a new directory. */
export function newIdentity(nodeId: number) {
  const [directoryId, incarnationId] = [systemRandom.uuid(), systemRandom.uuid()]
  return { nodeId, clusterId: testCluster, directoryId, incarnationId, release: 'test' }
}
