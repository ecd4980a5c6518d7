/**
 * DeleteRecords (21), versions 0–2: advances the log start offset of partitions; offset -1 means the high watermark.
 * Waits for the in-sync replicas, up to the timeout. Internal topics get INVALID_TOPIC_EXCEPTION, and topics with
 * deletion protection get POLICY_VIOLATION. The response has no field for an error message.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { deleteRecords } from '../../../protocol/schemas/21-delete-records.ts'
import { isDeletionProtected } from '../../controller/delete-topics.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { findPartition, findTopic } from './shared/topics.ts'
import { respondInSlices } from './shared/in-slices.ts'

export function deleteRecordsApi({ broker, quorum, turns }: Services): ApiHandler {
  return defineApi({
    schema: deleteRecords,
    async handle(request, context) {
      const responses = await respondInSlices(turns, deleteRecords, request.topics, ({ name, partitions }) => {
        const topic = findTopic(quorum.image, { name, topicId: '' }, false, context, 'delete')
        const respond = async ({ partitionIndex, offset }: (typeof partitions)[number]) => {
          const { error } = findPartition(topic, partitionIndex)
          if (topic.found === undefined || error !== 'NONE') return failure(partitionIndex, error)
          if (isInternalTopic(name)) return failure(partitionIndex, 'INVALID_TOPIC_EXCEPTION')
          if (isDeletionProtected(quorum.image, name)) return failure(partitionIndex, 'POLICY_VIOLATION')
          const deleted = await broker.deleteRecords(
            { topicId: topic.found.topicId, partition: partitionIndex },
            offset,
            request.timeoutMs,
          )
          if (deleted.error !== 'NONE') return failure(partitionIndex, deleted.error)
          return { partitionIndex, lowWatermark: deleted.logStartOffset, errorCode: 0 }
        }
        return { partitions, respond }
      })
      return { topics: request.topics.map(({ name }, index) => ({ name, partitions: responses[index] ?? [] })) }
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
