/** Sends Raft messages: finds the receiver's address, and attaches entries and snapshots from memory or the store. */
import { idOfEpoch, unknownEpochId } from '../../common/epoch-ids.ts'
import type { Epoch, Offset } from '../../common/ids.ts'
import type { Peers } from '../rpc/types.ts'
import type { EpochStart } from '../../../raft/epochs.ts'
import {
  clipEntries,
  type Destination,
  type Entries,
  type Envelope,
  type FetchResponse,
  type FetchSnapshotResponse,
  type Message,
} from '../../../raft/messages.ts'
import type { Raft } from '../../../raft/raft.ts'
import type { MetadataStore } from '../../../storage/types.ts'
import type { EntryCache } from './entry-cache.ts'
import type { LogLineage } from './lineage.ts'
import { type Attachment, encodeMessage, type EpochIds, noAttachment } from './raft-codec.ts'
import { bootstrapIndex } from './replica-options.ts'
import type { Snapshots } from './snapshots.ts'

/** Dependencies of the Raft sender. */
export interface RaftSenderDeps {
  readonly raft: Raft
  readonly peers: Peers
  readonly store: MetadataStore
  readonly cache: EntryCache
  readonly lineage: LogLineage
  readonly snapshots: Snapshots
  readonly bootstrap: readonly string[]
  readonly maxFetchBytes: number
  /** Called when a read from the store has failed. */
  readonly onFailure: (error: unknown) => void
}

/** Sends the messages of one replica. */
export class RaftSender {
  readonly #deps: RaftSenderDeps

  constructor(deps: RaftSenderDeps) {
    this.#deps = deps
  }

  send({ to, message }: Envelope): void {
    if (
      message.type === 'fetchResponse' &&
      message.result.kind === 'entries' &&
      message.result.entries.to > message.result.entries.from
    ) {
      this.#sendEntries(to, message, message.result.entries)
    } else if (message.type === 'fetchSnapshotResponse' && message.result.kind === 'chunk') {
      this.#sendPiece(to, message).catch(this.#deps.onFailure)
    } else {
      this.#post(to, message, noAttachment)
    }
  }

  #post(to: Destination, message: Message, attached: Attachment): void {
    const payload = encodeMessage(to, message, attached, this.#epochIds(message))
    this.#deps.peers.send({ nodeId: to.id, address: this.#address(to) }, 'raft', payload)
  }

  #epochIds(message: Message): EpochIds {
    const { raft, lineage } = this.#deps
    const isFetch = message.type === 'fetchRequest'
    const { epochs, committedEnd } = isFetch && raft.role.kind === 'follower' ? lineage.recent : lineage.stored
    const result = message.type === 'fetchResponse' ? message.result : undefined
    const first = result?.kind === 'entries' ? (result.entries.epochs[0]?.epoch ?? Infinity) : 0
    const positionId = isFetch ? idOfEpoch(epochs, message.position.epoch) : unknownEpochId
    return { positionId, lineage: epochs.filter(({ epoch }) => epoch >= first), committedEnd }
  }

  /** Returns the address to connect to. An observer has none, because it connects to this node instead. */
  #address({ id }: Destination): string | undefined {
    const { raft, bootstrap } = this.#deps
    if (id < 0) return bootstrap[bootstrapIndex(id)]
    const { role } = raft
    if (role.kind === 'follower' && role.leader.id === id) return role.leader.address
    return raft.log.voters.find((voter) => voter.id === id)?.address
  }

  #sendEntries(to: Destination, message: FetchResponse, entries: Entries): void {
    const cached = this.#cached(entries)
    if (cached.length > 0) this.#postEntries(to, message, entries, cached)
    else this.#sendStored(to, message, entries).catch(this.#deps.onFailure)
  }

  #cached(entries: Entries): Uint8Array[] {
    const cached: Uint8Array[] = []
    let size = 0
    for (let offset = entries.from; offset < entries.to; offset++) {
      const entry = this.#deps.cache.get(offset, epochOfEntry(entries.epochs, offset))
      if (entry === undefined || (cached.length > 0 && size + entry.bytes.length > this.#deps.maxFetchBytes)) break
      cached.push(entry.bytes)
      size += entry.bytes.length
    }
    return cached
  }

  /**
   * Reads entries from the store and sends them. If they were deleted or truncated in the meantime, nothing is sent,
   * and the follower retries its fetch.
   */
  async #sendStored(to: Destination, message: FetchResponse, entries: Entries): Promise<void> {
    const stored = await this.#deps.store.read(entries.from, this.#deps.maxFetchBytes)
    const bytes: Uint8Array[] = []
    for (const [i, entry] of stored.entries()) {
      const offset = entries.from + i
      if (offset >= entries.to || entry.epoch !== epochOfEntry(entries.epochs, offset)) break
      bytes.push(entry.bytes)
    }
    if (bytes.length > 0) this.#postEntries(to, message, entries, bytes)
  }

  #postEntries(to: Destination, message: FetchResponse, entries: Entries, bytes: readonly Uint8Array[]): void {
    if (message.result.kind !== 'entries') return
    const result = { ...message.result, entries: clipEntries(entries, entries.from + bytes.length) }
    this.#post(to, { ...message, result }, { kind: 'entries', bytes })
  }

  async #sendPiece(to: Destination, message: FetchSnapshotResponse): Promise<void> {
    const piece = await this.#deps.snapshots.chunk(message.snapshot, message.bytePosition)
    if (piece === undefined) this.#post(to, { ...message, result: { kind: 'notFound' } }, noAttachment)
    else this.#post(to, message, { kind: 'chunk', ...piece })
  }
}

/** The epoch of the entry at `offset`, from the epochs in a message. */
export function epochOfEntry(epochs: readonly EpochStart[], offset: Offset): Epoch {
  return epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? 0
}
