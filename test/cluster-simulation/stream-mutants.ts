/** Planted bugs in replication streams, and in the ownership of the buffers that carry batches through a node. */
import type { Mutant } from './mutant.ts'

const replication = 'lib/node/broker/replication'

export const streamMutants: readonly Mutant[] = [
  {
    name: 'push-acknowledged-before-write',
    about: 'a follower acknowledges pushed records that it has not stored yet',
    file: `${replication}/incoming-streams.ts`,
    edits: [['return isSteady ? position.heldEndOffset : undefined', 'return isSteady ? endOffset : undefined']],
  },
  {
    name: 'push-acknowledged-in-earlier-epoch',
    about: 'a follower of a new leader still acknowledges the pushes of the old leader',
    file: `${replication}/incoming-streams.ts`,
    edits: [
      [
        '    const next = replica.nextFetch()\n',
        '    const next = replica.nextFetch()\n    if (next?.position.leaderEpoch !== offered.leaderEpoch) return endOffset\n',
      ],
    ],
  },
  {
    name: 'ack-covers-later-pushes',
    about: 'the leader counts an acknowledgement for all records that it has pushed',
    file: `${replication}/outgoing-streams.ts`,
    edits: [['stream.opened, heldEndOffset)', 'stream.opened, stream.endOffset)']],
  },
  {
    name: 'pushed-before-stored',
    about: 'the leader pushes records before it has stored them',
    file: `${replication}/replica-writes.ts`,
    edits: [
      [
        '      this.#owner.appended(endOffset, bytes)\n',
        '      this.#owner.appended(endOffset, bytes)\n      this.#deps.replicator.push(this.#replica, write.fetchOffset, batches)\n',
      ],
    ],
  },
  {
    name: 'push-exposes-uncommitted',
    about: "a push tells the follower that the leader's log end is the high watermark",
    file: `${replication}/outgoing-streams.ts`,
    edits: [
      [
        'fetchOffset, highWatermark, logStartOffset, batch }',
        'fetchOffset, highWatermark: log.storedEndOffset, logStartOffset, batch }',
      ],
    ],
  },
  {
    name: 'push-buffer-released-early',
    about: 'a pushed batch is released before the socket has sent it',
    file: `${replication}/outgoing-streams.ts`,
    edits: [
      ['    retain(batch)\n', ''],
      ['    this.#batches.push(batch)\n', ''],
    ],
  },
  {
    name: 'batch-released-before-write',
    about: 'the buffer of a received batch is reused before the journal has the batch',
    file: 'storage/journal/write-queue.ts',
    edits: [
      ['    retain(entry.value)\n', ''],
      ['kind === entryKind.batch || kind === entryKind.staged) visit', 'kind === entryKind.staged) visit'],
    ],
  },
  {
    name: 'cached-batch-released',
    about: 'the tail cache keeps a batch whose buffer is reused',
    file: 'storage/log/tail-cache.ts',
    edits: [['    if (change === 1) retain(bytes)\n    else release(bytes)\n', '']],
  },
  {
    name: 'read-outlives-listing',
    about: 'a disk read keeps its share of the budget when the follower lists its partition again',
    file: 'lib/node/replication/session-partitions.ts',
    edits: [
      [
        '    partition.position = position\n',
        "    partition.position = position\n    if ('reservedBytes' in partition.state) partition.state = { kind: 'idle' }\n",
      ],
    ],
  },
]
