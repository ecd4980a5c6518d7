/**
 * Bugs that the simulator must detect. Each is a small source edit, applied while the core is bundled. The test fails
 * unless the text to replace occurs exactly once.
 */

/** One planted bug. */
export interface Mutant {
  readonly name: string
  /** Describes the bug, and where it has occurred. */
  readonly about: string
  readonly edits: readonly Edit[]
  /** The first seed that detects it. */
  readonly killedBy: number
}

/** One edit to a file in raft/. */
export interface Edit {
  readonly file: string
  readonly find: string
  readonly replace: string
}

const durability: readonly Mutant[] = [
  {
    name: 'messages-do-not-wait',
    killedBy: 1,
    about: 'votes and new epochs are sent before they are durable',
    edits: [{ file: 'raft.ts', find: "state.hardState === 'durable' ? state.outbox : []", replace: 'state.outbox' }],
  },
  {
    name: 'vote-not-saved',
    killedBy: 2,
    about: 'a vote is sent but not written (KAFKA-10527)',
    edits: [
      {
        file: 'state.ts',
        find: "state.votedFor = { id: key.id, directoryId: key.directoryId }\n  state.hardState = 'changed'",
        replace: 'state.votedFor = { id: key.id, directoryId: key.directoryId }',
      },
    ],
  },
  {
    name: 'epoch-not-saved',
    killedBy: 1,
    about: 'a new epoch is not written',
    edits: [
      {
        file: 'state.ts',
        find: "state.votedFor = undefined\n  state.hardState = 'changed'",
        replace: 'state.votedFor = undefined',
      },
    ],
  },
  {
    name: 'leader-counts-unflushed',
    killedBy: 1,
    about: 'the leader counts entries that its own disk lacks (KAFKA-10533)',
    edits: [
      { file: 'leader.ts', find: 'held.push(state.log.durableEndOffset)', replace: 'held.push(state.log.endOffset)' },
    ],
  },
  {
    name: 'fetch-does-not-wait',
    killedBy: 1,
    about: 'a follower confirms entries that its disk lacks (nats#7564)',
    edits: [
      {
        file: 'follower.ts',
        find: 'role.fetchTicks !== undefined || !state.log.isDurable',
        replace: 'role.fetchTicks !== undefined',
      },
    ],
  },
  {
    name: 'late-write-of-a-lost-branch',
    killedBy: 258,
    about: 'a write that finishes after its entries were replaced marks the new ones as durable (etcd append ABA)',
    edits: [
      {
        file: 'log.ts',
        find: 'this.#writingEndOffset = Math.min(this.#writingEndOffset, offset)',
        replace: 'this.#writingEndOffset += 0',
      },
    ],
  },
  {
    name: 'snapshot-does-not-wait',
    killedBy: 1,
    about: 'a follower confirms a snapshot before it is durable',
    edits: [
      { file: 'log.ts', find: 'this.#durableEndOffset = 0', replace: 'this.#durableEndOffset = snapshot.endOffset' },
    ],
  },
  {
    name: 'install-not-redone',
    killedBy: 22,
    about: 'a crash between saving a snapshot and dropping the log leaves both',
    edits: [
      {
        file: 'log.ts',
        find: 'if (!holdsSnapshot) this.#replaceBy',
        replace: 'if (endOffset < startOffset) this.#replaceBy',
      },
    ],
  },
  {
    name: 'epoch-before-start-forgotten',
    killedBy: 9,
    about: "after a restart the epoch of the snapshot's last entry is unknown (found by the simulator)",
    edits: [
      {
        file: 'log.ts',
        find: 'this.#epochs.setEpochBeforeStart(snapshot.id.epoch, startOffset)',
        replace: 'this.#epochs.deleteTo(startOffset)',
      },
    ],
  },
]

