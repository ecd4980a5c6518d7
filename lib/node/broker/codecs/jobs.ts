/** The jobs of the codec thread. The jobs for requests keep the decompressed records in that thread. */
import { viewOf } from '../../../common/buffer-pool.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { recordsSection } from '../../../protocol/records/batch-reader.ts'
import { CodecError } from '../../../protocol/records/codec-error.ts'
import { type CodecName, compress } from '../../../protocol/records/codecs.ts'
import { firstRecord, type RecordPosition } from '../fetch/first-record.ts'
import { validateLargeBatch } from '../produce/batch-validation.ts'

const jobs = {
  validate: validateLargeBatch,
  firstRecord: (batch: Buffer, min: RecordPosition) => firstRecord(batch, recordsSection(batch), min),
  decompress: decompressRecords,
  compress: (records: Buffer, { codec, level }: { codec: CodecName; level: number | undefined }): Uint8Array =>
    compress(codec, records, level),
}

/** Returns the records section of a batch. A CodecError is returned as data, because a clone would lose its class. */
function decompressRecords(batch: Buffer, maxBytes: number): Uint8Array | Pick<CodecError, 'kind' | 'message'> {
  try {
    return recordsSection(batch, maxBytes)
  } catch (error) {
    if (error instanceof CodecError) return { kind: error.kind, message: error.message }
    throw error
  }
}

/** The jobs by name. Their inputs and results are cloned, which turns a Buffer into a Uint8Array. */
export type CodecJobs = typeof jobs

/** The message that starts a job. */
export interface CodecRequest {
  readonly job: keyof CodecJobs
  readonly batch: Uint8Array
  readonly input: unknown
}

/** The outcome of a job, and the time that it took. */
export type CodecResponse = { readonly ms: Millis } & ({ readonly result: unknown } | { readonly error: unknown })

/** Runs a job in the calling thread. */
export function runCodecJob({ job, batch, input }: CodecRequest, clock: Clock): CodecResponse {
  const began = clock.monotonic()
  try {
    return { result: jobs[job](viewOf(batch, 0, batch.length), input as never), ms: clock.monotonic() - began }
  } catch (error) {
    return { error, ms: clock.monotonic() - began }
  }
}
