/**
 * Handles the requests that need the quorum leader but not the metadata image: describing the quorum, voter changes,
 * leadership transfer, fork reports, and accounting for controller mutation quotas.
 */
import { delay } from '../../io/delay.ts'
import { unreachable } from '../../common/assert.ts'
import type { Millis, NodeId, Timestamp } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { QuorumReplica, QuorumRequest, QuorumView } from '../controller/requests.ts'
import type { ChangeQuotas } from '../quotas/change-quotas.ts'
import type { VoterChangeResult } from '../../../raft/membership.ts'
import type { RaftStatus } from '../../../raft/raft.ts'
import { type ReplicaKey, replicaName, sameReplica, type Voter } from '../../../raft/replica.ts'
import { refused, type RequestOutcome } from './controller-codec.ts'
import { LeadershipLostError, type MetadataReplica } from './replica-types.ts'

/** The retry interval for a change that must wait for a commit or for a replica to catch up. */
const retryMs: Millis = 20

/** The interval at which a node whose data has forked repeats its `reportFork` request. */
export const forkReportMs: Millis = 1000
const maxForks = 100

/** Connects to the address of a new voter, and resolves with the reason to reject the voter, if there is one. */
export type VoterCheck = (voter: Voter, timeoutMs: Millis) => Promise<string | undefined>

/** The handler of quorum requests. The controller forwards requests to it only while the controller is active. */
export class QuorumRequests {
  readonly #nodeId: NodeId
  readonly #replica: MetadataReplica
  readonly #clock: Clock
  readonly #changeQuotas: ChangeQuotas
  readonly #checkVoter: VoterCheck
  /** The time at which each replica last had all committed entries, keyed by `replicaName`. */
  readonly #caughtUp = new Map<string, Timestamp>()
  #forks: readonly { readonly nodeId: NodeId; readonly message: string; readonly expiresAt: Millis }[] = []

  constructor(
    nodeId: NodeId,
    replica: MetadataReplica,
    clock: Clock,
    changeQuotas: ChangeQuotas,
    checkVoter: VoterCheck,
  ) {
    this.#checkVoter = checkVoter
    this.#nodeId = nodeId
    this.#replica = replica
    this.#clock = clock
    this.#changeQuotas = changeQuotas
  }

