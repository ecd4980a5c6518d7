/** Planted bugs that the simulator must detect. They are applied when Samsa is bundled for the simulator. */
import { latentMutants } from './latent-mutants.ts'
import type { Mutant } from './mutant.ts'
import { streamMutants } from './stream-mutants.ts'
import { visibleMutants } from './visible-mutants.ts'
import { administrationMutants } from './administration/mutants.ts'

/** Bugs outside the Raft and replication cores: in the store, the broker, the quorum and the client. */
const between: readonly Mutant[] = [
  {
    name: 'loss-not-told',
    about: 'a broker that lost unflushed records counts as complete (KIP-966)',
    file: 'storage/recovery/data-loss.ts',
    edits: [
      [
        'const untoldLoss = !keptLogs\n',
        'if (!recovered.hasLoss || recovered.hasLoss) return true\n  const untoldLoss = !keptLogs\n',
      ],
    ],
  },
  {
    name: 'reboot-not-noticed',
    about: 'a start after a power loss counts as one after a crash',
    file: 'storage/journal/journal.ts',
    edits: [['bootId !== undefined && isSameBoot(bootId, writtenIn)', 'bootId !== undefined || writtenIn === bootId']],
  },
  {
    name: 'leader-epochs-compared-by-number',
    about: 'a log from before a restore passes as a prefix of a log with the same leader epochs',
    file: 'lib/node/replication/divergence.ts',
    edits: [
      [
        'return isOther ? lastFetchedEpoch - 1 : lastFetchedEpoch',
        'return isOther ? lastFetchedEpoch : lastFetchedEpoch',
      ],
    ],
  },
  {
    name: 'raft-epochs-compared-by-number',
    about: 'a metadata log from before a restore passes as a prefix of a log with the same epochs',
    file: 'lib/node/quorum/raft-receiver.ts',
    edits: [['if (proof === undefined) return false', 'if (positionId >= 0) return false']],
  },
  {
    name: 'markers-before-decision',
    about: 'markers are sent before the decision of the coordinator is replicated',
    file: 'lib/node/broker/shards/serving-shard.ts',
    edits: [
      [
        'this.#sendWhenCommitted(appended.endOffset, pending.replies, pending.events)',
        'this.#sendWhenCommitted(appended.endOffset, pending.replies, [])\n    this.#sendAll([], pending.events)',
      ],
    ],
  },
  {
    name: 'group-not-loaded',
    about: 'a new coordinator forgets the newest records of its partition',
    file: 'lib/node/broker/shards/load-shard.ts',
    edits: [
      [
        '{ maxBytes: readBytes, endOffset, atLeastOne: true }',
        '{ maxBytes: readBytes, endOffset: Math.max(from, endOffset - 3), atLeastOne: true }',
      ],
    ],
  },
  {
    name: 'newest-value-removed',
    about: 'compaction keeps the value before the last one',
    file: 'lib/node/broker/cleanup/rewrite-batch.ts',
    edits: [
      [
        'if (cursor.keyLength < 0 || rules.lastOffset(section, cursor.keyAt, cursor.keyLength) > offset) continue',
        'if (cursor.keyLength < 0 || rules.lastOffset(section, cursor.keyAt, cursor.keyLength) >= offset) continue',
      ],
    ],
  },
  {
    name: 'lost-partition-committed',
    about: 'a member that has lost a partition and rejoined commits its earlier work in a transaction',
    file: 'lib/client/consumer/partition-ownership.ts',
    edits: [['if (!mayCommit(period, claim, begunAt, membership))', 'if (false)']],
  },
  {
    name: 'unread-committed',
    about: 'a consumer commits records that it has not returned yet',
    file: 'lib/client/consumer/assigned-partitions.ts',
    edits: [
      [
        '.map(({ topic, partition, position }) => ({ topic, partition, offset: position }))',
        '.map(({ topic, partition, position }) => ({ topic, partition, offset: position + 1 }))',
      ],
    ],
  },
  {
    name: 'lost-leader-acknowledges',
    about: 'a leader that was replaced acknowledges what waits for replicas',
    file: 'lib/node/broker/produce/ack-waits.ts',
    edits: [['this.end(error, Infinity)', "this.end('NONE', Infinity)"]],
  },
  {
    name: 'damaged-left-out',
    about: 'readers get no damaged records, and no error either',
    file: 'storage/log/log-reader.ts',
    edits: [
      [
        'throw corruptRange(state.topicPartition, corruption, corruption.fault)',
        'return this.read(corruption.to, limits)',
      ],
    ],
  },
  {
    name: 'new-replica-in-sync',
    about: 'a replica counts as in sync once the partition is moved to it',
    file: 'lib/node/controller/reassignment.ts',
    edits: [
      [
        '{ replicas: [...target, ...removingReplicas], isr: partition.isr, addingReplicas, removingReplicas }',
        '{ replicas: [...target, ...removingReplicas], isr: target, addingReplicas, removingReplicas }',
      ],
    ],
  },
  {
    name: 'old-producers-restored',
    about: 'a node starts with producers as they were some time before it stopped',
    file: 'storage/recovery/saved-logs.ts',
    edits: [['const snapshotOffset = snapshots?.offsets.at(-1)', 'const snapshotOffset = snapshots?.offsets.at(0)']],
  },
  {
    name: 'snapshot-without-configs',
    about: 'snapshots of the metadata lack the configs of topics',
    file: 'lib/node/quorum/snapshot-codec.ts',
    edits: [['snapshotRecords(image),', 'snapshotRecords({ ...image, configs: new Map() }),']],
  },
  {
    name: 'used-file-deleted',
    about: 'a journal file is deleted although logs have batches in it',
    file: 'storage/drain/drain.ts',
    edits: [
      [
        'const problem = await this.#copy({ horizon: last.end, rewrites, now: clock.now() }, reserveUse)',
        'const problem = void this.#parts.undrained.clear()',
      ],
    ],
  },
  {
    name: 'drain-not-flushed',
    about: 'the index refers to a segment file before it is flushed',
    file: 'storage/drain/drain-pass.ts',
    edits: [['      await this.#syncs.run(() => this.#parts.segments.open(copy.file).sync())\n', '']],
  },
  {
    name: 'log-start-not-stored',
    about: 'deleted records are back after a crash',
    file: 'storage/log/stored-log.ts',
    edits: [
      [
        '    state.applied = host.queue.addMarker(state.number, entryKind.raiseStart, state.startOffset)\n    host.scheduleReclaim()\n',
        '',
      ],
    ],
  },
]

/** All planted bugs of this simulator. */
export const mutants: readonly Mutant[] = [
  ...latentMutants,
  ...streamMutants,
  ...between,
  ...visibleMutants,
  ...administrationMutants,
]
