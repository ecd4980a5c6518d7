/**
 * VerifyLog (10004), version 0, a Samsa extension. Reads this node's whole replica of a partition and reports any
 * corruption. Requests run one at a time.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { verifyLog } from '../../../protocol/schemas/10004-verify-log.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { findPartition, findTopic } from './shared/topics.ts'

/** Maximum number of pending requests, including the running one. */
const maxPending = 16

export function verifyLogApi({ broker, quorum }: Services): ApiHandler {
  let reading: Promise<unknown> = Promise.resolve()
  let pending = 0
  return defineApi({
    schema: verifyLog,
    async handle({ topic: name, partition }, context) {
      const topic = findTopic(quorum.image, { name, topicId: '' }, false, context, 'read')
      const lookup = findPartition(topic, partition)
      if (topic.found === undefined || lookup.found === undefined) return failure(lookup.error, null)
      if (pending >= maxPending)
        return failure('THROTTLING_QUOTA_EXCEEDED', `too many requests to verify logs: ${maxPending} are pending`)
      const { topicId } = topic.found
      pending++
      const response = reading.then(async () => {
        if (context.signal.aborted) return failure('REQUEST_TIMED_OUT', null)
        const verified = await broker.inspection.verify({ topicId, partition })
        if ('error' in verified) return failure(verified.error, verified.message)
        return { errorCode: 0, nodeId: broker.nodeId, bytes: verified.bytes, faults: [...verified.faults] }
      })
      reading = response.catch(() => undefined)
      return response.finally(() => pending--)
    },
    errorResponse: (_request, error, message) => failure(error, message),
  })
}

function failure(error: ErrorName, errorMessage: string | null): ResponseInput<typeof verifyLog> {
  return { errorCode: errorCode(error), errorMessage, faults: [] }
}
