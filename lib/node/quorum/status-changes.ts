/** Logs changes to this replica's role, epoch, leader and voters, and notifies listeners of them. */
import type { Epoch } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import type { RaftStatus } from '../../../raft/raft.ts'
import { sameReplica, type Voter, type VoterSet } from '../../../raft/replica.ts'

/** The fields whose changes are reported to listeners. */
export interface ReplicaStatus {
  readonly role: RaftStatus['role']
  readonly epoch: Epoch
  readonly leader: Voter | undefined
  readonly voters: VoterSet
  readonly isActive: boolean
  readonly isRecovering: boolean
  readonly isUnverified: boolean
}

/** The status of one replica over time. */
export class StatusChanges {
  readonly #logger: Logger
  readonly #listeners = new Set<{ readonly call: () => void }>()
  #status: ReplicaStatus | undefined

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Calls `listener` after each change. Returns a function that unsubscribes it. */
  subscribe(listener: () => void): () => void {
    const subscription = { call: listener }
    this.#listeners.add(subscription)
    return () => this.#listeners.delete(subscription)
  }

  /** Logs what has changed and calls the listeners. */
  update(status: ReplicaStatus): void {
    const before = this.#status
    if (before !== undefined && isSame(before, status)) return
    this.#status = status
    if (before?.role !== status.role || before.epoch !== status.epoch || before.leader?.id !== status.leader?.id)
      this.#logRole(before, status)
    // Do not log the first voter set that a replica learns, because it is not a change of the quorum.
    if (before !== undefined && before.voters.length > 0) this.#logVoters(before.voters, status.voters)
    for (const { call } of this.#listeners) call()
  }

  #logRole(before: ReplicaStatus | undefined, { role, epoch, leader, voters }: ReplicaStatus): void {
    if (before?.role === 'leader') {
      if (role === 'resigned') this.#logger.info({ epoch }, 'resigned as leader of the metadata quorum')
      else
        this.#logger.info(
          { epoch: before.epoch, newEpoch: epoch },
          'no longer leader of the metadata quorum: a new epoch has started',
        )
    }
    if (before?.role === 'candidate' && role !== 'leader')
      this.#logger.info({ epoch: before.epoch }, 'lost the election for leader of the metadata quorum')
    if (role === 'leader')
      this.#logger.info({ epoch, voters: idsOf(voters) }, 'won the election for leader of the metadata quorum')
    else if (leader !== undefined)
      this.#logger.info({ epoch, leaderId: leader.id }, 'following the leader of the metadata quorum')
    else if (before?.leader !== undefined && before.role === 'follower')
      this.#logger.info({ epoch, leaderId: before.leader.id }, 'lost the leader of the metadata quorum')
  }

  #logVoters(before: VoterSet, after: VoterSet): void {
    if (before === after) return
    const voters = idsOf(after)
    for (const voter of after) {
      const { id, directoryId, address } = voter
      const previous = before.find((other) => sameReplica(other, voter))
      if (previous === undefined)
        this.#logger.info({ voterId: id, directoryId, address, voters }, 'voter added to the metadata quorum')
      else if (previous.address !== address)
        this.#logger.info(
          { voterId: id, address, oldAddress: previous.address },
          'voter of the metadata quorum has a new address',
        )
    }
    for (const voter of before) {
      if (after.some((other) => sameReplica(other, voter))) continue
      const { id, directoryId } = voter
      this.#logger.info({ voterId: id, directoryId, voters }, 'voter removed from the metadata quorum')
    }
  }
}

const idsOf = (voters: VoterSet): readonly number[] => voters.map(({ id }) => id)

function isSame(a: ReplicaStatus, b: ReplicaStatus): boolean {
  const isSameLeader =
    a.leader === b.leader || (sameReplica(a.leader, b.leader) && a.leader?.address === b.leader?.address)
  return (
    isSameLeader &&
    a.role === b.role &&
    a.epoch === b.epoch &&
    a.voters === b.voters &&
    a.isActive === b.isActive &&
    a.isRecovering === b.isRecovering &&
    a.isUnverified === b.isUnverified
  )
}
