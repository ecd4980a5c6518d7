/** OffsetForLeaderEpoch: queries a leader for the end offsets of leader epochs (KIP-320). */
import { errorName } from '../../common/errors.ts'
import type { LeaderEpoch, Millis } from '../../common/ids.ts'
import { offsetForLeaderEpoch } from '../../protocol/schemas/23-offset-for-leader-epoch.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { ResponseError } from '../errors.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'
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
  partitions: readonly Pick<PartitionFetch, 'topic' | 'partition' | 'leaderEpoch' | 'lastEpoch'>[],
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

/**
 * Returns the end of the part of a partition that still has the history that a reader saw in `lastEpoch`. After a
 * recovery or an unclean election, later offsets hold other records. Returns undefined if the broker cannot tell.
 * Throws KafkaError.
 */
export function currentEpochEnd(
  cluster: Cluster,
  { topic, partition }: NamedPartition,
  lastEpoch: LeaderEpoch,
  timeoutMs: Millis,
): Promise<EpochEnd | undefined> {
  return cluster.retryTopic(timeoutMs, async () => {
    const { leader = -1, leaderEpoch = -1 } = (await cluster.metadata([topic])).topics[0]?.partitions[partition] ?? {}
    if (leader < 0) throw new ResponseError('LEADER_NOT_AVAILABLE', '', null, { topic, partition })
    const connection = await cluster.broker(leader, 'spare')
    if (!supportsEpochEnds(connection)) return undefined
    const [end] = (await epochEnds(connection, [{ topic, partition, leaderEpoch, lastEpoch }])).values()
    if (end instanceof ResponseError) throw end
    return end
  })
}
