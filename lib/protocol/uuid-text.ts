/**
 * Converts UUIDs to strings. Requests repeat the ids of a few topics, so recent strings are cached. A cache hit is ten
 * times faster and also reuses the string's computed hash.
 */
import { zeroUuid } from '../common/ids.ts'

interface Cached {
  readonly a: number
  readonly b: number
  readonly c: number
  readonly d: number
  readonly text: string
}

const slots = 1024
const cache: (Cached | undefined)[] = new Array<Cached | undefined>(slots).fill(undefined)

/** Returns the 16 bytes at `position` as 22 characters of URL-safe base64. The caller must check the bounds. */
export function uuidText(bytes: Buffer, position: number): string {
  const a = word(bytes, position)
  const b = word(bytes, position + 4)
  const c = word(bytes, position + 8)
  const d = word(bytes, position + 12)
  if ((a | b | c | d) === 0) return zeroUuid
  const slot = (a ^ d) & (slots - 1)
  const last = cache[slot]
  if (last !== undefined && last.a === a && last.b === b && last.c === c && last.d === d) return last.text
  const text = bytes.toString('base64url', position, position + 16)
  cache[slot] = { a, b, c, d, text }
  return text
}

function word(bytes: Buffer, position: number): number {
  return (
    ((bytes[position] as number) << 24) |
    ((bytes[position + 1] as number) << 16) |
    ((bytes[position + 2] as number) << 8) |
    (bytes[position + 3] as number)
  )
}
