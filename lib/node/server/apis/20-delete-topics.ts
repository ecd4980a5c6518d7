/**
 * DeleteTopics (20), versions 1–6.
 *
 * A topic that is listed twice is not deleted. As in Kafka, the delete permission on the cluster, which only ALL
 * grants, applies to every topic. A topic with deletion protection gets POLICY_VIOLATION.
 *
 * v3: the error is TOPIC_DELETION_DISABLED instead of INVALID_REQUEST if `delete.topic.enable` is false.
 * v6: topics can be identified by id.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { type TopicId, zeroUuid } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { deleteTopics } from '../../../protocol/schemas/20-delete-topics.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'
import { messageOf } from './shared/error-messages.ts'
import { behindError } from '../network/stale-requests.ts'

type Request = RequestOf<typeof deleteTopics>
type TopicResponse = ResponseInput<typeof deleteTopics>['responses'][number]

export function deleteTopicsApi(services: Services): ApiHandler {
  const { quorum, config } = services
  return defineApi({
    schema: deleteTopics,
    async handle(request, context) {
      if (!config['delete.topic.enable']) {
        const error = context.apiVersion < 3 ? 'INVALID_REQUEST' : 'TOPIC_DELETION_DISABLED'
        return { responses: referencesOf(request).map(({ name, topicId }) => failure(name, topicId, error)) }
      }
      const timeoutMs = controllerTimeoutOf(request.timeoutMs)
      // A broker that is behind may still delete by id, because the controller rejects an id that is outdated.
      const isConfirmed = await services.confirmMetadata(timeoutMs, context)
      if (!isConfirmed && !knowsAll(quorum.image, request)) throw behindError()
      const { selected, rejected } = selectTopics(services, request, context)
      const partitions = [...selected.keys()].map((id) => quorum.image.topicsById.get(id)?.partitions.length ?? 0)
      const isAccepted = await context.usage?.change(partitions, context.apiVersion >= 5)
      for (const [index, [topicId, { name }]] of [...selected].entries()) {
        if (isAccepted?.[index] !== false) continue
        selected.delete(topicId)
        rejected.push(failure(name, topicId, 'THROTTLING_QUOTA_EXCEEDED'))
      }
      // A client that repeats a deletion takes a missing topic for success, so that response waits for the barrier too.
      const mayRepeat = (context.call?.attempt ?? 0) > 0 || rejected.some(isMissing)
      if (selected.size === 0 && !mayRepeat) return { responses: rejected }
      const { topics } = await quorum.request(
        { kind: 'deleteTopics', topicIds: [...selected.keys()] },
        timeoutMs,
        context,
      )
      const done = topics.map(({ topicId, failed }): TopicResponse => {
        const reference = selected.get(topicId)
        if (failed?.error === 'UNKNOWN_TOPIC_ID' && reference?.isNamed === true)
          return isConfirmed
            ? failure(reference.name, zeroUuid, 'UNKNOWN_TOPIC_OR_PARTITION')
            : failure(reference.name, zeroUuid, 'NOT_CONTROLLER', behindError().message)
        if (failed !== undefined) return failure(reference?.name ?? null, topicId, failed.error, failed.message)
        return { name: reference?.name ?? null, topicId, errorCode: 0, errorMessage: null }
      })
      return { responses: [...rejected, ...done] }
    },
    errorResponse(request, error, message) {
      return { responses: referencesOf(request).map(({ name, topicId }) => failure(name, topicId, error, message)) }
    },
  })
}

function isMissing({ errorCode: code }: TopicResponse): boolean {
  return code === errorCode('UNKNOWN_TOPIC_OR_PARTITION') || code === errorCode('UNKNOWN_TOPIC_ID')
}

interface Reference {
  readonly name: string | null
  readonly topicId: TopicId
}

function referencesOf(request: Request): readonly Reference[] {
  return [...request.topicNames.map((name) => ({ name, topicId: zeroUuid })), ...request.topics]
}

function knowsAll({ topicsById, topicsByName }: MetadataImage, request: Request): boolean {
  return referencesOf(request).every(({ name, topicId }) =>
    name === null ? topicId === zeroUuid || topicsById.has(topicId) : topicsByName.has(name),
  )
}

/** Returns the topics to delete, keyed by id, and the error responses for the other topics. */
function selectTopics({ quorum }: Services, request: Request, context: RequestContext) {
  const rejected: TopicResponse[] = []
  const selected = new Map<TopicId, { readonly name: string; readonly isNamed: boolean }>()
  const names = new Map<string, number>()
  const ids = new Map<TopicId, number>()
  for (const { name, topicId } of referencesOf(request)) {
    const isNamed = name !== null
    const hasId = topicId !== zeroUuid
    if (isNamed && hasId)
      rejected.push(failure(name, topicId, 'INVALID_REQUEST', 'You may not specify both topic name and topic id.'))
    else if (isNamed) names.set(name, (names.get(name) ?? 0) + 1)
    else if (hasId) ids.set(topicId, (ids.get(topicId) ?? 0) + 1)
    else rejected.push(failure(null, zeroUuid, 'INVALID_REQUEST', 'Neither topic name nor id were specified.'))
  }
  const mayDeleteAll = authorize(context, 'delete', clusterResource)
  const isAllowed = (operation: 'describe' | 'delete', name: string) =>
    mayDeleteAll || authorize(context, operation, { type: 'topic', name })
  for (const [topicId, times] of ids) {
    const topic = quorum.image.topicsById.get(topicId)
    if (times > 1) rejected.push(failure(null, topicId, 'INVALID_REQUEST', 'Duplicate topic id.'))
    else if (topic === undefined) rejected.push(failure(null, topicId, 'UNKNOWN_TOPIC_ID'))
    else if (!isAllowed('delete', topic.name))
      rejected.push(
        failure(isAllowed('describe', topic.name) ? topic.name : null, topicId, 'TOPIC_AUTHORIZATION_FAILED'),
      )
    else selected.set(topicId, { name: topic.name, isNamed: false })
  }
  for (const [name, times] of names) {
    const topic = quorum.image.topicsByName.get(name)
    if (times > 1) rejected.push(failure(name, zeroUuid, 'INVALID_REQUEST', 'Duplicate topic name.'))
    else if (!isAllowed('describe', name)) rejected.push(failure(name, zeroUuid, 'TOPIC_AUTHORIZATION_FAILED'))
    else if (topic === undefined) rejected.push(failure(name, zeroUuid, 'UNKNOWN_TOPIC_OR_PARTITION'))
    else if (!isAllowed('delete', name)) rejected.push(failure(name, zeroUuid, 'TOPIC_AUTHORIZATION_FAILED'))
    else if (selected.delete(topic.topicId) || ids.has(topic.topicId)) {
      rejected.push(
        failure(
          name,
          topic.topicId,
          'INVALID_REQUEST',
          'The provided topic name maps to an ID that was already supplied.',
        ),
      )
    } else selected.set(topic.topicId, { name, isNamed: true })
  }
  return { selected, rejected }
}

function failure(
  name: string | null,
  topicId: TopicId,
  error: ErrorName,
  message: string = messageOf(error),
): TopicResponse {
  return { name, topicId, errorCode: errorCode(error), errorMessage: message }
}
