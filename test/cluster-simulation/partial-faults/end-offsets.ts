/** Asks every broker for the ends of all partitions, as clients with outdated metadata would. */
import type { Cluster } from '../../../lib/client/cluster.ts'
import type { NodeId } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import { listOffsets } from '../../../lib/protocol/schemas/02-list-offsets.ts'
import type { JobDeps } from '../jobs/job.ts'

/**
 * Fails the history if a broker reports a lower end than any broker had reported before the request. `isExempt` names
 * the brokers that cannot know whether they are the last survivor. Returns a function that stops asking.
 */
export function watchEndOffsets(
  { brokerIds, topic, clock, fail }: JobDeps,
  clientAt: (id: NodeId) => Cluster,
  isExempt: (id: NodeId) => boolean,
): () => void {
  const highest = brokerIds.map(() => 0)
  const partitions = highest.map((_, partitionIndex) => ({ partitionIndex, timestamp: -1 }))
  const input = { replicaId: -1, timeoutMs: 30_000, topics: [{ name: topic, partitions }] }
  let isStopped = false
  const ask = async (id: NodeId, client: Cluster): Promise<void> => {
    const before = [...highest]
    const { topics } = await (await client.anyBroker()).request(listOffsets, input)
    for (const { partitionIndex: at, errorCode, offset } of topics[0]?.partitions ?? []) {
      if (errorCode !== 0) continue
      if (offset < (before[at] ?? 0) && !isExempt(id))
        fail(`node ${id} reported the end ${offset} for partition ${at}, after the end ${before[at]} was reported`)
      highest[at] = Math.max(highest[at] ?? 0, offset)
    }
  }
  const repeat = async (id: NodeId, client: Cluster): Promise<void> => {
    for (; !isStopped; await delay(clock, 150)) await ask(id, client).catch(() => undefined)
  }
  for (const id of brokerIds) void repeat(id, clientAt(id))
  return () => void (isStopped = true)
}
