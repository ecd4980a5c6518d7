/**
 * The last check of a history: all replicas of all partitions are in sync and intact, hold the same batches and the
 * same latest value of each key, and have no open transaction.
 */
import {
  type ReplicaPlace,
  readStored,
  storedBatch,
  storedRecords,
  verifyStored,
} from '../../../lib/client/admin/stored-log.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import type { ConsumedRecord } from '../../../lib/client/consumer/fetched-batches.ts'
import type { Millis, Offset, ProducerId } from '../../../lib/common/ids.ts'
import { isControl, isTransactional, producerId } from '../../../lib/common/record-batch.ts'
import { readMarker } from '../../../lib/common/transaction-marker.ts'
import { eventually, type JobDeps } from './job.ts'

const compactedTopics = /^(__|keys$|ledger$|lossy$)/

const timeoutMs: Millis = 5000

interface Replica {
  readonly place: ReplicaPlace
  readonly start: Offset
  readonly end: Offset
  /** A description of each batch, by offset. */
  readonly batches: ReadonlyMap<Offset, string>
  /** The offset of the latest committed value of each key, unless that is a tombstone. */
  readonly values: ReadonlyMap<string, Offset>
}

export async function compareReplicas(deps: JobDeps, limitMs: Millis): Promise<void> {
  const cluster = deps.newClient()
  await eventually(deps, limitMs, async () => {
    for (const { name: topic, partitions } of (await cluster.metadata(null)).topics) {
      for (const { partition, replicas, isr } of partitions) {
        if (isr.length < replicas.length) return `only ${isr.join(', ')} are in sync for ${topic}/${partition}`
        const found = await Promise.all(replicas.map((nodeId) => readReplica(cluster, { nodeId, topic, partition })))
        const compactedTo = compactedTopics.test(topic) ? deps.compactedTo(`${topic}-${partition}`) : 0
        const problem = found.flatMap((one) => found.flatMap((other) => difference(one, other, compactedTo) ?? []))[0]
        if (problem !== undefined) return `${topic}/${partition}: ${problem}`
      }
    }
    return undefined
  })
  cluster.close()
}

async function readReplica(cluster: Cluster, place: ReplicaPlace): Promise<Replica> {
  const [fault] = (await verifyStored(cluster, place, timeoutMs)).faults
  if (fault !== undefined) throw new Error(`${JSON.stringify(place)} is damaged: ${fault.fault}`)
  const page = await readStored(cluster, place, -1, timeoutMs)
  if (page.batches.length > 0 && page.nextOffset < page.storedEndOffset)
    throw new Error(`${JSON.stringify(place)} could only be read up to ${page.nextOffset}`)
  const batches = page.batches.map((bytes) => {
    const { baseOffset, lastOffset, leaderEpoch, producerId, crc } = storedBatch(bytes)
    return [
      baseOffset,
      `up to ${lastOffset} of epoch ${leaderEpoch} and producer ${producerId} with checksum ${crc}`,
    ] as const
  })
  const values = await latestValues(place, page.batches)
  return { place, start: page.logStartOffset, end: page.storedEndOffset, batches: new Map(batches), values }
}

/** Reads batches as a `read_committed` consumer does. Throws if a transaction has no marker. */
async function latestValues(place: ReplicaPlace, batches: readonly Buffer[]): Promise<Replica['values']> {
  const committed: ConsumedRecord[] = []
  const open = new Map<ProducerId, readonly ConsumedRecord[]>()
  for (const batch of batches) {
    const id = producerId(batch)
    if (isControl(batch)) {
      if (readMarker(batch)?.outcome === 'commit') committed.push(...(open.get(id) ?? []))
      open.delete(id)
      continue
    }
    const records = await storedRecords(batch, place.topic, place.partition)
    if (!isTransactional(batch)) committed.push(...records)
    else if (records.length > 0) open.set(id, [...(open.get(id) ?? []), ...records])
  }
  for (const [id, [first]] of open)
    throw new Error(`${JSON.stringify(place)} has an open transaction of producer ${id} at ${first?.offset}`)
  const values = new Map<string, Offset>()
  for (const { key, value, offset } of committed.sort((a, b) => a.offset - b.offset)) {
    if (key === null) continue
    if (value === null) values.delete(key.toString('latin1'))
    else values.set(key.toString('latin1'), offset)
  }
  return values
}

/** Each replica compacts on its own schedule, so below `compactedTo` only the latest values must be equal. */
function difference(one: Replica, other: Replica, compactedTo: Offset): string | undefined {
  const say = (what: (replica: Replica) => string): string =>
    [one, other].map((replica) => `node ${replica.place.nodeId} ${what(replica)}`).join(', but ')
  if (one.end !== other.end) return say(({ end }) => `ends at ${end}`)
  if (one.start !== other.start) return say(({ start }) => `starts at ${start}`)
  for (const [offset, batch] of one.batches)
    if (offset >= compactedTo && other.batches.get(offset) !== batch)
      return say(({ batches }) => `has at ${offset} a batch ${batches.get(offset) ?? 'missing'}`)
  for (const [key, offset] of one.values)
    if (other.values.get(key) !== offset)
      return say(({ values }) => `has the value of ${JSON.stringify(key)} at ${values.get(key) ?? 'no offset'}`)
  return undefined
}
