/** Creates the bytes of the entries that the Raft core appends itself: the start of an epoch, and voter sets. */
import type { Clock } from '../../common/deps.ts'
import type { Epoch, NodeId } from '../../common/ids.ts'
import type { Raft } from '../../../raft/raft.ts'
import { electionRecord } from '../metadata/election-note.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { EntryCache } from './entry-cache.ts'
import { encodeRecords } from './record-codec.ts'

/** Dependencies of `OwnEntries`. */
export interface OwnEntryDeps {
  readonly nodeId: NodeId
  readonly raft: Raft
  readonly cache: EntryCache
  readonly clock: Clock
  readonly onEpoch: (epoch: Epoch) => void
}

/** The entries of one replica. It also remembers how the replica has lost its last leader, for the next election. */
export class OwnEntries {
  readonly #deps: OwnEntryDeps
  /** The last epoch and the last voter set offset whose bytes have been created. */
  #encoded = { epoch: -1, voterSet: -1 }
  #last: { readonly leader: NodeId; readonly epoch: Epoch; end: 'resigned' | 'connectionLost' | undefined } | undefined

  constructor(deps: OwnEntryDeps) {
    this.#deps = deps
  }

  /** Records what a peer has done. A resignation explains the closed connection that usually follows it. */
  observe(peer: NodeId, event: 'resigned' | 'connectionLost' | 'connected'): void {
    if (this.#last?.leader === peer && this.#last.end !== 'resigned')
      this.#last.end = event === 'connected' ? undefined : event
  }

  /** Call it after each change of the core, before its entries are sent or written. */
  update(): void {
    const { nodeId, raft, cache, clock, onEpoch } = this.#deps
    const { role, log, epoch } = raft
    if (role.kind === 'follower' && this.#last?.epoch !== epoch)
      this.#last = { leader: role.leader.id, epoch, end: undefined }
    if (role.kind !== 'leader') return
    const { offset, voters } = log.voterSet
    const { epochStartOffset } = role
    const put = (at: number, ...records: readonly MetadataRecord[]): void =>
      cache.put(at, { epoch, bytes: encodeRecords(records, clock.now()), replayed: undefined })
    const voterSet = { type: 'voters', voters, offset: undefined } as const
    if (this.#encoded.epoch !== epoch) {
      this.#encoded = { epoch, voterSet: epochStartOffset }
      onEpoch(epoch)
      const note = { nodeId, previousNodeId: this.#last?.leader ?? null, reason: this.#reason }
      put(epochStartOffset, offset === epochStartOffset ? voterSet : { type: 'noOp' }, electionRecord(note))
      this.#last = { leader: nodeId, epoch, end: undefined }
    }
    if (offset <= this.#encoded.voterSet) return
    this.#encoded.voterSet = offset
    put(offset, voterSet)
  }

  get #reason(): string {
    if (this.#last === undefined) return 'startup'
    return this.#last.leader === this.#deps.nodeId ? 'reelected' : (this.#last.end ?? 'contactLost')
  }
}
