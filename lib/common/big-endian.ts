/**
 * Reads and writes big-endian integers. The methods of Buffer validate their arguments in three nested calls, which is
 * too slow for code that runs for every batch.
 */

/** Reads a signed 32-bit integer. Throws RangeError if it does not end within `bytes`. */
export function int32At(bytes: Uint8Array, position: number): number {
  const last = bytes[position + 3]
  if (last === undefined) throw new RangeError(`no integer at position ${position} of ${bytes.length} bytes`)
  return (
    ((bytes[position] as number) << 24) |
    ((bytes[position + 1] as number) << 16) |
    ((bytes[position + 2] as number) << 8) |
    last
  )
}

/** Reads a signed 64-bit integer. Values beyond 2^53 are rounded. */
export function int64At(bytes: Uint8Array, position: number): number {
  return int32At(bytes, position) * 4294967296 + (int32At(bytes, position + 4) >>> 0)
}

/** Writes the low 32 bits of an integer. Throws RangeError if they do not end within `bytes`. */
export function putInt32(bytes: Uint8Array, position: number, value: number): void {
  if (position + 4 > bytes.length) throw new RangeError(`no room at position ${position} of ${bytes.length} bytes`)
  bytes[position] = value >>> 24
  bytes[position + 1] = value >>> 16
  bytes[position + 2] = value >>> 8
  bytes[position + 3] = value
}

/** Writes an integer of up to 53 bits in eight bytes. */
export function putInt64(bytes: Uint8Array, position: number, value: number): void {
  if (position + 8 > bytes.length) throw new RangeError(`no room at position ${position} of ${bytes.length} bytes`)
  const high = Math.floor(value / 4294967296)
  for (let at = position, shift = 24; shift >= 0; at++, shift -= 8) {
    bytes[at] = high >>> shift
    bytes[at + 4] = value >>> shift
  }
}
