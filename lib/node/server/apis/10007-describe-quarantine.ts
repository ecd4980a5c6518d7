/** DescribeQuarantine (10007), version 0, a Samsa extension. Lists the quarantined logs of this node. */
import { errorCode } from '../../../common/errors.ts'
import { describeQuarantine } from '../../../protocol/schemas/10007-describe-quarantine.ts'
import { requireCluster } from '../security/authorization.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'

export function describeQuarantineApi({ broker }: Services): ApiHandler {
  return defineApi({
    schema: describeQuarantine,
    async handle(_, context) {
      requireCluster(context, 'describe')
      const logs = (await broker.inspection.quarantined()).map(({ topicPartition, ...log }) => ({
        id: `${topicPartition.topicId}/${topicPartition.partition}`,
        partition: topicPartition.partition,
        ...log,
      }))
      return { errorCode: 0, logs }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, logs: [] }),
  })
}
