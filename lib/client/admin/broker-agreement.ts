/** Waits until every broker serves a change, because the next client may connect to any of them. */
import { topicsConfigsOn } from './configs.ts'
import type { Cluster } from '../cluster.ts'
import { KafkaError } from '../errors.ts'
import { withTimeLimit } from '../time-limit.ts'
import { formatAddress } from '../../common/address.ts'
import { backoffMs } from '../../common/backoff.ts'
import { type NodeId, zeroUuid } from '../../common/ids.ts'
import { metadata } from '../../protocol/schemas/03-metadata.ts'

/** A broker that stays behind, for example because its disk is full, must not block scripts. */
const maxWaitMs = 10_000

/**
 * Waits until all brokers that respond report the same replicas and configs for the topics. The quorum's offsets do not
 * prove this: a new controller does not know its observers yet, and a broker applies records after it has fetched them.
 * Returns false if the brokers still disagree when the wait expires.
 *
 * `source` is the address of the broker from which the caller knows the state. If that broker has died, the others may
 * agree on an older state. They have the newer one once they stop listing it, because its fencing is a later change.
 */
export async function awaitAgreement(
  cluster: Cluster,
  names: readonly string[],
  source: string,
  timeoutMs: number,
): Promise<boolean> {
  const { clock } = cluster.deps
  const deadline = clock.monotonic() + Math.min(timeoutMs, maxWaitMs)
  const describe = (id: NodeId): Promise<string | undefined> =>
    withTimeLimit(
      clock,
      Math.max(0, deadline - clock.monotonic()),
      `Broker ${id} did not describe the topics.`,
      describeOn(cluster, id, names),
    ).catch((error: unknown) => {
      if (error instanceof KafkaError) return undefined
      throw error
    })
  for (let round = 1; clock.monotonic() < deadline; round++) {
    const { brokers } = await cluster.retry(timeoutMs, () => cluster.metadata([]))
    if (brokers.length <= 1) return true
    const descriptions = await Promise.all(brokers.map(({ id }) => describe(id)))
    if (clock.monotonic() >= deadline) break
    const lacksSource = brokers.some((broker, at) => formatAddress(broker) === source && descriptions[at] === undefined)
    if (!lacksSource && new Set(descriptions.filter((text) => text !== undefined)).size <= 1) return true
    await cluster.delay(backoffMs(round, 20, 500))
  }
  return false
}

/** Returns one broker's description of the topics, as text that does not depend on the order of its responses. */
async function describeOn(cluster: Cluster, id: NodeId, names: readonly string[]): Promise<string> {
  const connection = await cluster.broker(id)
  const request = { topics: names.map((name) => ({ name, topicId: zeroUuid })), allowAutoTopicCreation: false }
  const { topics } = await cluster.awaitWhileListed(connection, connection.request(metadata, request))
  const replicas = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, replicaNodes }) => `${name}/${partitionIndex} ${replicaNodes.join()}`),
  )
  const configs = [...(await topicsConfigsOn(connection, names, null))].flatMap(([topic, entries]) =>
    entries.filter(({ source }) => source === 'topic').map(({ name, value }) => `${topic} ${name}=${value}`),
  )
  return [...replicas, ...configs].sort().join('\n')
}
