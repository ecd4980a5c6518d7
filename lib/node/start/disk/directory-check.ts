/**
 * Verifies that a node runs on the data directory of its last run. A backup, a clone or an empty directory opens
 * without an error, so only the rest of the cluster can detect it. Peers report the runs of voters that they have seen,
 * and the metadata has the last registration of each broker. docs/operate/recovery.md describes the effects.
 */
import type { BrokerEpoch, NodeId, Offset, Uuid } from '../../../common/ids.ts'
import type { Logger } from '../../../common/deps.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { isWrittenByEarlierRelease } from '../../quorum/lineage.ts'
import type { NodeQuorum } from '../../quorum/quorum.ts'
import { storedImage } from '../../quorum/stored-image.ts'
import type { VotingHistory } from '../../quorum/voter-join.ts'
import type { HistoryCheck, PeerHistory } from '../../rpc/peer-history.ts'
import type { PeerIdentity } from '../../rpc/types.ts'
import { isVoter } from '../../../../raft/replica.ts'
import type { DirectoryHistory, VoterRun } from '../../../../storage/state/directory-history.ts'
import type { Identity, Store } from '../../../../storage/types.ts'
import { StartError } from '../../../common/start-error.ts'
import { emptyHistory, isUnknownRun, missedRegistration, supersede, withRun, withVoterRun } from './history-rules.ts'

/** The node whose directory is checked. */
export interface CheckedNode {
  readonly identity: Identity
  readonly incarnationId: Uuid
  readonly isController: boolean
  readonly dataDir: string
  /** The id of the cluster's bootstrap (see `originOf`), if this node has just taken part in it. */
  readonly origin: string | undefined
}

/** Dependencies of the check. */
export interface DirectoryCheckDeps {
  readonly store: Pick<Store, 'history' | 'saveHistory' | 'metadata'>
  readonly logger: Logger
  /** Stops the node. */
  readonly fail: (error: Error) => void
  readonly staysOut: () => boolean
}

type CheckedQuorum = Pick<NodeQuorum, 'raftStatus' | 'onStatus' | 'markUnverified'>

/** The maximum number of controllers whose runs are remembered, in case those controllers turn out to be voters. */
const maxControllerRuns = 64

/** Records this run in the directory history, and returns the check. */
export async function beginRun(node: CheckedNode, deps: DirectoryCheckDeps): Promise<DirectoryCheck> {
  const history = withRun(await storedHistory(node, deps), node.incarnationId)
  await deps.store.saveHistory(history)
  return new DirectoryCheck(node, deps, history)
}

/**
 * Returns the stored directory history. Version 0.1.0 does not update that history, so after that version has run, the
 * last broker epoch is taken from the metadata log.
 */
async function storedHistory(node: CheckedNode, { store }: DirectoryCheckDeps): Promise<DirectoryHistory> {
  const history = store.history ?? { ...emptyHistory, origin: node.origin ?? null }
  if (store.history !== undefined && !isWrittenByEarlierRelease(store.metadata)) return history
  const { nodeId, directoryId } = node.identity
  const registered = (await storedImage(store.metadata)).brokers.get(nodeId)
  if (registered?.directoryId !== directoryId) return history
  return { ...history, brokerEpoch: Math.max(history.brokerEpoch, registered.brokerEpoch) }
}

/** The directory check of one node process. */
export class DirectoryCheck implements HistoryCheck, VotingHistory {
  readonly #node: CheckedNode
  readonly #deps: DirectoryCheckDeps
  readonly #controllerRuns = new Map<NodeId, VoterRun>()
  #history: DirectoryHistory
  #quorum: CheckedQuorum | undefined
  #hasJoined = false
  #wasDistrusted = false
  #forkProof: string | undefined

  constructor(node: CheckedNode, deps: DirectoryCheckDeps, history: DirectoryHistory) {
    this.#node = node
    this.#deps = deps
    this.#history = history
  }

  /**
   * The metadata offset from `DirectoryHistory.restoredAt` or `fork`, or 0 if neither is set. Metadata records below
   * this offset cannot justify deleting a log.
   */
  get removalsTrustedFrom(): Offset {
    return this.#history.restoredAt ?? this.#history.fork?.rejoinedAt ?? 0
  }

