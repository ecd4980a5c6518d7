/**
 * The handshake between nodes. The connecting node sends a hello with its identity, cluster and protocol versions. The
 * accepting node validates it and replies with a rejection or with its own hello, which is validated in turn.
 */
import type { NodeId } from '../../common/ids.ts'
import { bool, codeOf, list, message, optional, sint32, text, uint32, type ValueOf } from '../../common/message.ts'
import { messageCodec } from './message-codec.ts'
import { metadataEntryVersion } from './metadata-entry.ts'
import { ownServiceNumbers, serviceOf } from './peer-frames.ts'
import { type PeerHistory, peerHistory } from './peer-history.ts'
import type { LocalPeer } from './deps.ts'
import type { Channel, PeerIdentity, PeerService } from './types.ts'

interface VersionRange {
  readonly oldest: number
  readonly newest: number
}

/** The inclusive range of protocol versions that this release supports. */
const protocolVersions: VersionRange = { oldest: 1, newest: 1 }

/**
 * The first frame from each side of a connection. Every release must understand this message and the next two,
 * regardless of its protocol versions, so fields may only be added.
 */
const hello = message({
  oldestVersion: [1, uint32],
  newestVersion: [2, uint32],
  clusterId: [3, text],
  nodeId: [4, sint32],
  directoryId: [5, text],
  incarnationId: [6, text],
  /** The sender's Samsa version, used only in log messages. */
  release: [7, text],
  /** The node that the connecting side expects, if it knows. */
  wantedNodeId: [8, optional(sint32)],
  /** The newest metadata entry version that the node can read. Releases that read only up to version 2 send 0. */
  metadataVersion: [9, uint32],
  /** The history of the sender's data directory. Earlier releases omit it. */
  history: [10, optional(peerHistory)],
  /** The channel that the connecting side has chosen. Earlier releases omit it, and use any connection for anything. */
  channel: [11, optional(codeOf({ control: 1, data: 2 }))],
  /** Whether the sender supports share groups. Earlier releases omit it. */
  hasShareGroups: [12, bool],
  /** The numbers of the sender's services. Releases up to 0.3.0 omit them. */
  services: [13, list(uint32)],
  /** Whether the sender supports store format 4. */
  hasSegmentFiles: [14, bool],
  /** Whether the sender supports streams groups. */
  hasStreamsGroups: [15, bool],
  /** Whether the sender's controller authorizes a change again. */
  checksAccess: [16, bool],
})
export const helloCodec = messageCodec(hello)

/** Sent instead of a hello, before the connection is closed. */
export const rejectionCodec = messageCodec(
  message({
    kind: [1, optional(codeOf({ cluster: 1, version: 2, node: 3, self: 4, full: 5, duplicate: 6, injected: 7 }))],
    reason: [2, text],
  }),
)

/** The error that is sent instead of a response to a request. */
export const refusalCodec = messageCodec(message({ kind: [1, optional(codeOf({ busy: 1 }))], reason: [2, text] }))

/** A well-formed hello. */
export interface Hello {
  readonly oldestVersion: number
  readonly newestVersion: number
  readonly clusterId: string
  readonly peer: PeerIdentity
  readonly release: string
  /** The node id that the peer expects at this address, or undefined if the peer knows only the address. */
  readonly wantedNodeId: NodeId | undefined
  readonly history: PeerHistory | undefined
  readonly channel: Channel | undefined
  /** The services that both nodes have, or undefined if the peer's release does not list them. */
  readonly services: readonly PeerService[] | undefined
}

/**
 * Why a handshake failed. `self`: the node connected to itself. `duplicate`: another running process has the id of the
 * connecting node.
 */
export type RejectionKind = 'other' | 'cluster' | 'version' | 'node' | 'self' | 'full' | 'duplicate' | 'injected'

/** A failed handshake, with a reason for the logs of both sides. */
export interface Rejected {
  readonly kind: RejectionKind
  readonly reason: string
  /** The node that the caller wanted to reach. This field is not sent. */
  readonly wantedNodeId?: NodeId | undefined
}

/** The protocol version to use, or the rejection. */
export type HelloResult = { readonly version: number } | Rejected

/** The length to which strings from peers are truncated. */
const maxText = 500

/** Makes text from a peer safe to log: short and without control characters. */
export function sanitize(text: string): string {
  return text.slice(0, maxText).replace(/[\u0000-\u001f\u007f-\u009f]/g, ' ')
}

interface HelloOptions {
  readonly channel?: Channel | undefined
  /** Tests pass other versions and services to simulate other releases. */
  readonly versions?: VersionRange | undefined
  readonly services?: readonly number[] | undefined
}

/** Encodes this node's hello. */
export function encodeHello(
  local: LocalPeer,
  wantedNodeId: NodeId | undefined,
  { versions = protocolVersions, services = ownServiceNumbers, channel }: HelloOptions = {},
): Uint8Array {
  const { clusterId, nodeId, directoryId, incarnationId, release } = local
  return helloCodec.encode({
    oldestVersion: versions.oldest,
    newestVersion: versions.newest,
    clusterId,
    nodeId,
    directoryId,
    incarnationId,
    release,
    wantedNodeId,
    metadataVersion: metadataEntryVersion,
    history: local.historyCheck?.own(),
    channel,
    hasShareGroups: true,
    hasStreamsGroups: true,
    hasSegmentFiles: true,
    checksAccess: true,
    services,
  })
}

