/**
 * Mutants of the program, each with one planted bug that a chaos run should find. The changes are applied while the
 * program is bundled, not to the sources.
 */
import type { WorkloadKind } from '../../../lib/tools/chaos/core/events.ts'
import type { Edit } from '../../support/mutation.ts'

/** One mutant. */
export interface ProgramMutant {
  readonly name: string
  /** A description of the planted bug. */
  readonly about: string
  /** Path relative to the repository root. */
  readonly file: string
  /** Text that occurs once in the file, and its replacement. */
  readonly edits: readonly (readonly [find: string, replace: string])[]
  /** Replacements in other files. */
  readonly otherEdits?: readonly Edit[]
  /** Faults that reveal the bug. */
  readonly faults: string
  /** Defaults to `records`. */
  readonly workload?: WorkloadKind
  /** Seconds between faults. Defaults to 0.5. */
  readonly pauseSeconds?: number
}

export const programMutants: readonly ProgramMutant[] = [
  {
    name: 'acknowledged-alone',
    about: 'the leader acknowledges what only it holds',
    faults: 'pause,isolate,kill',
    file: 'lib/node/broker/produce/produce.ts',
    edits: [['if (acks !== -1) return done', 'if (acks < 2) return done']],
  },
  {
    name: 'isr-not-counted',
    about: 'the high watermark follows any one follower',
    faults: 'kill,slow,pause',
    file: 'lib/node/replication/leader.ts',
    edits: [
      [
        'if (counts) offset = Math.min(offset, progress.heldEndOffset)',
        'if (counts && progress.heldEndOffset > state.highWatermark) offset = Math.min(offset, progress.heldEndOffset)',
      ],
    ],
  },
  {
    name: 'leader-alone-counted',
    about: 'the high watermark follows the leader alone',
    faults: 'kill,slow,isolate',
    file: 'lib/node/replication/leader.ts',
    edits: [['if (counts) offset =', 'if (counts && offset < 0) offset =']],
  },
  {
    name: 'unstored-acknowledged',
    about: 'records that are only in memory count',
    faults: 'kill-all,kill,disk-slow',
    file: 'lib/node/replication/state.ts',
    edits: [['else state.lastHeldEndOffset = log.storedEndOffset', 'else state.lastHeldEndOffset = log.logEndOffset']],
  },
  {
    name: 'no-truncation',
    about: 'a follower with a diverging log gets the records after its offset',
    faults: 'pause,isolate,kill',
    file: 'lib/node/replication/divergence.ts',
    edits: [
      [
        "end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset ? 'agrees' : end",
        "fetchOffset <= log.logEndOffset ? 'agrees' : end",
      ],
    ],
  },
  {
    name: 'shown-above-high-watermark',
    about: 'consumers read everything the leader has',
    faults: 'kill,slow',
    file: 'lib/node/broker/fetch/fetch-pass.ts',
    edits: [
      ['partition.lastStableOffset : partition.highWatermark\n', 'partition.lastStableOffset : log.logEndOffset\n'],
    ],
  },
  {
    name: 'follower-shows-all',
    about: 'a follower shows consumers everything it holds',
    faults: 'slow,isolate,pause',
    file: 'lib/node/replication/follower.ts',
    edits: [
      [
        'Math.min(role.leaderHighWatermark, heldEndOffset(state))',
        'Math.min(Math.max(role.leaderHighWatermark, heldEndOffset(state)), heldEndOffset(state))',
      ],
    ],
  },
  {
    name: 'producers-forgotten',
    about: 'a new leader has forgotten all producers',
    faults: 'kill,pause',
    file: 'lib/node/broker/partition.ts',
    edits: [['  roleChanged(): void {\n', '  roleChanged(): void {\n    this.log.producers.clear()\n']],
  },
  {
    name: 'repetitions-stored',
    about: 'a batch that is sent again is stored again',
    faults: 'kill,pause',
    file: 'lib/node/broker/produce/leader-append.ts',
    edits: [
      [
        'const check = log.producers.check(batch)\n',
        "const found = log.producers.check(batch)\n  const check = found.kind === 'duplicate' ? { kind: 'next' } : found\n",
      ],
    ],
  },
  {
    name: 'gaps-taken',
    about: "a batch out of the producer's sequence is stored",
    faults: 'pause,disk-full,slow',
    file: 'lib/node/broker/produce/leader-append.ts',
    edits: [
      [
        'const check = log.producers.check(batch)\n',
        "const found = log.producers.check(batch)\n  const check = found.kind === 'outOfOrder' ? { kind: 'next' } : found\n",
      ],
    ],
  },
  {
    name: 'wrong-offset-of-repetition',
    about: 'the response to a repeated batch names another offset',
    faults: 'kill,pause',
    file: 'lib/node/broker/produce/leader-append.ts',
    edits: [
      [
        "storedUpTo(endOffset)\n      return { error: 'NONE', baseOffset, ",
        "storedUpTo(endOffset)\n      return { error: 'NONE', baseOffset: log.logEndOffset, ",
      ],
    ],
  },
  {
    name: 'anyone-elected',
    about: 'a replica that is not in sync becomes leader',
    faults: 'kill',
    pauseSeconds: 0.05,
    file: 'lib/node/controller/partition-change.ts',
    edits: [
      [
        '  const counted = firstLeaderCandidate(isr, stateOf)\n',
        '  const counted = firstLeaderCandidate([...target.replicas].sort((a, b) => Number(isr.includes(a)) - Number(isr.includes(b))), stateOf)\n',
      ],
    ],
  },
  {
    name: 'end-told-too-soon',
    about: 'a new leader reports its end offset before it knows what is committed',
    faults: 'kill,slow',
    file: 'lib/node/broker/fetch/offsets.ts',
    edits: [['return !isEndKnown && !fromFollower', 'return isEndKnown && !isEndKnown && !fromFollower']],
  },
  {
    name: 'old-leader-answers',
    about: 'a fetch of an earlier leader epoch counts',
    faults: 'pause,isolate,one-way',
    file: 'lib/node/replication/leader.ts',
    edits: [["if (leaderEpoch < role.leaderEpoch) return { kind: 'refused', error: 'FENCED_LEADER_EPOCH' }", '']],
  },
  {
    name: 'aborted-not-listed',
    about: 'committed readers are not told which transactions were aborted',
    faults: 'kill,pause',
    workload: 'transactions',
    file: 'lib/node/broker/fetch/fetch-pass.ts',
    edits: [['partition.log.transactions.abortedBetween(part.fetchOffset, nextOffset)', '[]']],
  },
  {
    name: 'open-transactions-shown',
    about: 'committed readers get records of open transactions',
    faults: 'kill,pause',
    workload: 'transactions',
    file: 'lib/node/broker/fetch/fetch-pass.ts',
    edits: [
      ['partition.lastStableOffset : partition.highWatermark\n', 'partition.highWatermark : partition.highWatermark\n'],
    ],
  },
  {
    name: 'successor-with-same-epoch',
    about: 'a producer with a transactional id does not fence the one before',
    faults: 'kill,pause',
    workload: 'transactions',
    file: 'lib/node/coordinator/transactions/init-producer.ts',
    edits: [['    producerEpoch: producerEpoch + 1,\n', '    producerEpoch,\n']],
  },
  {
    name: 'aborted-offsets-count',
    about: 'offsets of aborted transactions count as committed',
    faults: 'kill,pause',
    workload: 'transactions',
    file: 'lib/node/coordinator/groups/shard.ts',
    edits: [
      ['state.offsets.endTransaction(producerId, outcome)', "state.offsets.endTransaction(producerId, 'commit')"],
    ],
  },
  {
    name: 'half-committed',
    about: 'one partition of a committed transaction gets an abort marker',
    faults: 'kill,pause',
    workload: 'transactions',
    file: 'lib/node/broker/transactions/write-markers.ts',
    edits: [
      [
        'partition.appendMarker(marker, marker.transactionVersion)',
        "partition.appendMarker(topicPartition.partition === 0 ? { ...marker, outcome: 'abort' } : marker, marker.transactionVersion)",
      ],
    ],
  },
]

