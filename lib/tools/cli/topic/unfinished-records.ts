/** Counts the records that share groups have not finished, and would lose if their topic were deleted. */
import { listGroups } from '../../../client/admin/groups.ts'
import { groupLags, knownLag } from '../../../client/admin/lag.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { KafkaError } from '../../../client/errors.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import type { Millis } from '../../../common/ids.ts'

/** The lookup timeout. It is short, because an unhealthy cluster must not keep topics from being deleted. */
const limitMs: Millis = 2000

/** The number of records of a topic that a share group has not finished. */
export interface Unfinished {
  readonly topic: string
  readonly group: string
  readonly records: number
}

/** Returns the unfinished records in these topics, as far as the cluster reports them in time. */
export async function unfinishedRecords(cluster: Cluster, topics: readonly string[]): Promise<readonly Unfinished[]> {
  const read = async (): Promise<readonly Unfinished[]> => {
    const ids = (await listGroups(cluster, 0)).flatMap(({ groupId, type }) => (type === 'share' ? [groupId] : []))
    const lags = ids.length === 0 ? [] : await groupLags(cluster, ids, limitMs)
    return lags.flatMap(({ name: group, result }) =>
      topics.flatMap((topic) => {
        const records = knownLag(result?.partitions.filter((partition) => partition.topic === topic) ?? []) ?? 0
        return records === 0 ? [] : [{ topic, group, records }]
      }),
    )
  }
  return withTimeLimit(cluster.deps.clock, limitMs, 'The share groups could not be read.', read()).catch(
    (error: unknown) => {
      if (!(error instanceof KafkaError)) throw error
      return []
    },
  )
}
