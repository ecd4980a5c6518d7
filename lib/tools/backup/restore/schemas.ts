/** Warns if topics are restored without their registry, into a cluster where their schema ids mean something else. */
import { decodedBatch, wholeBatch } from '../../../client/consumer/fetched-batches.ts'
import { jsonOf } from '../../../client/http/send.ts'
import { isControl } from '../../../common/record-batch.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { type CarriedSchema, CarriedSchemas } from '../../common/schema-copies/carried-schemas.ts'
import { SchemaTransfer } from '../../common/schema-copies/schema-transfer.ts'
import { partitionsOf, readBatches, type RestoredPartition } from './batches.ts'
import type { RestoreJob } from './job.ts'

/** Compares the ids in one extent of each topic, and the other versions of their subjects. */
export async function compareSchemas(job: RestoreJob): Promise<void> {
  const { cluster: target, topics, timeoutMs, warn, manifest } = job
  const saved = manifest.topics.find(({ name }) => name === schemasTopic)
  if (saved === undefined || topics.some(({ name }) => name === schemasTopic)) return
  const registry = partitionsOf([{ ...saved, originalName: schemasTopic, restoreId: '' }])
  let schemas: Promise<CarriedSchemas> | undefined
  const transfer = new SchemaTransfer({
    source: () => (schemas ??= savedSchemas(job, registry)),
    rename: (topic) => topics.find(({ originalName }) => originalName === topic)?.name ?? topic,
    mode: 'compare',
    advice: 'To translate the ids, restore into a new cluster, and copy from there with "samsa mirror --copy-schemas".',
    target,
    warn,
    timeoutMs,
  })
  for (const topic of topics) {
    const partition = partitionsOf([topic]).find((one) => extentsIn(one).length > 0)
    const extent = partition && extentsIn(partition).at(-1)
    if (partition === undefined || extent === undefined) continue
    const batches = (await readBatches(job, partition, extent)).filter((batch) => !isControl(batch))
    await transfer.examineBatches(
      batches.map((bytes) => wholeBatch({ ...partition, topic: topic.originalName }, bytes)),
    )
  }
}

const extentsIn = ({ extents, tail }: RestoredPartition): RestoredPartition['tail'] => [...extents, ...tail]

async function savedSchemas(job: RestoreJob, partitions: readonly RestoredPartition[]): Promise<CarriedSchemas> {
  const versions: CarriedSchema[] = []
  for (const partition of partitions)
    for (const extent of extentsIn(partition))
      for (const bytes of await readBatches(job, partition, extent))
        for (const { value } of (await decodedBatch(wholeBatch({ ...partition, topic: schemasTopic }, bytes)))
          .records) {
          const json = jsonOf(value?.toString() ?? '') as CarriedSchema | undefined
          if (typeof json?.schema === 'string') versions.push(json)
        }
  return new CarriedSchemas(versions)
}
