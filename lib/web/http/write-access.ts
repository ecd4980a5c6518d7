/** Writes records for HTTP clients, and rejects a client without permission before its records are read. */
import { checkWrite, writeDenial } from '../../client/admin/write-permission.ts'
import { isTransient, ResponseError } from '../../client/errors.ts'
import type { Delivery } from '../../client/producer/batch-queue.ts'
import type { ProducerRecord } from '../../client/producer/producer.ts'
import type { Millis } from '../../common/ids.ts'
import { authorizedRules, type BodyRules } from './input.ts'
import { type Kafka, timeoutMs } from './kafka.ts'

/** The time for which a permission is remembered. This only saves the early check: brokers authorize every write. */
const permittedMs: Millis = 10_000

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

async function requireWrite(kafka: Kafka, topic: string): Promise<void> {
  const { clock } = kafka.deps
  if ((kafka.writableUntil.get(topic) ?? -Infinity) > clock.monotonic()) return
  try {
    await kafka.hedged(() => checkWrite(kafka.cluster, topic, timeoutMs))
    kafka.writableUntil.set(topic, clock.monotonic() + permittedMs, 1)
  } catch (error) {
    // The producer waits for a failover, so a broker's failure must not end the request here.
    if (!isTransient(error)) throw error
  }
}
