/**
 * Planted bugs that usually cause harm only after a second, well-timed fault. Only the internal invariants detect them
 * within a few histories.
 */
import type { Mutant } from './mutant.ts'

export const latentMutants: readonly Mutant[] = [
  {
    name: 'producers-not-rebuilt',
    about: 'producers keep the sequence numbers of truncated batches',
    file: 'storage/log/stored-log.ts',
    edits: [['    truncateProducers(state, host.index, host.batches, this.#tail)\n', '']],
  },
  {
    name: 'duplicate-acknowledged-at-once',
    about: 'a retried batch is acknowledged before it is replicated',
    file: 'lib/node/broker/produce/produce.ts',
    edits: [['if (acks !== -1) return done', 'if (acks !== -1 || appended.duplicateTimestamp !== -1) return done']],
  },
  {
    name: 'marker-not-replicated',
    about: 'a transaction marker is acknowledged before it is replicated',
    file: 'lib/node/broker/transactions/write-markers.ts',
    edits: [['partition.replicated(appended.endOffset, appended.leaderEpoch, timeoutMs)', "'NONE'"]],
  },
  {
    name: 'flush-mark-taken-late',
    about: 'a flush counts for records that were stored while it ran',
    file: 'lib/node/broker/replication/flush-scheduler.ts',
    edits: [['replica.flushed(mark)', 'replica.flushed(replica.flushMark())']],
  },
  {
    name: 'write-beside-sync-counts',
    about: 'a write that ends after a sync has begun counts as synced',
    file: 'storage/journal/journal.ts',
    edits: [
      ['      const writing = info.file.write(', '      info.isSynced = false\n      const writing = info.file.write('],
      ['may not have covered the write.\n    info.isSynced = false\n', 'may not have covered the write.\n'],
    ],
  },
  {
    name: 'failed-flush-trusted',
    about: 'a start trusts the page cache after a failed fsync (fsyncgate in PostgreSQL)',
    file: 'storage/journal/failed-writes.ts',
    edits: [['return await copyEntries(this.#folder, info, from)', 'return void (await info.file.sync())']],
  },
  {
    name: 'read-buffer-reused-early',
    about: 'a read buffer is reused before the socket has sent it (KAFKA-19012)',
    file: 'lib/node/server/network/connection.ts',
    edits: [
      ['writePieces(this.#socket, pieces, held)', 'writePieces(this.#socket, pieces, []), held.forEach(release)'],
    ],
  },
  {
    name: 'compaction-past-open-transactions',
    about: 'a record of an open transaction replaces the committed value of its key (redpanda#4824)',
    file: 'lib/node/broker/cleanup/cleaner.ts',
    edits: [['Math.min(partition.lastStableOffset, ', 'Math.min(partition.highWatermark, ']],
  },
  {
    name: 'share-state-confirmed-early',
    about: 'the share coordinator confirms a write before it is replicated',
    file: 'lib/node/coordinator/share/state/shard.ts',
    edits: [["when: 'committed' }", "when: request.kind === 'write' ? 'now' : 'committed' }"]],
  },
  {
    name: 'doubtful-broker-serves',
    about: 'a broker whose lease has expired serves requests instead of holding them',
    file: 'lib/node/membership/lease-watch.ts',
    edits: [["this.authority === 'doubtful' &&", 'false &&']],
  },
  {
    name: 'poll-joins-request-in-flight',
    about: 'a coordinator confirms its leadership with an answer from before the question',
    file: 'lib/node/broker/leadership/follower-polls.ts',
    edits: [
      ['        waiting.delete(key)\n', ''],
      [
        '      for (const [i, { resolve }]',
        '      waiting.forEach((question, key) => questions.includes(question) && waiting.delete(key))\n      for (const [i, { resolve }]',
      ],
    ],
  },
  {
    name: 'reopened-transaction-is-newest',
    about: 'the last stable offset passes a transaction whose marker was rolled back',
    file: 'storage/state/producer-states.ts',
    edits: [[') this.#isOpenSorted = false', ' && !this.get(producerId)) this.#isOpenSorted = false']],
  },
  {
    name: 'expansion-retried-for-new-process',
    about: 'the retry of an ISR expansion admits a follower that has restarted without its records (KAFKA-15221)',
    file: 'lib/node/replication/isr.ts',
    edits: [
      [
        '[...members, ...state.added]',
        '[...members, ...state.added.map(({ id }) => ({ id, brokerEpoch: epochOf(id) }))]',
      ],
    ],
  },
  {
    name: 'tail-cache-leak',
    about: 'a read during a write pins all later batches of a log in memory (a bug of Samsa)',
    file: 'storage/log/tail-cache.ts',
    edits: [
      [
        'const below = this.hasReaders ? Math.min(end, this.#uncountedEnd) : end',
        'const below = this.hasReaders ? 0 : end',
      ],
      [
        "assert(this.#batches[this.#first] === batch, 'the cache must evict the batches of a log in order')",
        'if (this.#batches[this.#first] !== batch) return',
      ],
    ],
  },
]