const isUuid = (text: string): boolean => /^[A-Za-z0-9_-]{22}$/.test(text)

/** Decodes a hello; undefined for invalid bytes. */
export function decodeHello(bytes: Uint8Array): Hello | undefined {
  let fields: ValueOf<typeof hello>
  try {
    fields = helloCodec.decode(bytes)
  } catch {
    return undefined
  }
  const { oldestVersion, newestVersion, clusterId, nodeId, directoryId, incarnationId, wantedNodeId } = fields
  const metadataVersion = fields.metadataVersion === 0 ? undefined : fields.metadataVersion
  const isValid =
    isUuid(clusterId) &&
    nodeId >= 0 &&
    isUuid(directoryId) &&
    isUuid(incarnationId) &&
    oldestVersion >= 1 &&
    newestVersion >= oldestVersion
  if (!isValid) return undefined
  const { hasShareGroups, hasStreamsGroups, hasSegmentFiles, checksAccess } = fields
  const peer = {
    nodeId,
    directoryId,
    incarnationId,
    metadataVersion,
    hasShareGroups,
    hasStreamsGroups,
    hasSegmentFiles,
    checksAccess,
  }
  return {
    oldestVersion,
    newestVersion,
    clusterId,
    peer,
    release: sanitize(fields.release),
    wantedNodeId,
    history: fields.history,
    channel: fields.channel,
    services: fields.services.length === 0 ? undefined : fields.services.flatMap((number) => serviceOf(number) ?? []),
  }
}

/** Validates the hello of another node. `expectedNodeId` is the node that this node dialled, if its id is known. */
export function checkHello(local: LocalPeer, hello: Hello, expectedNodeId: NodeId | undefined): HelloResult {
  const { peer } = hello
  if (peer.incarnationId === local.incarnationId)
    return { kind: 'self', reason: `node ${local.nodeId} has connected to itself` }
  if (hello.clusterId !== local.clusterId) {
    return {
      kind: 'cluster',
      reason: `node ${local.nodeId} belongs to cluster ${local.clusterId}, node ${peer.nodeId} to cluster ${hello.clusterId}`,
    }
  }
  const version = Math.min(protocolVersions.newest, hello.newestVersion)
  if (version < Math.max(protocolVersions.oldest, hello.oldestVersion)) {
    const localRange = `${protocolVersions.oldest} to ${protocolVersions.newest} (release ${local.release})`
    const peerRange = `${hello.oldestVersion} to ${hello.newestVersion} (release ${hello.release})`
    return {
      kind: 'version',
      reason: `node ${local.nodeId} supports peer protocol ${localRange}, node ${peer.nodeId} ${peerRange}`,
    }
  }
  if (hello.wantedNodeId !== undefined && hello.wantedNodeId !== local.nodeId) {
    return { kind: 'node', reason: `this address belongs to node ${local.nodeId}, not node ${hello.wantedNodeId}` }
  }
  if (expectedNodeId !== undefined && expectedNodeId !== peer.nodeId)
    return { kind: 'node', reason: `this address belongs to node ${peer.nodeId}, not node ${expectedNodeId}` }
  if (peer.nodeId === local.nodeId) {
    return {
      kind: 'node',
      reason: `two nodes have id ${local.nodeId}: one with directory ${local.directoryId}, one with directory ${peer.directoryId}`,
    }
  }
  const conflict = hello.history && local.historyCheck?.conflict(peer, hello.history)
  return conflict === undefined ? { version } : { kind: 'cluster', reason: conflict }
}

/** Encodes a rejection. */
export function encodeRejection({ kind, reason }: Rejected): Uint8Array {
  return rejectionCodec.encode({ kind: kind === 'other' ? undefined : kind, reason })
}

/** Decodes a rejection; never fails. */
export function decodeRejection(bytes: Uint8Array): Rejected {
  try {
    const { kind = 'other', reason } = rejectionCodec.decode(bytes)
    return { kind, reason: sanitize(reason) }
  } catch {
    return { kind: 'other', reason: 'unreadable reason' }
  }
}

/** Why a request failed. */
export interface Refused {
  readonly kind: 'failed' | 'busy'
  readonly reason: string
}

/** Encodes the error of a request. */
export function encodeRefusal({ kind, reason }: Refused): Uint8Array {
  return refusalCodec.encode({ kind: kind === 'busy' ? kind : undefined, reason: sanitize(reason) })
}

/** Decodes the error of a request; never fails. */
export function decodeRefusal(bytes: Uint8Array): Refused {
  try {
    const { kind = 'failed', reason } = refusalCodec.decode(bytes)
    return { kind, reason: sanitize(reason) }
  } catch {
    return { kind: 'failed', reason: 'unreadable reason' }
  }
}
