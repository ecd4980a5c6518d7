/** Finds a broker that reaches the active controller. A broker that is cut off would report a cluster without one. */
import type { Millis } from '../../common/ids.ts'
import { Cluster } from '../cluster.ts'
import { firstResponse } from '../hedged-request.ts'
import { withTimeLimit } from '../time-limit.ts'
import { describeQuorum } from './quorum.ts'

const hedgeMs: Millis = 200
const limitMs: Millis = 2000

/** Runs `query` with the first broker that can describe the quorum, or with `cluster` itself if there is none. */
export async function withCurrentBroker<T>(cluster: Cluster, query: (current: Cluster) => Promise<T>): Promise<T> {
  const { clock } = cluster.deps
  const { brokers } = await cluster.metadata([]).catch(() => ({ brokers: [] }))
  const others = brokers.map(
    ({ host, port }) => new Cluster({ ...cluster.options, bootstrap: [{ host, port }] }, cluster.deps),
  )
  const attempts = [cluster, ...others].map((client) => () => describeQuorum(client, 0).then(() => client))
  try {
    const search = withTimeLimit(clock, limitMs, 'no response', firstResponse(attempts, clock, hedgeMs))
    return await query(await search.catch(() => cluster))
  } finally {
    for (const other of others) other.close()
  }
}
