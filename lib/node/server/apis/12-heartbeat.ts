/**
 * Heartbeat (12), versions 0–4, for members of classic groups. REBALANCE_IN_PROGRESS tells a member to rejoin. As in
 * Kafka, a coordinator accepts all heartbeats while it is loading, because sarama ends its session on
 * COORDINATOR_LOAD_IN_PROGRESS.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { heartbeat } from '../../../protocol/schemas/12-heartbeat.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, callerOf, requireGroupId } from './shared/groups.ts'

export function heartbeatApi({ broker, random }: Services): ApiHandler {
  return defineApi({
    schema: heartbeat,
    async handle(request, context) {
      requireGroupId(request.groupId)
      authorizeGroup(context, 'read', request.groupId)
      const { error } = await broker.groups.handle(
        'heartbeat',
        { kind: 'heartbeat', ...request },
        callerOf(context, random),
        context.signal,
      )
      return { errorCode: errorCode(error) }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(toHeartbeatError(error)) }),
  })
}

function toHeartbeatError(error: ErrorName): ErrorName {
  return error === 'COORDINATOR_LOAD_IN_PROGRESS' ? 'NONE' : error
}
