/**
 * Reads records from a follower, as rack-aware consumers do (KIP-392). Like leaders, followers must serve only
 * committed records.
 */
import type { Connection } from '../../client/connection.ts'
import { batchesOf, fetchOnce } from '../../client/consumer/fetch-once.ts'
import { decodeBatch } from '../../client/consumer/fetched-batches.ts'
import type { NodeId, Offset } from '../../common/ids.ts'
import type { ReadRun } from './core/events.ts'
import { addRuns } from './reader.ts'
import type { Recorder } from './recorder.ts'

const maxBytes = 16 * 1024

/** The broker, partition and offset of a read. */
export interface FollowerRead {
  readonly broker: NodeId
  readonly topic: string
  readonly partition: number
  readonly from: Offset
}

/** Reads once and records the result; errors in the response are ignored. Throws ClientError. */
export async function readFromFollower(
  connection: Connection,
  { broker, topic, partition, from }: FollowerRead,
  recorder: Recorder,
): Promise<void> {
  const fetches = [{ topic, partition, fetchOffset: from, partitionMaxBytes: maxBytes }]
  const { partitions } = await fetchOnce(connection, fetches, { maxBytes, isolation: 'readUncommitted' })
  const [response] = partitions
  if (response?.errorCode !== 0) return
  const { highWatermark } = response
  const runs: ReadRun[] = []
  let next = from
  for (const batch of batchesOf(response, from)) {
    const chunk = decodeBatch(batch)
    addRuns(runs, chunk)
    next = chunk.nextOffset
  }
  if (next > from) recorder.read({ reader: `peek-${broker}`, partition, from, next, highWatermark, runs })
}
