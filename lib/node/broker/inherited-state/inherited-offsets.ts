/**
 * Caps the group offsets that were committed before `samsa quorum recover`, or before an election that may have lost
 * records, at the end of the records that survived (`recoveryOffset`). A higher offset refers to lost records, and
 * would make the group skip the records that have taken their place.
 */
import type { OffsetFetchRequest, OffsetFetchResponse } from '../../coordinator/groups/requests.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RepairQueries } from './repair-queries.ts'

/** Returns the corrected response. An offset is withheld with a retriable error while its partition has no leader. */
export async function limitInheritedOffsets(
  request: OffsetFetchRequest,
  response: OffsetFetchResponse,
  { topicsByName }: MetadataImage,
  queries: Pick<RepairQueries, 'recoveryOffsets'>,
): Promise<OffsetFetchResponse> {
  const inherited = response.topics.flatMap(({ topic, partitions }) =>
    partitions.flatMap((fetched) => {
      const { partition, inheritedFrom: generation, lostAfter } = fetched
      const image = topicsByName.get(topic)
      if ((generation ?? lostAfter) === undefined || image?.partitions[partition] === undefined) return []
      return { topicId: image.topicId, partition, generation, lostAfter, fetched }
    }),
  )
  if (inherited.length === 0) return response
  const offsets = await queries.recoveryOffsets(inherited)
  // A client that does not ask for stable offsets may not retry on UNSTABLE_OFFSET_COMMIT.
  if (offsets.includes(undefined) && !request.requireStable)
    return { error: 'COORDINATOR_LOAD_IN_PROGRESS', topics: [] }
  const limits = new Map(inherited.map(({ fetched }, i) => [fetched, offsets[i]]))
  const topics = response.topics.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map((fetched) => {
      if (!limits.has(fetched)) return fetched
      const limit = limits.get(fetched)
      const error = limit === undefined ? 'UNSTABLE_OFFSET_COMMIT' : 'NONE'
      // Omit the committed leader epoch. The log may no longer have it, and the consumer would then report a
      // truncation.
      return { ...fetched, offset: Math.min(fetched.offset, limit ?? -1), leaderEpoch: -1, error } as const
    }),
  }))
  return { ...response, topics }
}
