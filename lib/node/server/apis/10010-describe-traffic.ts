/**
 * DescribeTraffic (10010), version 0, a Samsa extension. Returns this node's recent traffic and cluster events.
 *
 * Needs permission to describe the cluster, like the node's metrics. A node without an HTTP listener records nothing,
 * and returns UNSUPPORTED_VERSION.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { zeroUuid } from '../../../common/ids.ts'
import { describeTraffic } from '../../../protocol/schemas/10010-describe-traffic.ts'
import { requireCluster } from '../security/authorization.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'

export function describeTrafficApi({ history, quorum }: Services): ApiHandler {
  return defineApi({
    schema: describeTraffic,
    handle({ topic }, context) {
      requireCluster(context, 'describe')
      if (history === undefined)
        throw new ApiError(
          'UNSUPPORTED_VERSION',
          'The node records no traffic, because "samsa.http.listener" is not set.',
        )
      const topicId = topic === null ? null : (quorum.image.topicsByName.get(topic)?.topicId ?? zeroUuid)
      return { errorCode: 0, ...history.traffic.describe(topicId), events: history.events.all }
    },
    errorResponse: (_, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      intervals: [],
      events: [],
    }),
  })
}