const elections: readonly Mutant[] = [
  {
    name: 'no-up-to-date-check',
    killedBy: 2,
    about: 'any voter is elected, whatever its log',
    edits: [
      {
        file: 'voting.ts',
        find: '!isUpToDate(request.position, state.log.position)',
        replace: '!isUpToDate(request.position, request.position)',
      },
    ],
  },
  {
    name: 'up-to-date-by-length',
    killedBy: 76,
    about: 'the longer log wins, whatever its last epoch',
    edits: [
      {
        file: 'voting.ts',
        find: 'candidate.epoch > own.epoch || (candidate.epoch === own.epoch && candidate.offset >= own.offset)',
        replace: 'candidate.offset >= own.offset && candidate.epoch >= 0',
      },
    ],
  },
  {
    name: 'second-vote',
    killedBy: 2,
    about: 'a second vote in one epoch',
    edits: [
      {
        file: 'voting.ts',
        find: 'request.preVote || state.votedFor === undefined || sameReplica(state.votedFor, from)',
        replace: '((state.votedFor = undefined), true)',
      },
    ],
  },
  {
    name: 'majority-of-even',
    killedBy: 1,
    about: 'half of an even number counts as a majority',
    edits: [{ file: 'replica.ts', find: 'Math.floor(voters / 2) + 1', replace: 'Math.ceil(voters / 2)' }],
  },
  {
    name: 'directory-ignored',
    killedBy: 30,
    about: 'a wiped node counts as the voter it was (KIP-853)',
    edits: [
      {
        file: 'replica.ts',
        find: 'if (voter.id === key.id) return voter.directoryId === key.directoryId',
        replace: 'if (voter.id === key.id) return true',
      },
      {
        file: 'messages.ts',
        find: 'directoryId !== undefined && directoryId !== self.directoryId',
        replace: 'directoryId === self.directoryId && false',
      },
    ],
  },
  {
    name: 'cluster-ignored',
    killedBy: 11,
    about: 'messages of another cluster are accepted (KAFKA-12440)',
    edits: [{ file: 'messages.ts', find: "if (address.clusterId !== clusterId) return 'wrongCluster'", replace: '' }],
  },
  {
    name: 'damaged-votes',
    killedBy: 30,
    about: 'a replica that lost part of its log votes (nats#7549)',
    edits: [{ file: 'voting.ts', find: 'if (isDamaged(state)) return false', replace: '' }],
  },
  {
    name: 'recovery-ends-early',
    killedBy: 30,
    about: 'a damaged replica counts as recovered before it has all it may have acknowledged',
    edits: [
      {
        file: 'follower.ts',
        find: 'setRecoveryTarget(state, result.logEndOffset)',
        replace: 'setRecoveryTarget(state, result.entries.from)',
      },
    ],
  },
  {
    name: 'recovery-aim-kept',
    killedBy: 217,
    about: 'a damaged replica waits for an offset that a later leader truncated (found by the simulator)',
    edits: [
      {
        file: 'follower.ts',
        find: "recovery !== 'targetUnknown' && recovery.epoch === state.epoch",
        replace: "recovery !== 'targetUnknown'",
      },
      {
        file: 'follower.ts',
        find: "recovery === 'targetUnknown' || recovery.epoch !== state.epoch",
        replace: "recovery === 'targetUnknown'",
      },
    ],
  },
  {
    name: 'no-check-quorum',
    killedBy: 1,
    about: 'a leader without contact to a majority stays leader (KAFKA-15489)',
    edits: [
      {
        file: 'leader.ts',
        find: 'if (reachable < majority(state.log.voters.length)) {',
        replace: 'if (reachable < 0) {',
      },
    ],
  },
  {
    name: 'removed-cannot-stand',
    killedBy: 31,
    about: 'a voter with its own uncommitted removal does not stand, although no other can win (Raft thesis §4.2.2)',
    edits: [
      { file: 'state.ts', find: 'return before !== undefined && log', replace: 'return before === undefined && log' },
    ],
  },
]