  /** Explains why this directory may keep the voters from electing a leader, and what an operator can do. */
  get advice(): string | undefined {
    const recover = 'stop all nodes, and run "samsa quorum recover" on the directory whose history you want to keep.'
    if (this.#forkProof !== undefined)
      return `The nodes have different histories: ${this.#forkProof}. If the voters elect no leader, ${recover}`
    const { suspicion } = this.#history
    if (suspicion === null || this.#quorum?.raftStatus().isVoter !== true) return undefined
    const waiting = 'The data directory may lack acknowledged changes, so an election needs all voters.'
    if (suspicion === 'outdated') return `${waiting} Start the other voters. If they elect no leader, ${recover}`
    return `${waiting} Start the other voters. If the directory was moved or copied after its node had exited, stop this node and run "samsa storage trust --data ${this.#node.dataDir}".`
  }

  /** Records that this node's log has forked from the log of a peer that is not the leader. */
  forked(proof: string): void {
    this.#forkProof = proof
  }

  /**
   * Starts watching the quorum. Call this before the node connects to others. Throws StartError if this node is the
   * only voter and is known to be outdated.
   */
  watch(quorum: CheckedQuorum): void {
    this.#quorum = quorum
    const { suspicion } = this.#history
    if (suspicion === 'outdated' && this.#isOnlyVoter) throw this.#outdatedOnlyVoter()
    if (suspicion !== null && !this.#isOnlyVoter) this.#distrust(suspicion)
    quorum.onStatus(() => this.#statusChanged())
    this.#statusChanged()
  }

  /**
   * Records that the node has caught up with the active controller. If a peer reports an unknown run of this node after
   * that, the run must belong to a clone or to a history that the cluster has left.
   */
  joined(): void {
    this.#hasJoined = true
  }

  /** Whether the broker's last registration came from another directory, which may have had more records. */
  isOutdated({ brokers }: MetadataImage): boolean {
    return missedRegistration(this.#history, brokers.get(this.#node.identity.nodeId))
  }

  /** Whether `incarnationId` is one of the latest runs on this directory. */
  isOwnRun(incarnationId: Uuid): boolean {
    return this.#history.recentRuns.includes(incarnationId)
  }

  /** Records a registration, whose epoch is its offset. `before` is the metadata at the time of the request. */
  registered(brokerEpoch: BrokerEpoch, before: MetadataImage): void {
    void this.#save({
      ...this.#history,
      brokerEpoch,
      ...(this.isRestored(before) && { restoredAt: Number(brokerEpoch) }),
    })
  }

  get wasVoter(): boolean {
    return this.#history.wasVoter ?? isVoter(this.#node.identity.initialVoters, this.#key)
  }

  setWasVoter(wasVoter: boolean): void {
    if (wasVoter !== this.wasVoter) void this.#save({ ...this.#history, wasVoter })
  }

  isRestored(image: MetadataImage): boolean {
    return this.#wasDistrusted || this.isOutdated(image)
  }

  own(): PeerHistory {
    const { runNumber, origin } = this.#history
    // Report no runs after leaving the cluster because of a fork. A voter that learned from them that it is outdated
    // would wait for this node's vote, which never comes.
    const voterRuns = this.#deps.staysOut() ? [] : this.#history.voterRuns
    return { runNumber: this.#node.isController ? runNumber : 0, origin: origin ?? undefined, voterRuns }
  }

  conflict(peer: PeerIdentity, { origin, voterRuns }: PeerHistory): string | undefined {
    const { nodeId, directoryId, clusterId } = this.#node.identity
    if (origin !== undefined && this.#history.origin !== null && origin !== this.#history.origin)
      return `nodes ${nodeId} and ${peer.nodeId} belong to two clusters that were both bootstrapped with the id ${clusterId}; one of them started with empty controller disks`
    const seen = voterRuns.find((run) => run.nodeId === nodeId && run.directoryId === directoryId)
    const isOutdated = seen !== undefined && isUnknownRun(this.#history, seen)
    if (this.#deps.staysOut()) return undefined
    if (this.#isOnlyVoter) return isOutdated || this.#history.suspicion === 'outdated' ? this.#stop(peer) : undefined
    if (!isOutdated) return undefined
    if (!this.#hasJoined) this.#distrust('outdated')
    const suspicion = this.#hasJoined ? this.#history.suspicion : 'outdated'
    void this.#save({ ...supersede(this.#history, seen.runNumber), suspicion })
    return undefined
  }

  connected({ nodeId, directoryId, incarnationId }: PeerIdentity, { runNumber, origin }: PeerHistory): void {
    // Only a node without metadata adopts its peer's origin. A node with metadata may belong to an earlier cluster that
    // had the same cluster id.
    if (origin !== undefined && this.#history.origin === null && this.#deps.store.metadata.endOffset === 0)
      void this.#save({ ...this.#history, origin })
    if (runNumber === 0 || (this.#controllerRuns.size >= maxControllerRuns && !this.#controllerRuns.has(nodeId))) return
    this.#controllerRuns.set(nodeId, { nodeId, directoryId, incarnationId, runNumber })
    this.#statusChanged()
  }

  get #key(): { readonly id: NodeId; readonly directoryId: Uuid } {
    return { id: this.#node.identity.nodeId, directoryId: this.#node.identity.directoryId }
  }

  get #isOnlyVoter(): boolean {
    const status = this.#quorum?.raftStatus()
    return status?.isVoter === true && status.voters.length === 1
  }

  #distrust(suspicion: 'copied' | 'outdated'): void {
    this.#wasDistrusted = true
    this.#quorum?.markUnverified()
    const cause =
      suspicion === 'copied'
        ? 'the data directory was copied while a node was running on it, or after a crash'
        : 'the data directory is an older copy or a replacement: another node has been in contact with this node since the directory was last used'
    this.#deps.logger.warn(
      { dataDir: this.#node.dataDir },
      `${cause}. Until this node has caught up, its vote counts only if all voters are running`,
    )
  }

  /**
   * Stops an outdated node that is the only voter. It has elected itself and extended its outdated log, so it cannot
   * catch up with any other node.
   */
  #stop(peer: PeerIdentity): string {
    if (this.#history.suspicion !== 'outdated')
      void this.#save({ ...this.#history, suspicion: 'outdated' }).then(() =>
        this.#deps.fail(this.#outdatedOnlyVoter()),
      )
    return `node ${peer.nodeId} cannot join node ${this.#node.identity.nodeId}, whose data directory is an older copy`
  }

  #outdatedOnlyVoter(): StartError {
    const { dataDir, identity } = this.#node
    return new StartError(
      `${dataDir} is an older copy or a replacement: another node has been in contact with node ${identity.nodeId} since this directory was last used.\n` +
        '  If the cluster has other voters, start this node with an empty directory and without --initial-voters.\n' +
        `  Otherwise put the newest directory back, or run "samsa quorum recover --data ${dataDir}".`,
    )
  }

  #statusChanged(): void {
    if (this.#quorum === undefined) return
    const { voters, isUnverified, isRecovering } = this.#quorum.raftStatus()
    let history = this.#history
    for (const run of this.#controllerRuns.values())
      if (isVoter(voters, { id: run.nodeId, directoryId: run.directoryId })) history = withVoterRun(history, run)
    const isStopping = history.suspicion === 'outdated' && this.#isOnlyVoter
    if (history.suspicion !== null && !isUnverified && !isRecovering && !isStopping) {
      history = { ...history, suspicion: null }
      this.#deps.logger.info({}, 'the metadata log is up to date: the vote of this node counts again')
    }
    if (history !== this.#history) void this.#save(history)
  }

  /**
   * Saves the history and ignores errors. The store reports a failed write itself, and a write that a shutdown
   * interrupts is no longer needed.
   */
  async #save(history: DirectoryHistory): Promise<void> {
    this.#history = history
    await this.#deps.store.saveHistory(history).catch(() => undefined)
  }
}
