/**
 * Reads records from a follower, as rack-aware consumers do (KIP-392). Like leaders, followers must serve only
 * committed records.
 */
import type { Connection } from '../../client/connection.ts'
import { decodeBatch, fetchedBatches } from '../../client/consumer/fetched-batches.ts'
import type { NodeId, Offset } from '../../common/ids.ts'
import { fetch as fetchApi } from '../../protocol/schemas/01-fetch.ts'
import type { ReadRun } from './core/events.ts'
import { addRuns } from './reader.ts'
import type { Recorder } from './recorder.ts'

/** The last version of Fetch that uses topic names. Followers serve consumers from version 11 on. */
const fetchByName = 12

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
  const fetchPartition = { partition, fetchOffset: from, partitionMaxBytes: 16 * 1024 }
  const input = {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 16 * 1024,
    isolationLevel: 0,
    topics: [{ topic, partitions: [fetchPartition] }],
  }
  const response = await connection.request(fetchApi, input, { maxVersion: fetchByName })
  const partitionResponse = response.responses[0]?.partitions[0]
  if (response.errorCode !== 0 || partitionResponse?.errorCode !== 0) return
  const { highWatermark } = partitionResponse
  const records = partitionResponse.records ?? Buffer.alloc(0)
  const runs: ReadRun[] = []
  let next = from
  for (const batch of fetchedBatches({ topic, partition, records, from, highWatermark, aborted: [] })) {
    const chunk = decodeBatch(batch)
    addRuns(runs, chunk)
    next = chunk.nextOffset
  }
  if (next > from) recorder.read({ reader: `peek-${broker}`, partition, from, next, highWatermark, runs })
}
