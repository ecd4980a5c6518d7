/**
 * Converts a copy of a stopped node's data directory into the directory of a separate cluster. The copy gets a new
 * cluster id, so that its nodes and the original nodes reject each other as peers, and the metadata gets the addresses
 * of the copied nodes. Their HTTP addresses are registered when they start. All replicas of the metadata log change in
 * the same way, and the conversion is idempotent.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { formatAddress } from '../../../common/address.ts'
import type { NodeId, Offset, Uuid } from '../../../common/ids.ts'
import { isHttpListener } from '../../../config/listeners.ts'
import type { Endpoint, MetadataRecord } from '../../metadata/records.ts'
import { decodeEntry, encodeRecords } from '../../quorum/record-codec.ts'
import { openStore, type StoreOptions } from '../../../../storage/open.ts'
import type { MetadataEntry, MetadataStore } from '../../../../storage/types.ts'
import { silentLogger } from '../process/logger.ts'
import { systemClock } from '../../../common/system-deps.ts'
import { StartError } from '../../../common/start-error.ts'

/** Identity and addresses of the copied cluster. */
export interface CopyOptions {
  readonly clusterId: Uuid
  readonly nodes: readonly {
    readonly id: NodeId
    readonly host: string
    /** The client port, or null for a node that is only a controller. */
    readonly port: number | null
    readonly peerPort: number
  }[]
  /** Name of the peer listener. */
  readonly peerListener: string
}

const pageBytes = 1 << 20
const offline = { defersDrain: true, clock: systemClock, logger: silentLogger, onFailure: (): void => undefined }

/**
 * Recovers and cleanly closes a directory that was copied while all nodes of its cluster were paused. Otherwise, its
 * later copies would report that they may have lost records. Throws StorageError.
 */
export async function sealCopy(directory: string): Promise<void> {
  await (await openStore({ directory, isCompleteCopy: true, ...offline })).close()
}

/**
 * Converts a copied directory. Throws StorageError, or StartError if its files are hard links into another directory.
 */
export async function separateCopy(directory: string, options: CopyOptions): Promise<void> {
  // Writing to a hard link would change the original node's data.
  const links = await stat(join(directory, 'samsa-format')).then(
    ({ nlink }) => nlink,
    () => 0,
  )
  if (links > 1)
    throw new StartError(
      `${directory} shares its files with another directory (hard links).\n  Copy them instead, as "cp -a" does.`,
    )
  await separateStore({ directory }, options)
}

/** Converts a copied store, which may be on disk or in memory. */
export async function separateStore(
  location: Pick<StoreOptions, 'directory' | 'openIndex' | 'openJournal' | 'openSegments'>,
  options: CopyOptions,
): Promise<void> {
  const store = await openStore({ ...location, ...offline })
  try {
    await rewriteSnapshot(store.metadata, options)
    await rewriteLog(store.metadata, options)
    const { identity } = store
    // Save the identity last, so that the new cluster id proves that all addresses were replaced.
    if (identity === undefined) return
    const initialVoters = identity.initialVoters.map((voter) => voterWithNewAddress(voter, options))
    await store.saveIdentity({ ...identity, clusterId: options.clusterId, initialVoters })
  } finally {
    await store.close()
  }
}

async function rewriteSnapshot(store: MetadataStore, options: CopyOptions): Promise<void> {
  const snapshot = await store.latestSnapshot()
  if (snapshot !== undefined)
    await store.saveSnapshot(
      { ...snapshot, bytes: replaceAddresses(snapshot.bytes, options) ?? snapshot.bytes },
      store.startOffset,
    )
}

/** Atomically rewrites the log, starting at the first entry that contains an address. */
async function rewriteLog(store: MetadataStore, options: CopyOptions): Promise<void> {
  let truncateTo: Offset | undefined
  const append: MetadataEntry[] = []
  for (let offset = store.startOffset; offset < store.endOffset;) {
    for (const entry of await store.read(offset, pageBytes)) {
      const bytes = replaceAddresses(entry.bytes, options)
      if (bytes !== undefined) truncateTo ??= offset
      if (truncateTo !== undefined) append.push({ epoch: entry.epoch, bytes: bytes ?? entry.bytes })
      offset++
    }
  }
  if (truncateTo !== undefined) await store.write({ quorumState: undefined, install: undefined, truncateTo, append })
}

/** Replaces the addresses in an entry. Returns undefined if the entry has no addresses. */
function replaceAddresses(bytes: Uint8Array, options: CopyOptions): Uint8Array | undefined {
  const { timestamp, records } = decodeEntry(bytes)
  if (!records.some(({ type }) => type === 'voters' || type === 'registerBroker')) return undefined
  return encodeRecords(
    records.map((record) => recordWithNewAddresses(record, options)),
    timestamp < 0 ? undefined : timestamp,
  )
}

function recordWithNewAddresses(record: MetadataRecord, options: CopyOptions): MetadataRecord {
  if (record.type === 'voters')
    return { ...record, voters: record.voters.map((voter) => voterWithNewAddress(voter, options)) }
  if (record.type === 'registerBroker')
    return {
      ...record,
      endpoints: record.endpoints
        .filter(({ listener }) => !isHttpListener(listener))
        .map((endpoint) => endpointWithNewAddress(record.brokerId, endpoint, options)),
    }
  return record
}

function voterWithNewAddress<T extends { readonly id: NodeId; readonly address: string }>(
  voter: T,
  { nodes }: CopyOptions,
): T {
  const node = nodes.find(({ id }) => id === voter.id)
  return node === undefined ? voter : { ...voter, address: formatAddress({ host: node.host, port: node.peerPort }) }
}

function endpointWithNewAddress(brokerId: NodeId, endpoint: Endpoint, { nodes, peerListener }: CopyOptions): Endpoint {
  const node = nodes.find(({ id }) => id === brokerId)
  const port = endpoint.listener === peerListener ? node?.peerPort : node?.port
  return node === undefined || port === undefined || port === null ? endpoint : { ...endpoint, host: node.host, port }
}
