/** Decodes and encodes the records of the HTTP API with registered schemas. */
import * as v from 'valibot'
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { KafkaError } from '../../../client/errors.ts'
import { isWithoutRegistry, RegistryResponseError } from '../../../client/schemas/errors.ts'
import { undecodedRecord } from '../../../client/schemas/schema-decoder.ts'
import type { Kafka } from '../kafka.ts'

/** The query parameter `decode`. */
export const decodeParameter = v.optional(v.picklist(['true', 'false']))

/** Decodes records. If the registry is unavailable, the records say so, and their bytes are still returned. */
export async function decodeForDisplay(
  kafka: Kafka,
  topic: string,
  records: readonly ConsumedRecord[],
): Promise<readonly ConsumedRecord[]> {
  try {
    return await kafka.schemaDecoder.decode(topic, records)
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof RegistryResponseError)) throw error
    return records.map((record) => undecodedRecord(record, error.message))
  }
}

/** Decodes records. It rejects if the registry is unavailable, because a search would silently miss records. */
export async function decodeForSearch(
  kafka: Kafka,
  topic: string,
  records: readonly ConsumedRecord[],
): Promise<readonly ConsumedRecord[]> {
  try {
    return await kafka.schemaDecoder.decode(topic, records)
  } catch (error) {
    if (!isWithoutRegistry(error)) throw error
    return records.map((record) => undecodedRecord(record, error.message))
  }
}

/**
 * Encodes JSON text with the latest schema of a subject. Without a subject, the bytes are returned unchanged. Throws
 * ValueError, SchemaError, RegistryResponseError and KafkaError.
 */
export async function encodeWith(
  kafka: Kafka,
  subject: string | undefined,
  json: Buffer | null,
  message?: string,
): Promise<Buffer | null> {
  if (subject === undefined || json === null) return json
  return (await kafka.schemaEncoders.latest(subject, message)).encodeText(json.toString())
}
