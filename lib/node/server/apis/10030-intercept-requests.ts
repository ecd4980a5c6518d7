/**
 * InterceptRequests (10030), version 0, a Samsa extension. Sets the breakpoints of the connection's session, releases
 * held requests, and waits for requests to report. Rejected unless `chaos.enabled` is true.
 */
import { ApiError, errorCode, errorName } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import { breakpoints as knownBreakpoints } from '../../../common/request-steps.ts'
import { interceptRequests } from '../../../protocol/schemas/10030-intercept-requests.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { faultsDisabled } from './10001-inject-faults.ts'

/**
 * The maximum wait of a poll. It is short, because the session of a disconnected client ends only after the response.
 */
const maxPollMs: Millis = 1000

export function interceptRequestsApi({ nodeId, interceptor }: Services): ApiHandler {
  return defineApi({
    schema: interceptRequests,
    overlaps: true,
    waits: true,
    async handle({ breakpoints, isTracing, releases, maxWaitMs }, context) {
      requireCluster(context, 'alter')
      if (interceptor === undefined) throw faultsDisabled(nodeId)
      const unknown = breakpoints.find((name) => !knownBreakpoints.some((known) => known === name))
      if (unknown !== undefined) throw new ApiError('INVALID_REQUEST', `unknown breakpoint "${unknown.slice(0, 40)}".`)
      const session = interceptor.sessionOf(context)
      session.breakpoints = new Set(breakpoints)
      session.isTracing = isTracing
      for (const { holdId, isDropped, errorCode: code } of releases)
        session.release(holdId, isDropped ? 'drop' : code === 0 ? 'continue' : errorName(code))
      return { errorCode: 0, errorMessage: null, ...(await session.collect(Math.min(maxWaitMs, maxPollMs))) }
    },
    errorResponse: (_request, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      isIncomplete: false,
      requests: [],
    }),
  })
}
