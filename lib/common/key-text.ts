/**
 * Converts record keys to strings and back without loss. If a key is not valid UTF-8 (a binary integer, for example),
 * each byte above 0x7F is mapped to a lone surrogate, which valid text never contains. Distinct keys therefore stay
 * distinct, and are written back with their original bytes.
 */

const replacement = '\uFFFD'
const escaped = /([\uDC80-\uDCFF]+)/u

/** Decodes a key into the string that programs and state stores use. */
export function keyText(bytes: Buffer): string {
  const text = bytes.toString()
  if (!text.includes(replacement) || Buffer.from(text).equals(bytes)) return text
  return bytes.toString('latin1').replace(/[\x80-\xFF]/g, (byte) => String.fromCharCode(0xdc00 + byte.charCodeAt(0)))
}

/** Encodes a key. This is the inverse of `keyText`. */
export function keyBytes(text: string): Buffer {
  if (!escaped.test(text)) return Buffer.from(text)
  return Buffer.concat(text.split(escaped).map((part, index) => Buffer.from(part, index % 2 === 1 ? 'latin1' : 'utf8')))
}

/** Returns the encoded length of a key in bytes. */
export function keySize(text: string): number {
  return isAscii(text) ? text.length : keyBytes(text).length
}

/** Writes the encoded key into a buffer and returns its length. For ASCII keys this is much faster than `keyBytes`. */
export function writeKey(text: string, target: Buffer, offset: number): number {
  return isAscii(text) ? target.write(text, offset, 'latin1') : keyBytes(text).copy(target, offset)
}

function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length
}
