/**
 * ShareAcknowledge (79), versions 1–2 (KIP-932).
 *
 * The acknowledgements of a partition are applied together or not at all, and are replicated before the response.
 *
 * v2: the renewal of locks (KIP-1222).
 */
import { shareAcknowledge } from '../../../protocol/schemas/79-share-acknowledge.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { errorFields } from './shared/share-groups.ts'
import { byTopic, noLeader, sessionFailure, sessionRequestOf } from './shared/share-sessions.ts'
import { LeaderHints } from './shared/leader-hints.ts'

export function shareAcknowledgeApi(services: Services): ApiHandler {
  const { broker } = services
  return defineApi({
    schema: shareAcknowledge,
    async handle(request, context) {
      const { lockDurationMs, acknowledged } = await broker.share.acknowledge(
        sessionRequestOf(services, request, context),
      )
      const hints = new LeaderHints(services)
      const partitions = acknowledged.map(({ topicPartition, refusal }) => {
        const error = refusal?.error ?? 'NONE'
        const leader = hints.leaderOf(topicPartition, error) ?? noLeader
        return [
          topicPartition,
          { partitionIndex: topicPartition.partition, ...errorFields(error, refusal?.message), currentLeader: leader },
        ] as const
      })
      return {
        errorCode: 0,
        acquisitionLockTimeoutMs: lockDurationMs,
        responses: byTopic(partitions),
        nodeEndpoints: hints.endpoints(context.listener),
      }
    },
    errorResponse: (_request, error, message) => sessionFailure(error, message),
  })
}
