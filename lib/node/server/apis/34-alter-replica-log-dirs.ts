/**
 * AlterReplicaLogDirs (34), versions 1–2 (KIP-113). A node has one data directory, so a replica never moves. The
 * request succeeds if it names that directory, as the rollback file of kafka-reassign-partitions does.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { alterReplicaLogDirs } from '../../../protocol/schemas/34-alter-replica-log-dirs.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

export function alterReplicaLogDirsApi({ quorum, nodeId, dataDir }: Services): ApiHandler {
  return defineApi({
    schema: alterReplicaLogDirs,
    handle(request, context) {
      requireCluster(context, 'alter')
      return respond(request, (path, topic, partition) => {
        if (path !== dataDir) return 'LOG_DIR_NOT_FOUND'
        const replicas = quorum.image.topicsByName.get(topic)?.partitions[partition]?.replicas
        if (replicas === undefined) return 'UNKNOWN_TOPIC_OR_PARTITION'
        // Kafka's tool retries after this error, until the broker has learned of the reassignment.
        return replicas.includes(nodeId) ? 'NONE' : 'REPLICA_NOT_AVAILABLE'
      })
    },
    errorResponse: (request, error) => respond(request, () => error),
  })
}

function respond(
  { dirs }: RequestOf<typeof alterReplicaLogDirs>,
  errorOf: (path: string, topic: string, partition: number) => ErrorName,
): ResponseInput<typeof alterReplicaLogDirs> {
  const results = dirs.flatMap(({ path, topics }) =>
    topics.map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map((index) => ({
        partitionIndex: index,
        errorCode: errorCode(errorOf(path, name, index)),
      })),
    })),
  )
  return { results }
}
