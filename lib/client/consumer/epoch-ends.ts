/** OffsetForLeaderEpoch: queries a leader for the end offsets of leader epochs (KIP-320). */
import { errorName } from '../../common/errors.ts'
import { offsetForLeaderEpoch } from '../../protocol/schemas/23-offset-for-leader-epoch.ts'
import type { Connection } from '../connection.ts'
import { ResponseError } from '../errors.ts'
import { groupByTopic, partitionKey } from '../topic-partition.ts'
import type { PartitionFetch } from './fetch-session.ts'
import type { EpochEnd } from './leader-epochs.ts'

/** Older versions of the API require the ClusterAction permission, which consumers do not have. */
const firstForConsumers = 3

/** Returns whether the broker supports OffsetForLeaderEpoch for consumers. */
export function supportsEpochEnds(connection: Connection): boolean {
  return connection.supports(offsetForLeaderEpoch, firstForConsumers)
}

/** Returns the end offset of each partition's `lastEpoch`, keyed by partition. Throws ClientError. */
export async function epochEnds(
  connection: Connection,
  partitions: readonly PartitionFetch[],
): Promise<ReadonlyMap<string, EpochEnd | ResponseError>> {
  const topics = Array.from(groupByTopic(partitions), ([topic, ofTopic]) => ({
    topic,
    partitions: ofTopic.map(({ partition, leaderEpoch, lastEpoch }) => ({
      partition,
      currentLeaderEpoch: leaderEpoch,
      leaderEpoch: lastEpoch,
    })),
  }))
  const response = await connection.request(offsetForLeaderEpoch, { replicaId: -1, topics })
  const ends = new Map<string, EpochEnd | ResponseError>()
  for (const { topic, partitions: answered } of response.topics)
    for (const { partition, errorCode, leaderEpoch, endOffset } of answered)
      ends.set(
        partitionKey({ topic, partition }),
        errorCode === 0
          ? { epoch: leaderEpoch, endOffset }
          : new ResponseError(
              errorName(errorCode),
              connection.address,
              `Partition ${partition} of "${topic}": ${errorName(errorCode)}.`,
            ),
      )
  return ends
}
