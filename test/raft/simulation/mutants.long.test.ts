/** Checks that the Raft simulator detects planted bugs. */
import { type PlantedBug, testPlantedBugs } from '../../support/planted-bugs.ts'
import type { simulate } from './run.ts'

const bugs: readonly PlantedBug[] = [
  {
    killedBy: 1,
    about: 'the leader counts entries that its own disk lacks (KAFKA-10533)',
    edits: [
      {
        file: 'raft/leader.ts',
        find: 'held.push(state.log.durableEndOffset)',
        replace: 'held.push(state.log.endOffset)',
      },
    ],
  },
  {
    killedBy: 1,
    about: 'a follower confirms a snapshot before it is durable',
    edits: [
      {
        file: 'raft/log.ts',
        find: 'this.#durableEndOffset = 0',
        replace: 'this.#durableEndOffset = snapshot.endOffset',
      },
    ],
  },
  {
    killedBy: 22,
    about: 'a crash between saving a snapshot and dropping the log leaves both',
    edits: [
      {
        file: 'raft/log.ts',
        find: 'if (!holdsSnapshot) this.#replaceBy',
        replace: 'if (endOffset < startOffset) this.#replaceBy',
      },
    ],
  },
  {
    killedBy: 76,
    about: 'the longer log wins, whatever its last epoch',
    edits: [
      {
        file: 'raft/voting.ts',
        find: 'candidate.epoch > own.epoch || (candidate.epoch === own.epoch && candidate.offset >= own.offset)',
        replace: 'candidate.offset >= own.offset && candidate.epoch >= 0',
      },
    ],
  },
  {
    killedBy: 2,
    about: 'a second vote in one epoch',
    edits: [
      {
        file: 'raft/voting.ts',
        find: 'request.preVote || state.votedFor === undefined || sameReplica(state.votedFor, from)',
        replace: '((state.votedFor = undefined), true)',
      },
    ],
  },
  {
    killedBy: 1,
    about: 'half of an even number counts as a majority',
    edits: [{ file: 'raft/replica.ts', find: 'Math.floor(voters / 2) + 1', replace: 'Math.ceil(voters / 2)' }],
  },
  {
    killedBy: 30,
    about: 'a wiped node counts as the voter it was (KIP-853)',
    edits: [
      {
        file: 'raft/replica.ts',
        find: 'if (voter.id === key.id) return voter.directoryId === key.directoryId',
        replace: 'if (voter.id === key.id) return true',
      },
      {
        file: 'raft/messages.ts',
        find: 'directoryId !== undefined && directoryId !== self.directoryId',
        replace: 'directoryId === self.directoryId && false',
      },
    ],
  },
  {
    killedBy: 30,
    about: 'a corrupt replica counts as recovered before it has all it may have acknowledged',
    edits: [
      {
        file: 'raft/follower.ts',
        find: 'setRecoveryTarget(state, result.logEndOffset)',
        replace: 'setRecoveryTarget(state, result.entries.from)',
      },
    ],
  },
  {
    killedBy: 217,
    about: 'a corrupt replica waits for an offset that a later leader truncated (found by the simulator)',
    edits: [
      {
        file: 'raft/follower.ts',
        find: "recovery !== 'targetUnknown' && recovery.epoch === state.epoch",
        replace: "recovery !== 'targetUnknown'",
      },
      {
        file: 'raft/follower.ts',
        find: "recovery === 'targetUnknown' || recovery.epoch !== state.epoch",
        replace: "recovery === 'targetUnknown'",
      },
    ],
  },
  {
    killedBy: 63,
    about: 'a follower truncates to its high watermark, not to where the logs diverge (KIP-101)',
    edits: [
      {
        file: 'raft/follower.ts',
        find: 'state.log.truncateTo(state.log.truncationOffset({ epoch: result.epoch, offset: result.endOffset }))',
        replace: 'state.log.truncateTo(state.log.highWatermark)',
      },
    ],
  },
  {
    killedBy: 3,
    about: 'the offset of a diverging log counts (KAFKA-13141)',
    edits: [
      {
        file: 'raft/fetch-requests.ts',
        find: "respond(state, from, request, {\n        kind: 'diverging'",
        replace:
          "progress.fetchOffset = Math.min(request.position.offset, state.log.endOffset)\n      respond(state, from, request, {\n        kind: 'diverging'",
      },
    ],
  },
  {
    killedBy: 1,
    about: 'a follower with a diverging log gets the entries after its offset',
    edits: [
      {
        file: 'raft/log.ts',
        find: 'if (end?.epoch === position.epoch && end.offset >= position.offset) return noDivergence',
        replace: 'if (position.offset >= this.#startOffset && position.offset <= this.#endOffset) return noDivergence',
      },
    ],
  },
  {
    killedBy: 1,
    about: 'a late or repeated response is taken for the expected one',
    edits: [
      {
        file: 'raft/follower.ts',
        find: 'if (position.offset !== end.offset || position.epoch !== end.epoch) return',
        replace: 'if (position.offset > end.offset) return',
      },
    ],
  },
  {
    killedBy: 990,
    about: 'another snapshot than the requested one is sent',
    edits: [
      {
        file: 'raft/fetch-requests.ts',
        find: 'newest?.endOffset === request.snapshot.endOffset && newest.epoch === request.snapshot.epoch',
        replace: 'newest !== undefined',
      },
    ],
  },
]

testPlantedBugs(
  bugs,
  'test/raft/simulation/run.ts',
  3000,
  (simulator: { simulate: typeof simulate }, seed) => simulator.simulate(seed, 6000).failure,
)
