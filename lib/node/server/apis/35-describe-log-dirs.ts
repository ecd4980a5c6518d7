/**
 * DescribeLogDirs (35), versions 1–5. A node has one data directory. A null topic list selects all topics.
 *
 * v4: the response includes the total and usable bytes of the volume (KIP-827).
 * v5: the response says whether the directory is cordoned (KIP-1066).
 */
import { errorCode } from '../../../common/errors.ts'
import { isCordoned } from '../../controller/broker-state.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { describeLogDirs } from '../../../protocol/schemas/35-describe-log-dirs.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

type TopicResponse = ResponseInput<typeof describeLogDirs>['results'][number]['topics'][number]

export function describeLogDirsApi({ broker, quorum, nodeId, dataDir, diskSpace }: Services): ApiHandler {
  return defineApi({
    schema: describeLogDirs,
    async handle(request, context) {
      requireCluster(context, 'describe')
      const requested =
        request.topics === null
          ? undefined
          : new Map(request.topics.map(({ topic, partitions }) => [topic, new Set(partitions)]))
      const topics = new Map<string, TopicResponse & { partitions: TopicResponse['partitions'][number][] }>()
      for (const { topicPartition, sizeBytes, offsetLag } of broker.replicaSizes()) {
        const name = quorum.image.topicsById.get(topicPartition.topicId)?.name
        const isRequested =
          requested === undefined || (name !== undefined && requested.get(name)?.has(topicPartition.partition) === true)
        if (name === undefined || !isRequested) continue
        let topic = topics.get(name)
        if (topic === undefined) topics.set(name, (topic = { name, partitions: [] }))
        topic.partitions.push({
          partitionIndex: topicPartition.partition,
          partitionSize: sizeBytes,
          offsetLag,
          isFutureKey: false,
        })
      }
      const space = await diskSpace()
      return {
        errorCode: 0,
        results: [
          {
            errorCode: 0,
            logDir: dataDir,
            topics: [...topics.values()],
            ...space,
            isCordoned: isCordoned(quorum.image, nodeId),
          },
        ],
      }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), results: [] }),
  })
}