const replication: readonly Mutant[] = [
  {
    name: 'commit-of-old-epoch',
    killedBy: 1,
    about: 'an entry of an earlier epoch is committed by counting replicas (figure 8)',
    edits: [
      {
        file: 'leader.ts',
        find: 'offset <= role.epochStartOffset || !state.log.commitTo(offset)',
        replace: '!state.log.commitTo(offset)',
      },
    ],
  },
  {
    name: 'high-watermark-shown-early',
    killedBy: 1,
    about: 'a new leader shows a high watermark before its epoch has committed (KAFKA-12619)',
    edits: [
      {
        file: 'leader.ts',
        find: 'return state.log.highWatermark > role.epochStartOffset',
        replace: 'return state.log.highWatermark >= role.epochStartOffset',
      },
    ],
  },
  {
    name: 'truncation-to-high-watermark',
    killedBy: 63,
    about: 'a follower truncates to its high watermark, not to where the logs diverge (KIP-101)',
    edits: [
      {
        file: 'follower.ts',
        find: 'state.log.truncateTo(state.log.truncationOffset({ epoch: result.epoch, offset: result.endOffset }))',
        replace: 'state.log.truncateTo(state.log.highWatermark)',
      },
    ],
  },
  {
    name: 'truncation-by-leaders-end',
    killedBy: 1,
    about: "a follower keeps all its entries of an epoch, wherever the leader's end (KIP-279)",
    edits: [
      {
        file: 'log.ts',
        find: 'return own.epoch === end.epoch ? Math.min(own.offset, end.offset) : own.offset',
        replace: 'return own.offset',
      },
    ],
  },
  {
    name: 'diverging-fetch-counted',
    killedBy: 3,
    about: 'the offset of a diverging log counts (KAFKA-13141)',
    edits: [
      {
        file: 'fetch-requests.ts',
        find: "respond(state, from, request, {\n        kind: 'diverging'",
        replace:
          "progress.fetchOffset = Math.min(request.position.offset, state.log.endOffset)\n      respond(state, from, request, {\n        kind: 'diverging'",
      },
    ],
  },
  {
    name: 'divergence-not-checked',
    killedBy: 1,
    about: 'a follower with a diverging log gets the entries after its offset',
    edits: [
      {
        file: 'log.ts',
        find: 'if (end?.epoch === position.epoch && end.offset >= position.offset) return noDivergence',
        replace: 'if (position.offset >= this.#startOffset && position.offset <= this.#endOffset) return noDivergence',
      },
    ],
  },
  {
    name: 'late-response-taken',
    killedBy: 1,
    about: 'a late or repeated response is taken for the expected one',
    edits: [
      {
        file: 'follower.ts',
        find: 'if (position.offset !== end.offset || position.epoch !== end.epoch) return',
        replace: 'if (position.offset > end.offset) return',
      },
    ],
  },
  {
    name: 'old-epoch-fetch-counted',
    killedBy: 549,
    about: 'a leader accepts fetches of other epochs (KIP-320)',
    edits: [
      {
        file: 'fetch-requests.ts',
        find: "state.role.kind === 'leader' && epoch === state.epoch",
        replace: "state.role.kind === 'leader' && epoch <= state.epoch + 1000",
      },
    ],
  },
  {
    name: 'below-log-start-served',
    killedBy: 1,
    about: 'a follower behind the log start gets entries instead of the snapshot',
    edits: [
      {
        file: 'log.ts',
        find: 'const end = position.offset < this.#startOffset ? undefined : this',
        replace: 'const end = this',
      },
    ],
  },
  {
    name: 'stale-snapshot',
    killedBy: 990,
    about: 'another snapshot than the requested one is sent',
    edits: [
      {
        file: 'fetch-requests.ts',
        find: 'newest?.endOffset === request.snapshot.endOffset && newest.epoch === request.snapshot.epoch',
        replace: 'newest !== undefined',
      },
    ],
  },
  {
    name: 'download-outlives-entries',
    killedBy: 135,
    about: 'a download continues although a late response brought the entries (found by the simulator)',
    edits: [
      {
        file: 'follower.ts',
        find: 'if (result.entries.to > result.entries.from) role.download = undefined',
        replace: '',
      },
    ],
  },
]

const membership: readonly Mutant[] = [
  {
    name: 'two-changes-at-once',
    killedBy: 3,
    about: 'a second change of voters starts before the first is committed',
    edits: [{ file: 'membership.ts', find: ' || state.log.voterSet.offset >= state.log.highWatermark', replace: '' }],
  },
  {
    name: 'change-before-own-epoch',
    killedBy: 17,
    about: 'voters change before the leader has committed in its epoch (the erratum of the Raft thesis)',
    edits: [{ file: 'membership.ts', find: '!hasCommittedInEpoch(state, role) || ', replace: '' }],
  },
  {
    name: 'first-voters-not-in-log',
    about: 'the first voters are in no log, so observers and their snapshots lack them',
    edits: [
      {
        file: 'leader.ts',
        find: 'const isFirst = state.log.voterSet.offset < 0',
        replace: 'const isFirst = state.epoch < 0',
      },
    ],
    killedBy: 1,
  },
  {
    name: 'voters-not-undone',
    killedBy: 1,
    about: 'a voter set stays in force after its entry was truncated',
    edits: [{ file: 'log.ts', find: 'while (this.voterSet.offset >= offset) this.#voterSets.pop()', replace: '' }],
  },
  {
    name: 'removed-leader-counts-itself',
    killedBy: 56,
    about: 'a leader that is not a voter counts itself (KAFKA-16530)',
    edits: [
      { file: 'leader.ts', find: 'if (isVoter(state.log.voters, state.self)) held.push(', replace: 'held.push(' },
    ],
  },
]

/** All planted bugs. */
export const mutants: readonly Mutant[] = [...durability, ...elections, ...replication, ...membership]
