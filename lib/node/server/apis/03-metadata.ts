/**
 * Metadata (3), versions 0–13.
 *
 * A null topic list (an empty list in v0) requests all topics and never creates one.
 *
 * Missing topics are created if the request and `auto.create.topics.enable` allow it. As in Kafka, the response is
 * still UNKNOWN_TOPIC_OR_PARTITION, and clients retry; the test suites of librdkafka and others rely on that. Versions
 * up to 6 wait for the new topic instead, because kafkajs, which supports no newer version, fails on the error.
 *
 * After a broker is lost, the response waits for new leaders, because clients that receive the dead leader would not
 * refresh their metadata for a long time. Failed brokers stay in the broker list for a short time, without leading any
 * partition (see `SuspectBrokers`).
 *
 * A broker that is cut off names no leader for its own partitions, and does not claim that a topic is missing.
 *
 * While `samsa up --topics` sets up a new cluster, no topic is created, and only Samsa's commands learn that one is
 * missing. Applications get LEADER_NOT_AVAILABLE, which they retry.
 *
 * v12: topics can be requested by id. v10 and v11 have the field, but get INVALID_REQUEST, as in Kafka.
 */
import { cliClientId } from '../../../common/client-faults.ts'
import { topicNameProblem } from '../../../common/topic-names.ts'
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { type NodeId, zeroUuid } from '../../../common/ids.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import type { MetadataImage, TopicImage } from '../../metadata/image.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { metadata } from '../../../protocol/schemas/03-metadata.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import {
  authorize,
  authorizedOperations,
  clusterResource,
  contextForSideEffect,
  operationsOmitted,
} from '../security/authorization.ts'
import { AutoCreation } from './shared/auto-creation.ts'
import { DescribedPartitions } from './shared/described-partitions.ts'
import { controllerOf, liveBrokers } from './shared/topics.ts'

type Request = RequestOf<typeof metadata>
type Response = ResponseInput<typeof metadata>
type TopicResponse = Response['topics'][number]

const lastVersionOfKafkajs = 6

export function metadataApi(services: Services): ApiHandler {
  const { quorum, turns } = services
  const cache = new DescribedPartitions()
  const creations = new AutoCreation(services)
  return defineApi({
    schema: metadata,
    async handle(request, context) {
      const { topics } = request
      const byIdTooEarly =
        context.apiVersion < 12 && (topics ?? []).some(({ topicId, name }) => topicId !== zeroUuid || name === null)
      if (byIdTooEarly) return errorResponse(services, request, 'INVALID_REQUEST', context)
      if ((topics ?? []).some(({ topicId, name }) => topicId === zeroUuid && name === null))
        return errorResponse(services, request, 'UNKNOWN_SERVER_ERROR', context)
      const isForAll = topics === null || (context.apiVersion === 0 && topics.length === 0)
      const settled = isForAll || topics.length > 0 ? services.lostBrokersSettled?.() : undefined
      if (settled !== undefined) await settled.then(() => turns.next(metadata.name))
      if (isForAll) {
        const describe = topicDescriber(cache, quorum.image, request, context)
        const all: TopicResponse[] = []
        for (const topic of quorum.image.topicsByName.values())
          if (authorize(context, 'describe', { type: 'topic', name: topic.name })) all.push(describe(topic))
        return buildResponse(services, request, all, context)
      }
      const isEarly = services.awaitsDeclaredTopics?.() === true
      const mayCreate = request.allowAutoTopicCreation && !isEarly
      const { missing, denied, creator } = findMissingTopics(services, mayCreate ? topics : [], context)
      const absence =
        isEarly && context.clientId !== cliClientId ? 'LEADER_NOT_AVAILABLE' : 'UNKNOWN_TOPIC_OR_PARTITION'
      // Newer versions do not wait for the topic to be created. If creation fails, the client's retry triggers it
      // again.
      const creation = missing.length === 0 ? undefined : creations.create(missing, creator)
      const waits = creation !== undefined && context.apiVersion <= lastVersionOfKafkajs
      const creationErrors = waits ? await creation : undefined
      if (waits) await turns.next(metadata.name)
      const { image } = quorum
      const describe = topicDescriber(cache, image, request, context)
      const seen = new Set<string>()
      const described: TopicResponse[] = []
      for (const { topicId, name } of topics) {
        const key = topicId === zeroUuid ? (name ?? '') : `/${topicId}`
        if (seen.has(key)) continue
        seen.add(key)
        const topic = topicId === zeroUuid ? image.topicsByName.get(name ?? '') : image.topicsById.get(topicId)
        if (topic === undefined && topicId !== zeroUuid) {
          described.push(topicFailure(null, topicId, 'UNKNOWN_TOPIC_ID'))
        } else if (!authorize(context, 'describe', { type: 'topic', name: topic?.name ?? name ?? '' })) {
          // The response must not reveal the id that belongs to a name, or the name that belongs to an id.
          described.push(topicFailure(topicId === zeroUuid ? name : null, topicId, 'TOPIC_AUTHORIZATION_FAILED'))
        } else if (topic !== undefined) {
          described.push(describe(topic))
        } else {
          const problem = topicNameProblem(name ?? '') === undefined ? undefined : 'INVALID_TOPIC_EXCEPTION'
          described.push(
            topicFailure(
              name ?? '',
              zeroUuid,
              problem ?? denied.get(name ?? '') ?? creationErrors?.get(name ?? '') ?? absence,
            ),
          )
        }
      }
      return buildResponse(services, request, described, context)
    },
    errorResponse: (request, error, _message, context) => errorResponse(services, request, error, context),
  })
}