  /** Handles a request within `timeoutMs`. */
  async request(request: QuorumRequest, timeoutMs: Millis): Promise<RequestOutcome> {
    const deadline = this.#clock.monotonic() + timeoutMs
    switch (request.kind) {
      case 'describeQuorum':
        return answered(this.describe(this.#replica.status()))
      case 'addVoter':
        return (
          (await this.#checkNewVoter(request.voter, timeoutMs)) ??
          this.#changeVoters(request, () => this.#replica.addVoter(request.voter), deadline)
        )
      case 'removeVoter':
        return (
          (await this.#checkRemainingMajority(request, deadline)) ??
          this.#changeVoters(request, () => this.#replica.removeVoter(request), deadline)
        )
      case 'updateVoter':
        return this.#changeVoters(request, () => this.#replica.updateVoter(request.voter), deadline)
      case 'transferLeadership':
        return this.#transfer(request.id, deadline)
      case 'countChanges':
        return answered(this.#changeQuotas.count(request, this.#clock.monotonic()))
      case 'reportFork': {
        const { brokerId: nodeId, message } = request
        const others = this.#forks.filter((fork) => fork.nodeId !== nodeId).slice(-maxForks)
        this.#forks = [...others, { nodeId, message, expiresAt: this.#clock.monotonic() + 3 * forkReportMs }]
        return answered({})
      }
      case 'listForks':
        return answered({ forks: this.#forks.filter(({ expiresAt }) => expiresAt > this.#clock.monotonic()) })
      default:
        return unreachable(request)
    }
  }

  /** Describes the quorum from the status of its leader. */
  describe(status: RaftStatus): QuorumView {
    const now = this.#clock.now()
    const progress = new Map(status.replicas.map((replica) => [replicaName(replica.key), replica]))
    for (const name of this.#caughtUp.keys()) if (!progress.has(name)) this.#caughtUp.delete(name)
    const describe = (key: { readonly id: NodeId; readonly directoryId: string }): QuorumReplica => {
      const { id, directoryId } = key
      if (id === this.#nodeId)
        return {
          id,
          directoryId,
          logEndOffset: status.logEndOffset,
          lastFetchTimestamp: now,
          lastCaughtUpTimestamp: now,
        }
      const replicaProgress = progress.get(replicaName(key))
      // Nothing is known about a replica before its first fetch in this epoch.
      if (replicaProgress === undefined || replicaProgress.fetchOffset <= 0)
        return { id, directoryId, logEndOffset: -1, lastFetchTimestamp: -1, lastCaughtUpTimestamp: -1 }
      const lastFetchTimestamp = Math.round(now - this.#replica.silentMs(replicaProgress))
      // Compare with the high watermark, because under continuous writes no follower ever has the leader's last entry.
      if (replicaProgress.fetchOffset >= status.highWatermark) this.#caughtUp.set(replicaName(key), lastFetchTimestamp)
      const lastCaughtUpTimestamp = this.#caughtUp.get(replicaName(key)) ?? -1
      return { id, directoryId, logEndOffset: replicaProgress.fetchOffset, lastFetchTimestamp, lastCaughtUpTimestamp }
    }
    return {
      leaderId: this.#nodeId,
      leaderEpoch: status.epoch,
      highWatermark: status.highWatermark,
      voters: status.voters.map((voter) => ({ ...describe(voter), address: voter.address })),
      observers: status.replicas.filter(({ isVoter }) => !isVoter).map(({ key }) => describe(key)),
    }
  }

  /** Returns the rejection if the voter is not at its address. A duplicate is left for the Raft core to reject. */
  async #checkNewVoter(voter: Voter, timeoutMs: Millis): Promise<RequestOutcome | undefined> {
    if (this.#replica.status().voters.some(({ id }) => id === voter.id)) return undefined
    const problem = await this.#checkVoter(voter, timeoutMs)
    return problem === undefined ? undefined : refused('INVALID_REQUEST', problem)
  }

  /**
   * Before a voter is removed, checks that a majority of the remaining voters is alive. Otherwise nothing could be
   * committed, not even the removal. A voter is considered alive if it fetches after the request has arrived. Returns
   * the rejection, or undefined if the removal may be attempted.
   */
  async #checkRemainingMajority(leaving: ReplicaKey, deadline: Millis): Promise<RequestOutcome | undefined> {
    const since = this.#clock.monotonic()
    for (;;) {
      const { role, voters, replicas } = this.#replica.status()
      const left = voters.filter((voter) => !sameReplica(voter, leaving))
      if (role !== 'leader' || left.length === voters.length || left.length === 0) return undefined
      const now = this.#clock.monotonic()
      const silent = left.filter((voter) => {
        const replicaProgress = replicas.find(({ key }) => sameReplica(key, voter))
        return (
          voter.id !== this.#nodeId &&
          (replicaProgress === undefined || this.#replica.silentMs(replicaProgress) > now - since)
        )
      })
      if (left.length - silent.length > left.length / 2) return undefined
      if (now >= deadline) {
        const names = silent.map(({ id, directoryId }) => `${id} (${directoryId})`).join(', ')
        const message = `removing node ${leaving.id} would leave no majority of live voters: no contact with ${names}`
        return refused('REQUEST_TIMED_OUT', message)
      }
      await delay(this.#clock, retryMs)
    }
  }

  /** Retries the change until it is accepted, and waits until it is committed. */
  async #changeVoters(
    request: VoterRequest,
    attempt: () => VoterChangeResult,
    deadline: Millis,
  ): Promise<RequestOutcome> {
    for (;;) {
      const change = attempt()
      if (change.kind === 'appended') return this.#waitForCommit(change.baseOffset + 1, change.epoch)
      if (change.kind === 'notLeader') return { kind: 'notActive' }
      const rejection = rejectionOf(change.kind, request, this.#replica.status())
      if (rejection.error.error !== 'REQUEST_TIMED_OUT' || this.#clock.monotonic() >= deadline) return rejection
      await delay(this.#clock, retryMs)
    }
  }

  async #waitForCommit(endOffset: number, epoch: number): Promise<RequestOutcome> {
    try {
      await this.#replica.committed(endOffset, epoch)
      return { ...answered({}), endOffset }
    } catch (error) {
      if (error instanceof LeadershipLostError) return { kind: 'unknown' }
      throw error
    }
  }

  async #transfer(id: NodeId, deadline: Millis): Promise<RequestOutcome> {
    const { voters, epoch } = this.#replica.status()
    if (id === this.#nodeId) return answered({ leaderId: id, leaderEpoch: epoch })
    const to = voters.find((voter) => voter.id === id)
    if (to === undefined) return refused('VOTER_NOT_FOUND', `node ${id} is not a voter of the metadata quorum`)
    if (!this.#replica.transferLeadership(to)) return { kind: 'notActive' }
    while (this.#clock.monotonic() < deadline) {
      await delay(this.#clock, retryMs)
      const { leader, epoch: newEpoch } = this.#replica.status()
      if (leader !== undefined && newEpoch > epoch) return answered({ leaderId: leader.id, leaderEpoch: newEpoch })
    }
    return refused('REQUEST_TIMED_OUT', `node ${id} did not become leader in time`)
  }
}

type VoterRequest = Extract<QuorumRequest, { kind: 'addVoter' | 'removeVoter' | 'updateVoter' }>

function answered(
  response: Extract<RequestOutcome, { kind: 'answered' }>['response'],
): Extract<RequestOutcome, { kind: 'answered' }> {
  return { kind: 'answered', response, endOffset: 0 }
}

/** Maps a rejected voter change to Kafka's error. REQUEST_TIMED_OUT means that a retry may succeed. */
function rejectionOf(
  kind: Exclude<VoterChangeResult['kind'], 'appended' | 'notLeader'>,
  request: VoterRequest,
  { voters }: RaftStatus,
): ReturnType<typeof refused> {
  const { id, directoryId } = request.kind === 'removeVoter' ? request : request.voter
  const names = voters.map((voter) => `${voter.id} (${voter.directoryId})`).join(', ')
  switch (kind) {
    case 'changePending':
      return refused('REQUEST_TIMED_OUT', 'the previous voter change is not committed yet')
    case 'transferring':
      return refused('REQUEST_TIMED_OUT', 'leadership is being transferred')
    case 'notCaughtUp':
      return refused(
        'REQUEST_TIMED_OUT',
        `node ${id} with directory ${directoryId} is not fetching the metadata log, or has not caught up; check that it is running`,
      )
    case 'duplicateVoter':
      return refused(
        'DUPLICATE_VOTER',
        `The voter id for ${id} (${directoryId}) is already part of the set of voters: ${names}`,
      )
    case 'voterNotFound':
      return refused('VOTER_NOT_FOUND', `${id} (${directoryId}) is not among the voters: ${names}`)
    case 'lastVoter':
      return refused('INVALID_REQUEST', `node ${id} is the last voter and cannot be removed`)
    default:
      return unreachable(kind)
  }
}
