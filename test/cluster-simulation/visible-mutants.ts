/** Planted bugs whose effects clients can see, such as lost, duplicated or uncommitted records. */
import type { Mutant } from './mutant.ts'

export const visibleMutants: readonly Mutant[] = [
  {
    name: 'permission-outlives-acl',
    about: 'an open connection keeps its write permission until a topic changes',
    file: 'lib/node/server/apis/shared/writable-topics.ts',
    edits: [['quorum.subscribe(() => (', 'quorum.subscribe((delta) => delta.topics.size > 0 && (']],
  },
  {
    name: 'isr-not-counted',
    about: 'the high watermark follows any one follower',
    file: 'lib/node/replication/leader.ts',
    edits: [
      [
        'if (counts) offset = Math.min(offset, progress.heldEndOffset)',
        'if (counts && progress.heldEndOffset > state.highWatermark) offset = Math.min(offset, progress.heldEndOffset)',
      ],
    ],
  },
  {
    name: 'unstored-acknowledged',
    about: 'records that are only in memory count',
    file: 'lib/node/replication/state.ts',
    edits: [['else state.lastHeldEndOffset = log.storedEndOffset', 'else state.lastHeldEndOffset = log.logEndOffset']],
  },
  {
    name: 'no-truncation',
    about: 'a follower with a diverging log gets the records after its offset',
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
    file: 'lib/node/broker/fetch/fetch-pass.ts',
    edits: [
      ['partition.lastStableOffset : partition.highWatermark\n', 'partition.lastStableOffset : log.logEndOffset\n'],
    ],
  },
  {
    name: 'follower-shows-all',
    about: 'a follower shows consumers everything it holds',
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
    file: 'lib/node/broker/partition.ts',
    edits: [['  roleChanged(): void {\n', '  roleChanged(): void {\n    this.log.producers.clear()\n']],
  },
  {
    name: 'repetitions-stored',
    about: 'a batch that is sent again is stored again',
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
    file: 'lib/node/controller/partition-change.ts',
    edits: [
      [
        '  const counted = firstLeaderCandidate(isr, stateOf)\n',
        '  const counted = firstLeaderCandidate([...target.replicas].sort((a, b) => Number(isr.includes(a)) - Number(isr.includes(b))), stateOf)\n',
      ],
    ],
  },
  {
    name: 'aborted-not-listed',
    about: 'committed readers are not told which transactions were aborted',
    file: 'lib/node/broker/fetch/fetch-pass.ts',
    edits: [['partition.log.transactions.abortedBetween(part.fetchOffset, nextOffset)', '[]']],
  },
  {
    name: 'open-transactions-shown',
    about: 'committed readers get records of open transactions',
    file: 'lib/node/broker/fetch/fetch-pass.ts',
    edits: [
      ['partition.lastStableOffset : partition.highWatermark\n', 'partition.highWatermark : partition.highWatermark\n'],
    ],
  },
  {
    name: 'successor-with-same-epoch',
    about: 'a producer with a transactional id does not fence the one before',
    file: 'lib/node/coordinator/transactions/init-producer.ts',
    edits: [['    producerEpoch: producerEpoch + 1,\n', '    producerEpoch,\n']],
  },
  {
    name: 'aborted-offsets-count',
    about: 'offsets of aborted transactions count as committed',
    file: 'lib/node/coordinator/groups/shard.ts',
    edits: [
      ['state.offsets.endTransaction(producerId, outcome)', "state.offsets.endTransaction(producerId, 'commit')"],
    ],
  },
  {
    name: 'commit-keeps-old-time',
    about: 'a repeated commit does not renew the retention of its offset (KAFKA-4682)',
    file: 'lib/node/coordinator/groups/offsets/commit.ts',
    edits: [['= op.now.wallMs\n', '= op.offsets.get(groupId, topic, partition)?.commitTimestamp ?? op.now.wallMs\n']],
  },
  {
    name: 'cut-before-markers',
    about: 'a backup does not wait for the markers of the transactions that are being committed',
    file: 'lib/node/broker/backup/broker-cut.ts',
    edits: [['this.#pause.isActive() && isCommitting()', 'false']],
  },
  {
    name: 'truncation-hidden-from-consumer',
    about: 'after an unclean election, the leader tells a consumer that its epoch reaches to the end of the log',
    file: 'lib/node/broker/fetch/epoch-end.ts',
    edits: [['if (epoch === leaderEpoch) return', 'if (epoch <= leaderEpoch) return']],
  },
  {
    name: 'half-committed',
    about: 'one partition of a committed transaction gets an abort marker',
    file: 'lib/node/broker/transactions/write-markers.ts',
    edits: [
      [
        'partition.appendMarker(marker, marker.transactionVersion)',
        "partition.appendMarker(topicPartition.partition === 0 ? { ...marker, outcome: 'abort' } : marker, marker.transactionVersion)",
      ],
    ],
  },
]
