/** DumpLog (10003), version 0, a Samsa extension. Returns the stored batches of this node's replica of a partition. */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { dumpLog } from '../../../protocol/schemas/10003-dump-log.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { findPartition, findTopic } from './shared/topics.ts'

/** The maximum size of a response. Larger reads would delay other requests. */
const maxResponseBytes = 1 << 20

export function dumpLogApi({ broker, quorum }: Services): ApiHandler {
  return defineApi({
    schema: dumpLog,
    async handle({ topic: name, partition, fromOffset, maxBytes }, context) {
      const topic = findTopic(quorum.image, { name, topicId: '' }, false, context, 'read')
      const lookup = findPartition(topic, partition)
      if (topic.found === undefined || lookup.found === undefined) return failure(lookup.error, null)
      const room = (await context.memory?.reserve(maxResponseBytes)) ?? maxResponseBytes
      const bytes = Math.min(Math.max(1, maxBytes), room)
      const read = await broker.inspection.read({ topicId: topic.found.topicId, partition }, fromOffset, bytes)
      if ('error' in read) return failure(read.error, read.message)
      const { batches, segments, ...logState } = read
      context.releaseWhenSent?.(batches)
      return { errorCode: 0, nodeId: broker.nodeId, ...logState, segments: [...segments], batches }
    },
    errorResponse: (_request, error, message) => failure(error, message),
  })
}

function failure(error: ErrorName, errorMessage: string | null): ResponseInput<typeof dumpLog> {
  return { errorCode: errorCode(error), errorMessage, segments: [], batches: Buffer.alloc(0) }
}
