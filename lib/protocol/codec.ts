/** The codecs of messages, generated from their schemas on first use. */
import { assert } from '../common/assert.ts'
import { generateSource, generateStepwiseSource } from './generate.ts'
import type { Reader } from './reader.ts'
import { type Decoded, type Encodable, type Fields, inRange, type MessageSchema } from './schema.ts'
import type { Writer } from './writer.ts'
import type { Steps } from '../common/steps.ts'

/** Decodes and encodes one version of a message. */
export interface Codec<F extends Fields = Fields> {
  /** Whether this version has tagged fields and compact lengths. */
  readonly isFlexible: boolean
  /** Decodes a message. Bytes and records are views into the reader's frame. Throws DecodeError. */
  readonly decode: (reader: Reader) => Decoded<F>
  /** Encodes a message. Throws AssertionError if a value is out of range for its type. */
  readonly encode: (writer: Writer, value: Encodable<F>) => void
}

const cache = new WeakMap<MessageSchema, Codec[]>()

/** The codec of one version of a message. */
export function codec<F extends Fields>(schema: MessageSchema<F>, version: number): Codec<F> {
  let versions = cache.get(schema)
  if (versions === undefined) cache.set(schema, (versions = []))
  const generated = (versions[version] ??= generate(generateSource, schema, version) as Codec)
  // The cache's type cannot relate each codec to its schema.
  return generated as unknown as Codec<F>
}

/** Encodes a message in steps. */
export type StepwiseEncoder = (writer: Writer, value: unknown) => Steps

const stepwiseCache = new WeakMap<MessageSchema, StepwiseEncoder[]>()

/** The stepwise encoder of one version of a message. It writes the same bytes as the codec, but is slightly slower. */
export function stepwiseEncoder(schema: MessageSchema, version: number): StepwiseEncoder {
  let versions = stepwiseCache.get(schema)
  if (versions === undefined) stepwiseCache.set(schema, (versions = []))
  return (versions[version] ??= generate(generateStepwiseSource, schema, version) as StepwiseEncoder)
}

const empty = Buffer.alloc(0)

function generate(sourceOf: typeof generateSource, schema: MessageSchema, version: number): unknown {
  assert(inRange(schema.versions, version), `${schema.name} has no version ${version}`)
  const source = sourceOf(schema.fields, version, inRange(schema.flexible, version))
  // oxlint-disable-next-line typescript/no-implied-eval -- the source comes only from our own schemas
  const make = new Function('empty', source) as (empty: Buffer) => unknown
  return make(empty)
}