/** Returns the missing topics to create, and the ones that the principal is not allowed to create. */
function findMissingTopics(
  { config, quorum, isCutOff }: Services,
  topics: NonNullable<Request['topics']>,
  context: RequestContext,
) {
  const missing = new Set<string>()
  const denied = new Map<string, ErrorName>()
  if (!config['auto.create.topics.enable'] || isCutOff?.() === true) return { missing: [], denied }
  let creator: RequestContext | undefined
  for (const { topicId, name } of topics) {
    if (
      topicId !== zeroUuid ||
      name === null ||
      quorum.image.topicsByName.has(name) ||
      topicNameProblem(name) !== undefined ||
      !authorize(context, 'describe', { type: 'topic', name })
    )
      continue
    creator ??= contextForSideEffect(context)
    const mayCreate =
      authorize(creator, 'create', clusterResource) || authorize(creator, 'create', { type: 'topic', name })
    if (mayCreate) missing.add(name)
    else denied.set(name, 'TOPIC_AUTHORIZATION_FAILED')
  }
  return { missing: [...missing], denied, creator }
}

/** Returns a function that describes the topics of `image` in the response to one request. */
function topicDescriber(
  cache: DescribedPartitions,
  image: MetadataImage,
  request: Request,
  context: RequestContext,
): (topic: TopicImage) => TopicResponse {
  const partitionsOf = cache.describer(image, context)
  return (topic) => ({
    errorCode: 0,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternalTopic(topic.name),
    partitions: partitionsOf(topic),
    topicAuthorizedOperations: request.includeTopicAuthorizedOperations
      ? authorizedOperations(context, { type: 'topic', name: topic.name })
      : operationsOmitted,
  })
}

function topicFailure(name: string | null, topicId: string, error: ErrorName): TopicResponse {
  return {
    errorCode: errorCode(error),
    name,
    topicId,
    isInternal: isInternalTopic(name ?? ''),
    partitions: [],
    topicAuthorizedOperations: operationsOmitted,
  }
}

/** Removes the statements that would keep a client at a broker that is cut off, or make it give up. */
function withoutClaims(topic: TopicResponse, nodeId: NodeId, { apiVersion }: RequestContext): TopicResponse {
  const unavailable = errorCode('LEADER_NOT_AVAILABLE')
  if (topic.errorCode === errorCode('UNKNOWN_TOPIC_OR_PARTITION') || topic.errorCode === errorCode('UNKNOWN_TOPIC_ID'))
    return { ...topic, errorCode: unavailable }
  // After an error in a partition, kafkajs also discards the list of brokers.
  const leaderless = { leaderId: -1, errorCode: apiVersion <= lastVersionOfKafkajs ? 0 : unavailable }
  const partitions = topic.partitions.map((partition) =>
    partition.leaderId === nodeId ? { ...partition, ...leaderless } : partition,
  )
  return { ...topic, partitions }
}

function buildResponse(
  services: Services,
  request: Request,
  topics: readonly TopicResponse[],
  context: RequestContext,
): Response {
  const {
    quorum: { image },
    clusterId,
  } = services
  const stillListed = services.stillListedBrokers?.(request.topics?.length ?? 0)
  return {
    brokers: liveBrokers(image, context.listener, stillListed).map(({ brokerId, endpoint, rack }) => ({
      nodeId: brokerId,
      host: endpoint.host,
      port: endpoint.port,
      rack: rack ?? null,
    })),
    clusterId,
    controllerId: controllerOf(services),
    topics:
      services.isCutOff?.() === true ? topics.map((topic) => withoutClaims(topic, services.nodeId, context)) : topics,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? authorizedOperations(context, clusterResource)
      : operationsOmitted,
    errorCode: 0,
  }
}

/** Returns `error` for every topic of the request. Before version 12, a null name becomes the empty string. */
function errorResponse(services: Services, request: Request, error: ErrorName, context: RequestContext): Response {
  const topics = (request.topics ?? []).map(({ topicId, name }) =>
    topicFailure(context.apiVersion < 12 ? (name ?? '') : name, topicId, error),
  )
  return {
    ...buildResponse(services, request, topics, context),
    brokers: [],
    clusterId: null,
    controllerId: -1,
    errorCode: errorCode(error),
  }
}
