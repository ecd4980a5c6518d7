/** Collects the schemas that the header of a dump stores. */
import type { Cluster } from '../../../client/cluster.ts'
import { decodedBatch } from '../../../client/consumer/fetched-batches.ts'
import { type Range, readBatches } from '../../../client/consumer/ranges.ts'
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import { type CarriedSchema, CarriedSchemas, plainSubject } from '../../common/schema-copies/carried-schemas.ts'
import { idsIn, recordParts } from '../../common/schema-copies/record-ids.ts'

/** The number of offsets that are examined at each end of a partition. */
const sampledOffsets = 10
/** Limits the lookups for binary data that resembles ids. */
const maxUnknownIds = 100

/** Returns the subjects of the topics, and any other subjects that their records use. */
export async function dumpedSchemas(
  cluster: Cluster,
  ranges: readonly Range[],
  timeoutMs: number,
): Promise<CarriedSchema[]> {
  const registry = openRegistry(cluster, undefined, timeoutMs)
  const schemas = new CarriedSchemas([], registry)
  const subjects = await registry.list<string>('/subjects?deleted=true')
  if (subjects.length === 0) return []
  const own = new Set(ranges.flatMap(({ topic }) => recordParts.map((part) => `${topic}-${part}`)))
  for (const subject of subjects) if (own.has(plainSubject(subject))) await schemas.load(subject)
  const [seen, irregular, unknown] = [new Set<string>(), new Set<string>(), new Map<string, number>()]
  const scan = async (scanned: readonly Range[]): Promise<void> => {
    for await (const batch of readBatches(cluster, scanned, false)) {
      const { topic, records } = await decodedBatch(batch)
      for (const part of recordParts)
        for (const id of idsIn(records, part)) {
          const subject = `${topic}-${part}`
          const misses = unknown.get(subject) ?? 0
          if (seen.has(`${id} ${subject}`) || misses >= maxUnknownIds) continue
          seen.add(`${id} ${subject}`)
          const schema = await schemas.find(id, subject)
          if (schema === undefined) unknown.set(subject, misses + 1)
          else if (plainSubject(schema.subject) !== subject && part === 'value') irregular.add(topic)
        }
    }
  }
  await scan(ranges.map((range) => ({ ...range, to: Math.min(range.to, range.from + sampledOffsets) })))
  await scan(
    ranges.map((range) => ({ ...range, from: Math.max(range.from + sampledOffsets, range.to - sampledOffsets) })),
  )
  // If subjects are named after record types, only the records show which ones a topic uses.
  await scan(ranges.filter(({ topic }) => irregular.has(topic)))
  return schemas.all
}
