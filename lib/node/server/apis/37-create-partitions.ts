/**
 * CreatePartitions (37), versions 0–3. Adds partitions to topics. A topic that is listed twice gets a single
 * INVALID_REQUEST.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { repeatedIn } from '../../../common/lists.ts'
import { createPartitions } from '../../../protocol/schemas/37-create-partitions.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'
import { messageOf } from './shared/error-messages.ts'

export function createPartitionsApi({ quorum }: Services): ApiHandler {
  const added = ({ name, count }: { readonly name: string; readonly count: number }): number =>
    Math.max(0, count - (quorum.image.topicsByName.get(name)?.partitions.length ?? count))
  return defineApi({
    schema: createPartitions,
    async handle(request, context) {
      const { validateOnly, timeoutMs } = request
      const repeated = repeatedIn(request.topics.map(({ name }) => name))
      const results = Array.from(repeated, (name) => failure(name, 'INVALID_REQUEST', 'Duplicate topic name.'))
      const allowed = []
      for (const topic of request.topics) {
        const { name } = topic
        if (repeated.has(name)) continue
        if (authorize(context, 'alter', { type: 'topic', name })) allowed.push(topic)
        else results.push(failure(name, 'TOPIC_AUTHORIZATION_FAILED', messageOf('TOPIC_AUTHORIZATION_FAILED')))
      }
      const isAccepted = validateOnly
        ? undefined
        : await context.usage?.change(allowed.map(added), context.apiVersion >= 3)
      const changes = []
      for (const [index, { name, count, assignments }] of allowed.entries()) {
        if (isAccepted?.[index] === false)
          results.push(failure(name, 'THROTTLING_QUOTA_EXCEEDED', messageOf('THROTTLING_QUOTA_EXCEEDED')))
        else changes.push({ name, count, assignments: assignments?.map(({ brokerIds }) => brokerIds) ?? null })
      }
      if (changes.length > 0) {
        const { topics } = await quorum.request(
          { kind: 'createPartitions', topics: changes, validateOnly },
          controllerTimeoutOf(timeoutMs),
          context,
        )
        for (const { name, failed } of topics) {
          results.push(
            failed === undefined
              ? { name, errorCode: 0, errorMessage: null }
              : failure(name, failed.error, failed.message),
          )
        }
      }
      return { results }
    },
    errorResponse: (request, error, message) => ({
      results: request.topics.map(({ name }) => failure(name, error, message)),
    }),
  })
}

function failure(name: string, error: ErrorName, message: string) {
  // Kafka has no message for unknown topics.
  return { name, errorCode: errorCode(error), errorMessage: error === 'UNKNOWN_TOPIC_OR_PARTITION' ? null : message }
}
