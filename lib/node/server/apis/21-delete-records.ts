/**
 * DeleteRecords (21), versions 0–2: advances the log start offset of partitions; offset -1 means the high watermark.
 * Waits for the in-sync replicas, up to the timeout. Internal topics get INVALID_TOPIC_EXCEPTION.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { deleteRecords } from '../../../protocol/schemas/21-delete-records.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { findPartition, findTopic } from './shared/topics.ts'

export function deleteRecordsApi({ broker, quorum }: Services): ApiHandler {
  return defineApi({
    schema: deleteRecords,
    async handle(request, context) {
      const topics = request.topics.map(async ({ name, partitions }) => {
        const topic = findTopic(quorum.image, { name, topicId: '' }, false, context, 'delete')
        const responses = partitions.map(async ({ partitionIndex, offset }) => {
          const { error } = findPartition(topic, partitionIndex)
          if (topic.found === undefined || error !== 'NONE') return failure(partitionIndex, error)
          if (isInternalTopic(name)) return failure(partitionIndex, 'INVALID_TOPIC_EXCEPTION')
          const deleted = await broker.deleteRecords(
            { topicId: topic.found.topicId, partition: partitionIndex },
            offset,
            request.timeoutMs,
          )
          if (deleted.error !== 'NONE') return failure(partitionIndex, deleted.error)
          return { partitionIndex, lowWatermark: deleted.logStartOffset, errorCode: 0 }
        })
        return { name, partitions: await Promise.all(responses) }
      })
      return { topics: await Promise.all(topics) }
    },
    errorResponse(request, error) {
      return {
        topics: request.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => failure(partitionIndex, error)),
        })),
      }
    },
  })
}

function failure(partitionIndex: number, error: ErrorName) {
  return { partitionIndex, lowWatermark: -1, errorCode: errorCode(error) }
}
