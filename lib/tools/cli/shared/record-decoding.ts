/** Decodes records that have a schema for a command, and reports on stderr the records that cannot be decoded. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ConsumedRecord, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import type { SchemaDecoder } from '../../../client/schemas/schema-decoder.ts'
import { namesSchema, type RecordPart, type SchemaId } from '../../../client/schemas/wire-format.ts'
import { failureOf } from '../../common/failure.ts'
import { visible } from '../../common/visible-text.ts'
import { say } from './output.ts'
import type { Reading } from '../../../schema/types.ts'

/** The maximum number of schema ids for which a decoding problem is reported. */
const maxWarnings = 10

/** Returns a chunk's records with their keys and values as JSON text, where they have a schema. */
export type ChunkDecoder = (
  chunk: Pick<RecordChunk, 'topic' | 'partition' | 'records'>,
) => Promise<readonly ConsumedRecord[]>

/** Wraps a decoder that the user did not ask for. After an error that `isTolerable` accepts, records stay raw. */
export function withRawFallback(decode: ChunkDecoder, isTolerable: (error: unknown) => boolean): ChunkDecoder {
  let hasFailed = false
  return async (chunk) => {
    try {
      return hasFailed ? chunk.records : await decode(chunk)
    } catch (error) {
      if (!isTolerable(error)) throw error
      hasFailed = true
      say(`samsa: records that have a schema are not decoded. ${failureOf(error).message}`)
      return chunk.records
    }
  }
}

/** Returns a decoder that loads its code and contacts the registry only when a record has a schema id. */
export function chunkDecoder(
  cluster: Cluster,
  registryUrl: string | undefined,
  timeoutMs: number,
  readingOf?: (topic: string) => Promise<Reading | undefined>,
): ChunkDecoder {
  let decoder: SchemaDecoder | undefined
  const reported = new Set<SchemaId>()
  return async ({ topic, partition, records }) => {
    if (!records.some(namesSchema)) return records
    decoder ??= (await import('../../../client/schemas/open-registry.ts')).openDecoder(cluster, registryUrl, timeoutMs)
    const decoded = await decoder.decode(topic, records, undefined, await readingOf?.(topic))
    const report = (part: RecordPart, offset: number, id: SchemaId, problem: string): void => {
      if (reported.has(id) || reported.size >= maxWarnings) return
      reported.add(id)
      say(`samsa: the ${part} at ${topic}/${partition}, offset ${offset}, is left as raw bytes. ${visible(problem)}`)
    }
    for (const { offset, decodedKey: key, decodedValue: value } of decoded) {
      if (key?.problem !== undefined) report('key', offset, key.id, key.problem)
      if (value?.problem !== undefined) report('value', offset, value.id, value.problem)
    }
    return decoded
  }
}
