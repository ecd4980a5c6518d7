/** Compares the generated codecs with a reference interpreter, on random and mutated messages of every API. */
import { deepStrictEqual } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { apis } from '../../lib/protocol/apis.ts'
import { codec } from '../../lib/protocol/codec.ts'
import { DecodeError, Reader } from '../../lib/protocol/reader.ts'
import { bytes, type MessageSchema, string } from '../../lib/protocol/schema.ts'
import { chooseSeed, isSample, rounds, seeded } from '../support/seed.ts'
import { arbitraryMessage } from './arbitrary-message.ts'
import { plainCodec } from './plain-codec.ts'
import { type AnyCodec, encode } from './encode.ts'

const seed = chooseSeed()
const repeat = `SEED=${seed}`
t.comment(`repeat with: ${repeat}`)

interface Subject {
  readonly name: string
  readonly schema: MessageSchema
  readonly version: number
}

const subjects: readonly Subject[] = apis.flatMap((api) =>
  Array.from({ length: api.versions.max - api.versions.min + 1 }, (_, i) => api.versions.min + i).flatMap((version) =>
    [api.request, api.response].map((schema) => ({ name: `${schema.name} v${version}`, schema, version })),
  ),
)

t.test('messages of every API and version survive a round trip, and the reference interpreter agrees', async (t) => {
  let tried = 0
  for (const { name, schema, version } of subjects) {
    const generated = codec(schema, version)
    const plain = plainCodec(schema, version)
    const property = fc.property(arbitraryMessage(schema, version), (value) => {
      const bytes = encode(generated, value)
      deepStrictEqual(encode(plain, value), bytes)
      const reader = new Reader(bytes)
      deepStrictEqual(generated.decode(reader), value)
      deepStrictEqual(reader.remaining, 0)
      deepStrictEqual(plain.decode(new Reader(bytes)), value)
    })
    const result = fc.check(property, { seed, numRuns: rounds(30) })
    if (result.failed) t.fail(`${name}: ${fc.defaultReportMessage(result)}`, { repeat })
    tried += result.numRuns
  }
  t.ok(tried >= rounds(30) * 2 * apis.length, `${tried} messages in ${subjects.length} codecs`)
})

function outcome(side: AnyCodec, bytes: Buffer): unknown {
  // Most inputs are rejected, and their stack traces would take a third of the time of this file.
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    return side.decode(new Reader(bytes))
  } catch (error) {
    if (error instanceof DecodeError) return 'DecodeError'
    throw error
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

function mutated(bytes: Buffer, below: (bound: number) => number): Buffer {
  const copy = Buffer.from(bytes)
  for (let left = 1 + below(3); left > 0; left--)
    if (copy.length > 0) copy[below(copy.length)] = below(4) === 0 ? 0xff : below(256)
  return below(3) === 0 ? copy.subarray(0, below(copy.length + 1)) : copy
}

t.test('mutated input yields the same message or DecodeError as the reference interpreter', async (t) => {
  const below = seeded(seed).below
  let rejected = 0
  for (const { name, schema, version } of subjects) {
    const generated = codec(schema, version)
    const plain = plainCodec(schema, version)
    for (const value of fc.sample(arbitraryMessage(schema, version), { seed, numRuns: rounds(8) })) {
      const bytes = encode(generated, value)
      for (let round = 0; round < (isSample() ? 4 : 40); round++) {
        const bad = mutated(bytes, below)
        try {
          const got = outcome(generated, bad)
          if (got === 'DecodeError') rejected++
          deepStrictEqual(outcome(plain, bad), got)
        } catch (error) {
          t.fail(`${name} of ${bad.toString('hex')}: ${String(error)}`, { repeat })
          return
        }
      }
    }
  }
  t.ok(rejected > rounds(1000), `${rejected} rejected`)
})

if (!isSample())
  t.test('every truncated message is rejected', async (t) => {
    for (const { name, schema, version } of subjects) {
      const [value] = fc.sample(arbitraryMessage(schema, version), { seed, numRuns: 1 })
      const bytes = encode(codec(schema, version), value)
      for (let end = 0; end < Math.min(bytes.length, 300); end++) {
        if (outcome(codec(schema, version), bytes.subarray(0, end)) !== 'DecodeError')
          t.fail(`${name} cut at ${end}`, { repeat })
      }
    }
  })