/** Removes both safeguards against a node that was restored from a backup. */
const outdatedDiskTrusted: ProgramMutant = {
  name: 'outdated-disk-trusted',
  about: 'a node trusts an earlier copy of its directory, and followers truncate committed records for it',
  faults: 'rollback',
  file: 'lib/node/start/disk/history-rules.ts',
  edits: [
    ['return seen.runNumber >= history.firstCheckedRun &&', 'return false &&'],
    ['return registered.brokerEpoch > history.brokerEpoch &&', 'return false &&'],
  ],
  otherEdits: [
    {
      file: 'storage/recovery/live-copy.ts',
      find: '!closedCleanly && (isMoved || isReplaced)',
      replace: 'false',
    },
    {
      file: 'lib/node/replication/conflict.ts',
      find: 'const { log, highWatermark, isCompacted } = follower',
      replace: 'return undefined\nconst { log, highWatermark, isCompacted } = follower',
    },
  ],
}

/** All mutants of `npm run chaos:mutants`. */
export const chaosRunMutants: readonly ProgramMutant[] = [...programMutants, outdatedDiskTrusted]

/** Returns all replacements of a mutant. */
export function editsOf({ file, edits, otherEdits = [] }: ProgramMutant): readonly Edit[] {
  return [...edits.map(([find, replace]) => ({ file, find, replace })), ...otherEdits]
}
