/**
 * DescribePartitionHistory (10002), version 0, a Samsa extension. Returns the events in the metadata log that led to
 * the current state of a topic's partitions. Any node can serve it. Requests scan the events one at a time, and a scan
 * stops when its client disconnects.
 */
import { unreachable } from '../../../common/assert.ts'
import { ApiError, errorCode } from '../../../common/errors.ts'
import { zeroUuid } from '../../../common/ids.ts'
import type { LogPosition } from '../../../common/metadata-events.ts'
import { topicConfig } from '../../../config/effective.ts'
import { configKey, type MetadataImage, type TopicImage } from '../../metadata/image.ts'
import { type HistoryResult, type PartitionEvent, PartitionHistory } from '../../events/partition-history.ts'
import { describePartitionHistory } from '../../../protocol/schemas/10002-describe-partition-history.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { layersOf } from './shared/configs.ts'
import { messageOf } from './shared/error-messages.ts'
import { mapSteps, type Steps } from '../../../common/steps.ts'

type Request = RequestOf<typeof describePartitionHistory>
type Response = ResponseInput<typeof describePartitionHistory>

/** Maximum number of events in one response. */
const maxEvents = 2000
/** Maximum number of pending requests, including the one that is reading the events. */
const maxPending = 16
const { name: api } = describePartitionHistory

export function describePartitionHistoryApi(services: Services): ApiHandler {
  let reading: Promise<unknown> = Promise.resolve()
  let pending = 0
  return defineApi({
    schema: describePartitionHistory,
    async handle(request, context) {
      const { topic } = request
      if (!authorize(context, 'describe', { type: 'topic', name: topic }))
        throw new ApiError('TOPIC_AUTHORIZATION_FAILED', messageOf('TOPIC_AUTHORIZATION_FAILED'))
      if (pending >= maxPending)
        throw new ApiError(
          'THROTTLING_QUOTA_EXCEEDED',
          `too many partition history requests: ${maxPending} are pending`,
        )
      pending++
      const response = reading.then(() => describeHistory(services, request, context.signal))
      reading = response.catch(() => undefined)
      return response.finally(() => pending--)
    },
    errorResponse: (_request, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      events: [],
      partitions: [],
      brokers: [],
    }),
  })
}

async function describeHistory(services: Services, request: Request, signal: AbortSignal): Promise<Response> {
  const { quorum, turns } = services
  const { image } = quorum
  const { topic, partition } = request
  const history = await read(services, image, request, signal)
  const topicImage = image.topicsByName.get(topic)
  if (topicImage === undefined && history.events.length === 0)
    throw new ApiError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `Topic "${topic}" does not exist, and the metadata log has no events for it.`,
    )
  if (topicImage !== undefined && partition >= topicImage.partitions.length) {
    throw new ApiError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `Topic "${topic}" has no partition ${partition}, only 0 to ${topicImage.partitions.length - 1}.`,
    )
  }
  return {
    errorCode: 0,
    events: await turns.complete(api, mapSteps(history.events, eventFields)),
    isCutOff: history.isCutOff,
    logStart: history.logStart ?? null,
    ...(topicImage === undefined
      ? { partitions: [], brokers: [] }
      : await turns.complete(api, currentState(services, image, topicImage, request, history))),
  }
}

async function read(
  { metadataEvents, turns }: Services,
  image: MetadataImage,
  request: Request,
  signal: AbortSignal,
): Promise<HistoryResult> {
  const { topic, partition, sinceMs, beforeOffset, maxEvents: requestedEvents } = request
  const history = new PartitionHistory({
    topic,
    partition: partition < 0 ? undefined : partition,
    since: sinceMs,
    before: beforeOffset < 0 ? undefined : beforeOffset,
    maxEvents: Math.max(1, Math.min(requestedEvents, maxEvents)),
  })
  for await (const { events } of metadataEvents.read(0)) {
    if (signal.aborted) break
    await turns.complete(api, history.add(events.filter(({ offset }) => offset < image.endOffset)))
  }
  return history.finish(image.topicsByName.has(topic))
}

type CurrentState = Pick<Response, 'partitions' | 'brokers' | 'minInsyncReplicas'>

/** The current state of partitions and their brokers. */
function* currentState(
  services: Services,
  image: MetadataImage,
  topic: TopicImage,
  { partition: requestedPartition }: Request,
  history: HistoryResult,
): Steps<CurrentState> {
  const partitions = topic.partitions.filter(
    ({ partition }) => requestedPartition < 0 || partition === requestedPartition,
  )
  const nodes = [...new Set(partitions.flatMap(({ replicas }) => replicas))].sort((a, b) => a - b)
  return {
    partitions: yield* mapSteps(partitions, (partitionImage) => ({
      partition: partitionImage.partition,
      state: partitionImage,
      leaderEpoch: partitionImage.leaderEpoch,
      partitionEpoch: partitionImage.partitionEpoch,
      leaderSince: history.leaderSince.get(partitionImage.partition) ?? unknownPosition,
      isrSince: history.isrSince.get(partitionImage.partition) ?? unknownPosition,
    })),
    minInsyncReplicas: topicConfig(image.configs.get(configKey('topic', topic.name)), layersOf(services))[
      'min.insync.replicas'
    ],
    brokers: nodes.map((brokerId) => {
      const broker = image.brokers.get(brokerId)
      const state = broker === undefined ? 'unregistered' : broker.fenced ? 'fenced' : 'alive'
      const lastChange = history.brokers.get(brokerId)
      const since = lastChange?.state === state ? lastChange : undefined
      return {
        brokerId,
        state,
        reason: since?.reason ?? null,
        since: since ?? unknownPosition,
        isDiskFull: broker?.isDiskFull ?? false,
        isShuttingDown: broker?.isShuttingDown ?? false,
      }
    }),
  }
}

const unknownPosition: LogPosition = { offset: -1, timestamp: -1 }

function eventFields(event: PartitionEvent): Response['events'][number] {
  switch (event.kind) {
    case 'created':
    case 'changed':
      return { ...event, because: event.because ?? -1 }
    case 'deleted':
      return event
    case 'configured':
      return { ...event, topicId: zeroUuid, configScope: event.scope, configName: event.name, configValue: event.value }
    default:
      return unreachable(event)
  }
}
