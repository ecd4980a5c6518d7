/** Encodes, decodes and generates values for the tests of the schema formats. */
import { parseExactJson } from '../../lib/values/json-tree.ts'
import { JsonOutput } from '../../lib/schema/json-output.ts'
import type { Schema } from '../../lib/schema/types.ts'
import type { Seeded } from '../support/seed.ts'

const output = new JsonOutput()

/** Returns the JSON text of a payload. */
export function decoded(schema: Schema, bytes: Buffer): string {
  output.discard()
  schema.decode(bytes, 0, output)
  return output.take().toString()
}

/** Returns the payload of JSON text. */
export function encoded(schema: Schema, json: string, message?: string): Buffer {
  return schema.encode(parseExactJson(json), message)
}

/** Returns a signed integer of up to `bits` bits. Values next to powers of two are frequent. */
export function randomInteger(random: Seeded, bits: number): bigint {
  const power = 1n << BigInt(random.below(bits))
  const offset = random.below(2) === 0 ? random.below(3) - 1 : random.below(2 ** 30)
  return BigInt.asIntN(bits, (random.below(2) === 0 ? power : -power) + BigInt(offset))
}

/** Returns text with quotes, control characters and characters outside of ASCII. */
export function randomText(random: Seeded): string {
  const pieces = ['a', 'order 7', '"', '\\', '\n', '\0', '\u007f', 'é', '漢', '🙂']
  return Array.from({ length: random.below(4) }, () => pieces[random.below(pieces.length)]).join('')
}
