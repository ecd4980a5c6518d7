/** Writes the zigzag varints of records. Values may have up to 52 bits and a sign. */

function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value
}

/** Returns the encoded size of a value. */
export function varintBytes(value: number): number {
  let size = 1
  for (let rest = zigzag(value); rest > 0x7f; rest = Math.floor(rest / 128)) size++
  return size
}

/** Writes a value at `from`, and returns the position after it. */
export function writeVarint(out: Uint8Array, from: number, value: number): number {
  let position = from
  let rest = zigzag(value)
  while (rest > 0x7f) {
    out[position++] = (rest % 128) | 0x80
    rest = Math.floor(rest / 128)
  }
  out[position++] = rest
  return position
}
