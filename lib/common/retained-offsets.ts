/** The agreement between clients and the group coordinator about offsets that must not expire. */

/**
 * A group keeps all its offsets while the metadata of one of them contains this word. Metadata can be committed
 * in transactions and on any cluster, unlike the retention time of OffsetCommit, which version 5 has removed.
 */
export const retainMarker = 'samsaRetain'

/** Returns whether a stream program wrote this offset metadata. Resetting such an offset erases its stream time. */
export function isProgramMetadata(metadata: string): boolean {
  return /^\d+ \d+ \d+ /.test(metadata) && metadata.includes(retainMarker)
}
