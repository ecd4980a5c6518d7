/**
 * Restores a replica from its store: the image of the newest snapshot, and the log after it, which is not replayed yet.
 */
import { assert } from '../../common/assert.ts'
import { emptyImage, type MetadataImage } from '../metadata/image.ts'
import type { EpochStart } from '../../../raft/epochs.ts'
import type { Restored } from '../../../raft/raft.ts'
import { sameReplica, type Voter, type VoterSetEntry } from '../../../raft/replica.ts'
import { type MetadataStore, type QuorumState, StorageError } from '../../../storage/types.ts'
import { votersOf } from './record-codec.ts'
import { decodeSnapshot } from './snapshot-codec.ts'
import { complete } from '../../common/steps.ts'

const pageBytes = 1 << 20

/** The state that a replica starts from. */
export interface RestoredReplica {
  readonly restored: Restored
  /** The image of the snapshot. Later entries may not be committed. */
  readonly image: MetadataImage
  readonly quorumState: QuorumState
}

/**
 * Reads the whole log. Throws StorageError for corruption that other voters cannot repair, and UnknownFormatError for
 * data written by a later release.
 */
export async function restoreReplica(
  store: MetadataStore,
  self: Voter,
  initialVoters: readonly Voter[],
): Promise<RestoredReplica> {
  const snapshot = await store.latestSnapshot()
  const image =
    snapshot === undefined ? emptyImage : complete(decodeSnapshot(snapshot.bytes, snapshot.endOffset, snapshot.epoch))
  const { epochs, voterSets } = await readLog(store)
  const saved = store.quorumState ?? {
    epoch: 0,
    votedFor: undefined,
    votedForDirectory: undefined,
    recovering: store.lostEntries,
  }
  const votedFor = votedForOf(saved)
  const named = voterSets.length > 0 || image.voters.voters.length > 0
  // Detect the log of a single-node cluster written by a release that did not record voters. Such a node has voted for
  // itself, whereas an observer never has.
  const wasAlone = initialVoters.length === 0 && !named && store.endOffset > 0 && sameReplica(votedFor, self)
  const bootstrapVoters = wasAlone ? [self] : initialVoters
  const voters = voterSets.at(-1)?.voters ?? (named ? image.voters.voters : bootstrapVoters)
  if (saved.recovering && voters.length === 1 && voters[0]?.id === self.id) {
    throw new StorageError(
      'corrupt',
      'the metadata log has lost entries, and this node is the only voter. "samsa quorum recover" continues with the intact entries, or with the metadata of another node; see docs/operate/recovery.md.',
    )
  }
  const voterSet = image.voters.voters.length > 0 ? image.voters : { offset: -1, voters: bootstrapVoters }
  const { startOffset, endOffset } = store
  const id = snapshot === undefined ? undefined : { endOffset: snapshot.endOffset, epoch: snapshot.epoch }
  const log = {
    startOffset,
    endOffset,
    epochs,
    voterSets,
    snapshot: id === undefined ? undefined : { id, voterSet },
    bootstrapVoters,
  }
  return {
    restored: { hardState: { epoch: saved.epoch, votedFor }, log, damaged: saved.recovering },
    image,
    quorumState: saved,
  }
}

function votedForOf({ votedFor, votedForDirectory }: QuorumState): Restored['hardState']['votedFor'] {
  return votedFor === undefined || votedForDirectory === undefined
    ? undefined
    : { id: votedFor, directoryId: votedForDirectory }
}

async function readLog(
  store: MetadataStore,
): Promise<{ readonly epochs: readonly EpochStart[]; readonly voterSets: readonly VoterSetEntry[] }> {
  const epochs: EpochStart[] = []
  const voterSets: VoterSetEntry[] = []
  for (let offset = store.startOffset; offset < store.endOffset;) {
    const entries = await store.read(offset, pageBytes)
    assert(entries.length > 0, `the metadata log has no entry at ${offset} but ends at ${store.endOffset}`)
    for (const { epoch, bytes } of entries) {
      if (epochs.at(-1)?.epoch !== epoch) epochs.push({ epoch, startOffset: offset })
      const voters = votersOf(bytes)
      if (voters !== undefined) voterSets.push({ offset, voters })
      offset++
    }
  }
  return { epochs, voterSets }
}
