/** DescribeHealth (10011), version 0, a Samsa extension. Returns this broker's verdicts about itself and its peers. */
import { errorCode } from '../../../common/errors.ts'
import type { Verdict } from '../../../common/health/reports.ts'
import { describeHealth } from '../../../protocol/schemas/10011-describe-health.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

export function describeHealthApi({ nodeId, health }: Services): ApiHandler {
  return defineApi({
    schema: describeHealth,
    handle(_, context) {
      requireCluster(context, 'describe')
      const { own = {}, peers = [], costs = [] } = health?.() ?? {}
      const parts = Object.entries<Verdict>(own).map(([part, verdict]) => ({ part, ...verdict }))
      return { errorCode: 0, nodeId, own: parts, peers: [...peers], costs: [...costs] }
    },
    errorResponse: (_, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      nodeId,
      own: [],
      peers: [],
      costs: [],
    }),
  })
}
