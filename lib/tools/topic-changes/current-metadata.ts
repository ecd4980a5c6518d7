/** Guards against plans that are made from the stale metadata of a broker. */
import { describeQuorum, type QuorumDescription } from '../../client/admin/quorum.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ClientError, KafkaError } from '../../client/errors.ts'
import { describeCluster } from '../../client/admin/topics.ts'
import { formatAddress } from '../../common/address.ts'

/** Another broker that stays behind, for example because its disk is full, must not block changes. */
const maxLagMs = 3000
const pollMs = 20

/**
 * Waits until the live brokers have the metadata that is committed now. Throws if the active controller does not
 * respond, or if this client's own broker stays behind. It does not wait if the cluster does not describe its quorum,
 * as with ZooKeeper or a hosted service.
 */
export async function awaitCurrentMetadata(cluster: Cluster, timeoutMs: number): Promise<void> {
  let quorum: QuorumDescription
  try {
    quorum = await describeQuorum(cluster, timeoutMs)
  } catch (error) {
    if (error instanceof KafkaError && !error.retriable) return
    throw error
  }
  const { clock } = cluster.deps
  const [committed, deadline] = [quorum.highWatermark, clock.monotonic() + maxLagMs]
  for (;;) {
    // A new controller does not list an observer before its first fetch, so a broker that is missing counts as stale.
    const current = [...quorum.voters, ...quorum.observers].filter(({ logEndOffset }) => logEndOffset >= committed)
    const { brokers, answeredBy } = await describeCluster(cluster, timeoutMs)
    const stale = brokers.filter((broker) => !current.some(({ id }) => id === broker.id))
    const isOwnStale = stale.some((broker) => formatAddress(broker) === answeredBy)
    const isLate = clock.monotonic() >= deadline
    if (!isOwnStale && (isLate || stale.every(({ fenced }) => fenced))) return
    if (isLate) throw new ClientError('timeout', `Broker ${answeredBy} has not caught up with the cluster's metadata.`)
    await cluster.delay(pollMs)
    quorum = await describeQuorum(cluster, timeoutMs)
  }
}
