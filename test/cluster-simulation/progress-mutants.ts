/** Planted bugs that lose no data, but stall or delay replication. */
import type { Mutant } from './mutant.ts'

const replication = 'lib/node/broker/replication'

export const progressMutants: readonly Mutant[] = [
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
  {
    name: 'postponed-not-scheduled',
    about: 'partitions that did not fit into a round of pushes wait until the fetch expires (version 0.3.0)',
    file: `${replication}/follower-session.ts`,
    edits: [['    else this.#scheduleResponse()\n', '']],
  },
  {
    name: 'stored-bytes-stay-counted',
    about: 'fetched records count as unstored for as long as a stream is active (version 0.3.0)',
    file: `${replication}/incoming-streams.ts`,
    edits: [['this.#owner.storedFetched(stream.replica)', 'void stream']],
  },
]
