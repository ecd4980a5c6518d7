/** Checks the permission to write to a topic, before any records exist. */
import { operationCodes } from '../../common/acls.ts'
import { errorName } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { produce } from '../../protocol/schemas/00-produce.ts'
import { metadata } from '../../protocol/schemas/03-metadata.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError } from '../errors.ts'

/** The last version of Produce that names its topics. */
const produceByName = 12

/** Creates the error for a denied write. */
export function writeDenial(topic: string, broker: string): ResponseError {
  return new ResponseError('TOPIC_AUTHORIZATION_FAILED', broker, null, { topic, operation: 'write' })
}

/** Rejects with the broker's denial if the client may not write to a topic. It stores nothing. Throws KafkaError. */
export async function checkWrite(cluster: Cluster, topic: string, timeoutMs: Millis): Promise<void> {
  const connection = await cluster.anyBroker()
  const { topics } = await connection.request(metadata, {
    topics: [{ name: topic }],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  })
  if (((topics[0]?.topicAuthorizedOperations ?? 0) & (1 << operationCodes.write)) !== 0) return
  // A write without records stores nothing. It lets the broker decide, and record the denial in its audit log.
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: Buffer.alloc(0) }] }]
  const { responses } = await connection.request(
    produce,
    { acks: 1, timeoutMs, topicData },
    { maxVersion: produceByName },
  )
  if (errorName(responses[0]?.partitionResponses[0]?.errorCode ?? 0) === 'TOPIC_AUTHORIZATION_FAILED')
    throw writeDenial(topic, connection.address)
}
