/** The last check of a history: all replicas of all partitions are in sync, intact, and hold the same batches. */
import { type ReplicaPlace, readStored, storedBatch, verifyStored } from '../../../lib/client/admin/stored-log.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import type { Millis, Offset } from '../../../lib/common/ids.ts'
import { eventually, type JobPorts } from './job.ts'

/** Each replica compacts at times of its own, and so leaves out other batches. */
const compacted = /^(__|keys$)/

const timeoutMs: Millis = 5000

interface Replica {
  readonly place: ReplicaPlace
  readonly start: Offset
  readonly end: Offset
  /** Descriptions by offset. */
  readonly batches: ReadonlyMap<Offset, string>
}

export async function compareReplicas(ports: JobPorts, limitMs: Millis): Promise<void> {
  const cluster = ports.newClient()
  await eventually(ports, limitMs, async () => {
    for (const { name: topic, partitions } of (await cluster.metadata(null)).topics) {
      for (const { partition, replicas, isr } of partitions) {
        if (isr.length < replicas.length) return `only ${isr.join(', ')} are in sync for ${topic}/${partition}`
        const found = await Promise.all(replicas.map((nodeId) => readReplica(cluster, { nodeId, topic, partition })))
        const problem = found.flatMap((one) => found.flatMap((other) => difference(one, other) ?? []))[0]
        if (problem !== undefined) return `${topic}/${partition}: ${problem}`
      }
    }
    return undefined
  })
}

async function readReplica(cluster: Cluster, place: ReplicaPlace): Promise<Replica> {
  const [fault] = (await verifyStored(cluster, place, timeoutMs)).faults
  if (fault !== undefined) throw new Error(`${JSON.stringify(place)} is damaged: ${fault.fault}`)
  const page = await readStored(cluster, place, -1, timeoutMs)
  const batches = page.batches.map((bytes) => {
    const { baseOffset, lastOffset, leaderEpoch, producerId, crc } = storedBatch(bytes)
    const what = `up to ${lastOffset} of epoch ${leaderEpoch} and producer ${producerId}`
    return [baseOffset, compacted.test(place.topic) ? what : `${what} with checksum ${crc}`] as const
  })
  return { place, start: page.logStartOffset, end: page.storedEndOffset, batches: new Map(batches) }
}

function difference(one: Replica, other: Replica): string | undefined {
  const say = (what: (replica: Replica) => string): string =>
    [one, other].map((replica) => `node ${replica.place.nodeId} ${what(replica)}`).join(', but ')
  if (one.end !== other.end) return say(({ end }) => `ends at ${end}`)
  for (const [offset, batch] of one.batches) {
    const mayLack = offset < other.start || compacted.test(one.place.topic)
    if (other.batches.has(offset) ? other.batches.get(offset) !== batch : !mayLack)
      return say(({ batches }) => `has at ${offset} a batch ${batches.get(offset) ?? 'missing'}`)
  }
  return undefined
}
