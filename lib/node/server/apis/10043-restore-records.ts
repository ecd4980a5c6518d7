/** RestoreRecords (10043), version 0, a Samsa extension. Responds once the records are replicated. */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { restoreRecords } from '../../../protocol/schemas/10043-restore-records.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

export function restoreRecordsApi({ broker, quorum }: Services): ApiHandler {
  return defineApi({
    schema: restoreRecords,
    overlaps: true,
    async handle(request, context) {
      requireCluster(context, 'alter')
      if (isInternalTopic(request.topic)) throw new ApiError('INVALID_TOPIC_EXCEPTION')
      const topicId = quorum.image.topicsByName.get(request.topic)?.topicId
      if (topicId === undefined) throw new ApiError('UNKNOWN_TOPIC_OR_PARTITION')
      return { errorCode: 0, endOffset: await broker.restoreRecords({ ...request, topicId }) }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
