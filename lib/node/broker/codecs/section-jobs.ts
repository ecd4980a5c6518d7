/** Decompresses or compresses the records section of a batch, for background work that needs the bytes themselves. */
import { viewOf } from '../../../common/buffer-pool.ts'
import { codecOf } from '../../../common/record-batch.ts'
import { recordsSection } from '../../../protocol/records/batch-reader.ts'
import { CodecError } from '../../../protocol/records/codec-error.ts'
import { type CodecName, compress } from '../../../protocol/records/codecs.ts'
import type { CodecQueue } from './codec-queue.ts'
import { smallJobBytes, smallSection } from './small-jobs.ts'

/** A batch to decompress, or records to compress. */
export type SectionJob =
  | { readonly batch: Buffer; readonly maxBytes: number }
  | { readonly records: Buffer; readonly codec: CodecName; readonly level: number | undefined }

/** Runs a small job immediately, and a large job in the codec thread. Throws or rejects with CodecError. */
export function runSectionJob(job: SectionJob, codecs: CodecQueue, owner: object): Buffer | Promise<Buffer> {
  if ('batch' in job) {
    const { batch, maxBytes } = job
    if (codecOf(batch) === 0) return recordsSection(batch)
    const small = smallSection(batch, Math.min(maxBytes, smallJobBytes.decompress))
    return small ?? sectionOf(codecs.run(owner, 'decompress', batch, maxBytes))
  }
  const { records, codec, level } = job
  if (codec === 'none' || records.length <= smallJobBytes.compress) return compress(codec, records, level)
  return sectionOf(codecs.run(owner, 'compress', records, { codec, level }))
}

async function sectionOf(job: PromiseLike<Uint8Array | Pick<CodecError, 'kind' | 'message'>>): Promise<Buffer> {
  const result = await job
  if ('kind' in result) throw new CodecError(result.kind, result.message)
  return viewOf(result, 0, result.length)
}
