/**
 * Classifies a request as a `Step`, a kind of request that can have a breakpoint, and describes it and its response.
 */
import type { TopicId } from '../../../common/ids.ts'
import { baseOffset, nextOffset } from '../../../common/record-batch.ts'
import type { RequestedPartition, RequestFacts, Step } from '../../../common/request-steps.ts'
import type { ApiSchema, RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { produce } from '../../../protocol/schemas/00-produce.ts'
import { fetch } from '../../../protocol/schemas/01-fetch.ts'
import { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import { joinGroup } from '../../../protocol/schemas/11-join-group.ts'
import { syncGroup } from '../../../protocol/schemas/14-sync-group.ts'
import { initProducerId } from '../../../protocol/schemas/22-init-producer-id.ts'
import { addPartitionsToTxn } from '../../../protocol/schemas/24-add-partitions-to-txn.ts'
import { addOffsetsToTxn } from '../../../protocol/schemas/25-add-offsets-to-txn.ts'
import { endTxn } from '../../../protocol/schemas/26-end-txn.ts'
import { txnOffsetCommit } from '../../../protocol/schemas/28-txn-offset-commit.ts'
import { consumerGroupHeartbeat } from '../../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { streamsGroupHeartbeat } from '../../../protocol/schemas/88-streams-group-heartbeat.ts'
import { shareGroupHeartbeat } from '../../../protocol/schemas/76-share-group-heartbeat.ts'
import { shareFetch } from '../../../protocol/schemas/78-share-fetch.ts'
import { shareAcknowledge } from '../../../protocol/schemas/79-share-acknowledge.ts'
import { splitBatches } from '../../../protocol/records/split.ts'

/** The details of an intercepted request that depend on its API. */
export type StepFacts = { readonly step: Step } & Partial<Omit<RequestFacts, 'breakpoint' | 'api' | 'clientId'>>

/** Returns the name of a topic, or '' if the id is unknown. */
export type TopicName = (id: TopicId) => string

/** Describes the requests of one API. */
export interface StepReader<Api extends ApiSchema = ApiSchema> {
  /** Describes a request. Returns undefined if no breakpoint can apply to it, as for an ordinary heartbeat. */
  request(request: RequestOf<Api>, nameOf: TopicName): StepFacts | undefined
  /** Returns the records that a response delivers. */
  delivered?(response: ResponseInput<Api>, nameOf: TopicName): readonly RequestedPartition[]
}

function reader<Api extends ApiSchema>({ key }: Api, stepReader: StepReader<Api>): [number, StepReader] {
  return [key, stepReader]
}

function place(topic: string, partition: number, offset = -1, delivered = 0): RequestedPartition {
  return { topic, partition, offset, delivered }
}

function committed({ topics }: RequestOf<typeof offsetCommit | typeof txnOffsetCommit>, nameOf: TopicName) {
  return topics.flatMap(({ name, topicId, partitions }) =>
    partitions.map((each) => place(name || nameOf(topicId), each.partitionIndex, each.committedOffset)),
  )
}

/** A ShareFetch request that carries acknowledgements counts as an acknowledgement. */
function shareStep(request: RequestOf<typeof shareFetch | typeof shareAcknowledge>, nameOf: TopicName): StepFacts {
  const { groupId, memberId, topics } = request
  const hasAcknowledgements = topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  )
  const partitions = topics.flatMap((topic) =>
    topic.partitions.map(({ partitionIndex }) => place(nameOf(topic.topicId), partitionIndex)),
  )
  return { step: hasAcknowledgements ? 'acknowledge' : 'fetch', groupId, memberId, partitions }
}

/** In the consumer, share and streams protocols, a member joins with a heartbeat of epoch 0. */
function joinStep(
  request: RequestOf<typeof consumerGroupHeartbeat | typeof shareGroupHeartbeat | typeof streamsGroupHeartbeat>,
) {
  const { groupId, memberId, memberEpoch } = request
  return memberEpoch === 0 ? ({ step: 'join', groupId, memberId } as const) : undefined
}

/** The readers, by API key. */
export const stepReaders: ReadonlyMap<number, StepReader> = new Map([
  reader(produce, {
    request: ({ transactionalId, acks, topicData }, nameOf) => ({
      step: 'produce',
      transactionalId,
      acks,
      partitions: topicData.flatMap(({ name, topicId, partitionData }) =>
        partitionData.map(({ index }) => place(name || nameOf(topicId), index)),
      ),
    }),
  }),
  reader(fetch, {
    request: ({ topics }, nameOf) => ({
      step: 'fetch',
      partitions: topics.flatMap(({ topic, topicId, partitions }) =>
        partitions.map(({ partition, fetchOffset }) => place(topic || nameOf(topicId), partition, fetchOffset)),
      ),
    }),
    delivered: ({ responses }, nameOf) =>
      responses.flatMap(({ topic, topicId = '', partitions }) =>
        partitions.flatMap(({ partitionIndex, records }) => {
          const batches = [records ?? []].flat().flatMap((range) => splitBatches(range).batches)
          const [first, last] = [batches[0], batches.at(-1)]
          if (first === undefined || last === undefined) return []
          const offset = baseOffset(first)
          return [place(topic || nameOf(topicId), partitionIndex, offset, nextOffset(last) - offset)]
        }),
      ),
  }),
  reader<typeof shareFetch>(shareFetch, {
    request: shareStep,
    delivered: ({ responses }, nameOf) =>
      responses.flatMap(({ topicId, partitions }) =>
        partitions.flatMap(({ partitionIndex, acquiredRecords }) =>
          acquiredRecords.map(({ firstOffset, lastOffset }) =>
            place(nameOf(topicId), partitionIndex, firstOffset, lastOffset + 1 - firstOffset),
          ),
        ),
      ),
  }),
  reader(shareAcknowledge, {
    request: (request, nameOf) => (request.topics.length === 0 ? undefined : shareStep(request, nameOf)),
  }),
  reader(offsetCommit, {
    request: (request, nameOf) => {
      const { groupId, memberId } = request
      return { step: 'offset-commit', groupId, memberId, partitions: committed(request, nameOf) }
    },
  }),
  reader(txnOffsetCommit, {
    request: (request, nameOf) => {
      const { groupId, memberId, transactionalId } = request
      return { step: 'txn-offset-commit', groupId, memberId, transactionalId, partitions: committed(request, nameOf) }
    },
  }),
  reader(initProducerId, {
    request: ({ transactionalId }) => (transactionalId === null ? undefined : { step: 'init-txn', transactionalId }),
  }),
  reader(addPartitionsToTxn, {
    request: ({ v3AndBelowTransactionalId: transactionalId, v3AndBelowTopics: topics }) => ({
      step: 'add-partitions',
      transactionalId,
      partitions: topics.flatMap(({ name, partitions }) => partitions.map((partition) => place(name, partition))),
    }),
  }),
  reader(addOffsetsToTxn, {
    request: ({ transactionalId, groupId }) => ({ step: 'add-offsets', transactionalId, groupId }),
  }),
  reader(endTxn, { request: ({ transactionalId }) => ({ step: 'end-txn', transactionalId }) }),
  reader(joinGroup, { request: ({ groupId, memberId }) => ({ step: 'join', groupId, memberId }) }),
  reader(syncGroup, { request: ({ groupId, memberId }) => ({ step: 'sync', groupId, memberId }) }),
  reader(consumerGroupHeartbeat, { request: joinStep }),
  reader(streamsGroupHeartbeat, { request: joinStep }),
  reader(shareGroupHeartbeat, { request: joinStep }),
])

/** Describes a request after it was handled. Returns undefined if it had no effect: it failed, or fetched nothing. */
export function factsAfter(
  stepReader: StepReader,
  before: StepFacts,
  response: unknown,
  nameOf: TopicName,
): StepFacts | undefined {
  if (typeof response === 'string') return response === 'none' ? before : undefined
  const delivered = stepReader.delivered?.(response as ResponseInput<ApiSchema>, nameOf) ?? []
  if (before.step === 'fetch') return delivered.length === 0 ? undefined : { ...before, partitions: delivered }
  if (hasError(response)) return undefined
  // A new member gets its id from the response.
  const { memberId = before.memberId ?? null } = response as { readonly memberId?: string | null }
  return { ...before, memberId, partitions: [...(before.partitions ?? []), ...delivered] }
}

function hasError(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return false
  if (Array.isArray(value)) return value.some(hasError)
  return Object.entries(value).some(([key, child]) => (/errorCode$/i.test(key) ? child !== 0 : hasError(child)))
}
