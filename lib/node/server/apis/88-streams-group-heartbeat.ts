/**
 * StreamsGroupHeartbeat (88), versions 0–1 (KIP-1071).
 *
 * A member needs Read on the group and Describe on the topics of the topology. Missing internal topics are created with
 * its permissions, and a later heartbeat reports a failure to do so in its status.
 *
 * v1: the recovery lag has 64 bits, and the status can report missing client tags.
 */
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import { streamsStatus } from '../../../common/streams-groups.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { streamsGroupHeartbeat } from '../../../protocol/schemas/88-streams-group-heartbeat.ts'
import { hasStreamsGroups } from '../../controller/features.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, callerOf, heartbeatFailure } from './shared/groups.ts'
import { StreamsTopicCreation } from './shared/streams-topic-creation.ts'

/** Kafka's values. The recovery lag concerns only warm-up tasks, which neither broker assigns. */
const reporting = { acceptableRecoveryLag: 10_000, taskOffsetIntervalMs: 60_000 }

export function streamsGroupHeartbeatApi(services: Services): ApiHandler {
  const creation = new StreamsTopicCreation(services)
  return defineApi({
    schema: streamsGroupHeartbeat,
    async handle(request, context) {
      const { groupId, memberId } = request
      requireStreamsGroups(services)
      authorizeGroup(context, 'read', groupId)
      if (groupId === '') throw new ApiError('INVALID_REQUEST', "GroupId can't be empty.")
      const heartbeat = { kind: 'streamsHeartbeat', ...request } as const
      const caller = callerOf(context, services.random)
      const response = await services.broker.groups.handle('streamsHeartbeat', heartbeat, caller, context.signal)
      if (response.error !== 'NONE') return failure(response.error, response.errorMessage)
      const problem = creation.request(groupId, response.missingTopics, context)
      const status = response.status
        .filter(({ statusCode }) => statusCode !== streamsStatus.missingClientTags || context.apiVersion >= 1)
        .map((entry) =>
          entry.statusCode === streamsStatus.missingInternalTopics && problem !== undefined
            ? { ...entry, statusDetail: `${entry.statusDetail}; ${problem}` }
            : entry,
        )
      return { ...response, ...(request.memberEpoch < 0 ? {} : reporting), errorCode: 0, memberId, status }
    },
    errorResponse: (_request, error, message) => failure(error, message),
  })
}

function requireStreamsGroups({ quorum, config }: Services): void {
  if (!config['group.coordinator.rebalance.protocols'].includes('streams'))
    throw new ApiError('UNSUPPORTED_VERSION', 'group.coordinator.rebalance.protocols does not include "streams".')
  if (!hasStreamsGroups(quorum.image))
    throw new ApiError(
      'UNSUPPORTED_VERSION',
      'Streams groups are not enabled. Upgrade all nodes, and then run "samsa cluster finalize-upgrade".',
    )
}

function failure(error: ErrorName, message: string): ResponseInput<typeof streamsGroupHeartbeat> {
  return { ...heartbeatFailure(error, message), memberId: '', status: [] }
}
