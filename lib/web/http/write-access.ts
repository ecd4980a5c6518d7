/** Writes records for HTTP clients, and rejects a client without permission before its records are read. */
import type { Cluster } from '../../client/cluster.ts'
import { isTransient, ResponseError } from '../../client/errors.ts'
import type { Delivery } from '../../client/producer/batch-queue.ts'
import type { ProducerRecord } from '../../client/producer/producer.ts'
import { operationCodes } from '../../common/acls.ts'
import { errorName } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { produce } from '../../protocol/schemas/00-produce.ts'
import { metadata } from '../../protocol/schemas/03-metadata.ts'
import { authorizedRules, type BodyRules } from './input.ts'
import { type Kafka, timeoutMs } from './kafka.ts'

/** The time for which a permission is remembered. This only saves the early check: brokers authorize every write. */
const permittedMs: Millis = 10_000
/** The last version of Produce that names its topics. */
const produceByName = 12

/** Returns the rules for a body with records of a topic. */
export function recordsFor(kafka: Kafka, topic: string): BodyRules {
  return authorizedRules(() => requireWrite(kafka, topic))
}

/** Sends a record. Throws ResponseError and ClientError. */
export function sendRecord({ producer }: Kafka, topic: string, record: ProducerRecord): Promise<Delivery> {
  return producer.send(topic, record).catch((error: unknown) => {
    // Brokers deny a producer id to a user who may write to no topic, but the remedy is a permission for this topic.
    const isDenied = error instanceof ResponseError && error.error === 'CLUSTER_AUTHORIZATION_FAILED'
    throw isDenied ? writeDenial(topic, error.broker) : error
  })
}

function writeDenial(topic: string, broker: string): ResponseError {
  return new ResponseError('TOPIC_AUTHORIZATION_FAILED', broker, null, { topic, operation: 'write' })
}

async function requireWrite(kafka: Kafka, topic: string): Promise<void> {
  const { clock } = kafka.deps
  if ((kafka.writableUntil.get(topic) ?? -Infinity) > clock.monotonic()) return
  try {
    await kafka.hedged(() => checkWrite(kafka.cluster, topic))
    kafka.writableUntil.set(topic, clock.monotonic() + permittedMs, 1)
  } catch (error) {
    // The producer waits for a failover, so a broker's failure must not end the request here.
    if (!isTransient(error)) throw error
  }
}

async function checkWrite(cluster: Cluster, topic: string): Promise<void> {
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
