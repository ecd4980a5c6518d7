/** Decides whether `samsa consume` decodes records that have a schema. Scripts must ask for decoded output. */
import type { Cluster } from '../../../client/cluster.ts'
import { usageFailure } from '../../common/failure.ts'
import { type ChunkDecoder, chunkDecoder, withRawFallback } from '../shared/record-decoding.ts'
import type { ConsumeFlags } from './flags.ts'
import { registryUrl } from '../shared/registry-flags.ts'

/** Returns the decoder, or undefined if records are printed as they are. Throws Failure. */
export function decoderFor(cluster: Cluster, flags: ConsumeFlags, timeoutMs: number): ChunkDecoder | undefined {
  const isRequested = flags.decode === true || flags.registry !== undefined
  if (isRequested && flags.raw === true) throw usageFailure('--raw cannot be used with --decode or --registry.')
  const decode = chunkDecoder(cluster, registryUrl(flags), timeoutMs)
  if (isRequested) return decode
  if (flags.raw === true || flags.json === true || !process.stdout.isTTY) return undefined
  // The user did not ask for decoding, so print the raw records if the registry is unavailable.
  return withRawFallback(decode, () => true)
}
