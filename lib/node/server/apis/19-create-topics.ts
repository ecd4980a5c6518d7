/**
 * CreateTopics (19), versions 2–7. A topic that is listed twice gets a single INVALID_REQUEST.
 *
 * v5: the response includes the partition count, replication factor and configs (KIP-525).
 * v7: the response includes the topic id.
 */
import { effectiveTopicConfigs } from '../../../config/effective.ts'
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { type TopicId, zeroUuid } from '../../../common/ids.ts'
import { repeatedIn } from '../../../common/lists.ts'
import type { CreatedTopic, TopicToCreate } from '../../controller/requests.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { createTopics } from '../../../protocol/schemas/19-create-topics.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'
import { configSourceCode, layersOf, topicDefaults } from './shared/configs.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'
import { messageOf } from './shared/error-messages.ts'
import { forEachStep } from '../../../common/steps.ts'

type Response = ResponseInput<typeof createTopics>
type TopicResponse = Response['topics'][number]
type RequestedTopic = RequestOf<typeof createTopics>['topics'][number]

export function createTopicsApi(services: Services): ApiHandler {
  return defineApi({
    schema: createTopics,
    handle: (request, context) => createTopicsFor(services, request, context),
    errorResponse: (request, error, message) => ({
      topics: request.topics.map(({ name }) => failure(name, error, message)),
    }),
  })
}

/** Creates topics with a client's permissions and quota. Throws ApiError if the controller does not respond. */
export async function createTopicsFor(
  services: Services,
  request: RequestOf<typeof createTopics>,
  context: RequestContext,
): Promise<Response> {
  const { validateOnly, timeoutMs } = request
  const responses: TopicResponse[] = []
  const allowed: RequestedTopic[] = []
  const repeated = repeatedIn(request.topics.map(({ name }) => name))
  for (const name of repeated) responses.push(failure(name, 'INVALID_REQUEST', 'Duplicate topic name.'))
  for (const topic of request.topics) {
    if (repeated.has(topic.name)) continue
    const rejection = checkCreation(topic.name, context)
    if (rejection === undefined) allowed.push(topic)
    else responses.push(rejection)
  }
  const isAccepted = validateOnly ? undefined : await withinQuota(allowed, services, context)
  const topicsToCreate: TopicToCreate[] = []
  for (const [index, topic] of allowed.entries()) {
    if (isAccepted?.[index] === false)
      responses.push(failure(topic.name, 'THROTTLING_QUOTA_EXCEEDED', messageOf('THROTTLING_QUOTA_EXCEEDED')))
    else topicsToCreate.push(toCreate(withDefaults(topic, services), services.random.uuid()))
  }
  if (topicsToCreate.length > 0) {
    const { topics } = await services.quorum.request(
      { kind: 'createTopics', topics: topicsToCreate, validateOnly },
      controllerTimeoutOf(timeoutMs),
      context,
    )
    const byName = new Map(topicsToCreate.map((topic) => [topic.name, topic]))
    const describe = (created: CreatedTopic): unknown =>
      responses.push(topicResponse(services, created, byName.get(created.name), context))
    await services.turns.complete(createTopics.name, forEachStep(topics, describe))
  }
  return { topics: responses }
}

function checkCreation(name: string, context: RequestContext): TopicResponse | undefined {
  if (name === '__cluster_metadata')
    return failure(name, 'INVALID_REQUEST', `Creation of internal topic ${name} is prohibited.`)
  if (authorize(context, 'create', clusterResource) || authorize(context, 'create', { type: 'topic', name }))
    return undefined
  return failure(name, 'TOPIC_AUTHORIZATION_FAILED', 'Authorization failed.')
}

/**
 * Returns, for each topic, whether the mutation quota allows its creation (KIP-599). Undefined means there is no quota.
 */
function withinQuota(
  topics: readonly RequestedTopic[],
  { config }: Services,
  { usage, apiVersion }: RequestContext,
): Promise<readonly boolean[]> | undefined {
  const partitions = topics.map(({ numPartitions, assignments }) => {
    const count = assignments.length > 0 ? assignments.length : numPartitions
    return count > 0 ? count : config['num.partitions']
  })
  return usage?.change(partitions, apiVersion >= 6)
}

/**
 * Fills in the default partition count and replication factor on a node that is only a broker. Otherwise, the
 * controller's defaults would apply instead of the ones in this broker's config file.
 */
function withDefaults(topic: RequestedTopic, { config }: Services): RequestedTopic {
  if (topic.assignments.length > 0 || config['process.roles'].includes('controller')) return topic
  const { partitions, replicationFactor } = topicDefaults(config)
  return {
    ...topic,
    numPartitions: topic.numPartitions === -1 ? partitions : topic.numPartitions,
    replicationFactor: topic.replicationFactor === -1 ? replicationFactor : topic.replicationFactor,
  }
}

function toCreate(
  { name, numPartitions, replicationFactor, assignments, configs }: RequestedTopic,
  topicId: TopicId,
): TopicToCreate {
  return {
    name,
    topicId,
    partitions: numPartitions,
    replicationFactor,
    assignments: assignments.map(({ partitionIndex, brokerIds }) => ({
      partition: partitionIndex,
      replicas: brokerIds,
    })),
    configs,
  }
}

function topicResponse(
  services: Services,
  created: CreatedTopic,
  requested: TopicToCreate | undefined,
  context: RequestContext,
): TopicResponse {
  const { name } = created
  if (created.failed !== undefined) return failure(name, created.failed.error, created.failed.message)
  if (!authorize(context, 'describeConfigs', { type: 'topic', name })) {
    const topicConfigErrorCode = errorCode('TOPIC_AUTHORIZATION_FAILED')
    return { name, topicId: created.topicId, errorCode: 0, errorMessage: null, topicConfigErrorCode, configs: [] }
  }
  const overrides = new Map(
    (requested?.configs ?? []).flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])),
  )
  return {
    name,
    topicId: created.topicId,
    errorCode: 0,
    errorMessage: null,
    numPartitions: created.partitions,
    replicationFactor: created.replicationFactor,
    configs: effectiveTopicConfigs(overrides, layersOf(services)).map(
      ({ name: config, value, source, isSensitive }) => ({
        name: config,
        value: isSensitive ? null : value,
        readOnly: false,
        configSource: configSourceCode(source),
        isSensitive,
      }),
    ),
  }
}

function failure(name: string, error: ErrorName, message: string): TopicResponse {
  return {
    name,
    topicId: zeroUuid,
    errorCode: errorCode(error),
    errorMessage: message,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  }
}
