/** Requests for partition 0 of a topic, which several scenarios send. */
import { type BatchOptions, buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import type { Topic } from '../../node/server/node.ts'

/** The timestamp of all records, unless a scenario chooses another. Topics that store it need `keepForever`. */
export const timestamp = 1_700_000_000_000
export const keepForever = { 'retention.ms': '-1', 'segment.ms': String(Number.MAX_SAFE_INTEGER) }

export const batch = (values: readonly string[], options: BatchOptions = {}): Buffer =>
  buildBatch(
    values.map((value) => ({ timestamp, value: Buffer.from(value) })),
    options,
  )

export const write = (topic: Topic, records: Buffer, index = 0) => ({
  acks: -1,
  timeoutMs: 30_000,
  topicData: [{ ...topic, partitionData: [{ index, records }] }],
})

export const read = ({ name, topicId }: Topic, fetchOffset: number, partitionMaxBytes = 100_000, partition = 0) => ({
  maxWaitMs: 0,
  minBytes: 0,
  topics: [{ topic: name, topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes }] }],
  forgottenTopicsData: [],
})

export const offsetAt = ({ name }: Topic, time: number, isolationLevel = 0) => ({
  replicaId: -1,
  isolationLevel,
  timeoutMs: 30_000,
  topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: time }] }],
})

export const offsetsOf = (topic: Topic, committedOffset: number, committedMetadata = '') => [
  { ...topic, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata }] },
]

export const committedOffsets = (groupId: string, topic: Topic) => ({
  groups: [{ groupId, topics: [{ ...topic, partitionIndexes: [0] }] }],
  requireStable: true,
})
