/** Decides whether `samsa consume` decodes records that have a schema. Scripts must ask for decoded output. */
import type { Cluster } from '../../../client/cluster.ts'
import { usageFailure } from '../../common/failure.ts'
import { type ChunkDecoder, chunkDecoder, withRawFallback } from '../shared/record-decoding.ts'
import type { ConsumeFlags } from './flags.ts'
import { say } from '../shared/output.ts'
import type { RecordWriter } from '../shared/record-format.ts'
import { visible } from '../../common/visible-text.ts'

/** Returns the decoder, or undefined if records are printed as they are. Throws Failure. */
export function decoderFor(cluster: Cluster, flags: ConsumeFlags, timeoutMs: number): ChunkDecoder | undefined {
  const isRequested = flags.decode === true || flags.registry !== undefined
  if (isRequested && flags.raw === true) throw usageFailure('--raw cannot be used with --decode or --registry.')
  const decode = chunkDecoder(cluster, flags.registry, timeoutMs)
  if (isRequested) return decode
  if (flags.raw === true || flags.json === true || !process.stdout.isTTY) return undefined
  // The user did not ask for decoding, so print the raw records if the registry is unavailable.
  return withRawFallback(decode, () => true)
}

const maxWarnings = 10

/** Returns a writer that first decodes values with the file of `--proto`, if there is one. Throws Failure. */
export async function withProtoFile(write: RecordWriter, { proto, message, raw }: ConsumeFlags): Promise<RecordWriter> {
  if (proto === undefined && message !== undefined) throw usageFailure('--message needs --proto FILE.')
  if (proto === undefined) return write
  if (raw === true) throw usageFailure('--raw cannot be used with --proto.')
  const codec = (await import('../shared/proto-file.ts')).openProtoFile(proto, message)
  let failures = 0
  return (out, topic, partition, stored) => {
    const record = codec.decode(stored)
    const { id, problem } = record.decodedValue ?? {}
    if (id === codec.id && problem !== undefined && ++failures <= maxWarnings) {
      say(
        `samsa: the value at ${topic}/${partition}, offset ${record.offset}, is left as raw bytes. ${visible(problem)}`,
      )
      if (failures === maxWarnings) say('samsa: further values that cannot be decoded are not reported.')
    }
    return write(out, topic, partition, record)
  }
}
