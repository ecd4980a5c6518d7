/** Bugs that `samsa chaos run` must detect on real processes. */
import type { Mutant } from '../../cluster-simulation/mutant.ts'
import { visibleMutants } from '../../cluster-simulation/visible-mutants.ts'

export const plantedBugs: readonly Mutant[] = [
  {
    name: 'acknowledged-before-replication',
    about: 'a leader acknowledges acks=all without its followers',
    file: 'lib/node/broker/produce/produce.ts',
    edits: [['if (acks !== -1) return done', 'if (acks !== -2) return done']],
  },
  ...visibleMutants.filter(({ name }) => name === 'repetitions-stored'),
  {
    name: 'commits-forgotten',
    about: 'a coordinator does not load the offsets that were committed outside of transactions',
    file: 'lib/node/broker/shards/load-shard.ts',
    edits: [
      [
        "if (read.kind === 'record')",
        "if (read.kind === 'record' && (producer !== undefined || read.record.kind !== 'offsetCommit'))",
      ],
    ],
  },
  {
    name: 'commit-without-majority',
    about: 'the leader of the quorum commits entries that only it has stored',
    file: 'raft/leader.ts',
    edits: [['held[majority(held.length) - 1]', 'held[0]']],
  },
  {
    name: 'response-before-commit',
    about: "the controller responds to a client's change before the quorum has committed it",
    file: 'lib/node/quorum/active-controller.ts',
    edits: [
      [
        'if (!(await this.#committed(outcome.endOffset,',
        'if (!isFromClient(request) && !(await this.#committed(outcome.endOffset,',
      ],
    ],
  },
  {
    name: 'election-keeps-epoch',
    about: 'the election of a partition leader does not raise the leader epoch',
    file: 'lib/node/metadata/replay.ts',
    edits: [['before.leaderEpoch + (change.leader === undefined ? 0 : 1)', 'before.leaderEpoch']],
  },
]
