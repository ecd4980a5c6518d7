/** Generates an application's input records from sample records. Only the id differs from the sample. */
import { SeededRandom } from '../seeded-random.ts'
import { idLike } from './ids.ts'
import { fieldReplacer, fieldText, parseDocument } from './json-fields.ts'
import { type Match, type MatchedRecord, stringsOf } from './match.ts'

/** A record of the sample. */
export interface SampleRecord {
  /** Undefined if the sample does not specify keys. */
  readonly key?: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers?: MatchedRecord['headers']
}

/** A record to send. Its id contains `serial`. */
export interface MadeRecord extends MatchedRecord {
  readonly id: string
  readonly serial: number
  readonly topic: string
  /** Identifies the combination of input topic and sample record. */
  readonly kind: number
}

/** The records that an application receives. */
export interface Workload {
  readonly topics: readonly string[]
  readonly match: Match
  readonly sample: readonly SampleRecord[]
  /** The number of distinct keys for sample records without a key. */
  readonly keys: number
}

/** The reason why a sample cannot be used, and how to fix it. */
export interface SampleProblem {
  readonly problem: string
  readonly advice: string
}

/** The number of sample records that are used. The run without faults must send each of them several times. */
export const maxSampleRecords = 200

/** Marks the place of the id in a sample record of any text format. */
export const idPlaceholder = '{{id}}'

const [encoder, decoder] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })]

const textOf = (bytes: Uint8Array | null | undefined): string => decoder.decode(bytes ?? new Uint8Array())

/** Returns the sample that is used if the user has none. */
export function defaultSample({ input }: Match): readonly SampleRecord[] {
  const order = { item: 'coffee', amount: 3 }
  return [{ value: encoder.encode(JSON.stringify(input.in === 'field' ? withIdField(order, input.path) : order)) }]
}

/** Returns a copy of a document that has a field at this path. A missing field is added as a number. */
export function withIdField(document: object, [name = '', ...rest]: readonly string[]): object {
  if (Array.isArray(document)) return document as readonly unknown[]
  const value = (document as Readonly<Record<string, unknown>>)[name]
  const parent = typeof value === 'object' && value !== null ? value : {}
  return { ...document, [name]: rest.length === 0 ? (value ?? 0) : withIdField(parent, rest) }
}

/** Checks that every record has a place for its id, and the field for its key if one is given. */
export function findMissingField(
  sample: readonly SampleRecord[],
  { input }: Match,
  keyField: string | undefined,
): SampleProblem | undefined {
  const asText = `To send lines of text as they are, write ${idPlaceholder} in place of each id, or use --match key or --match header:NAME.`
  for (const [index, { value }] of sample.entries()) {
    const text = textOf(value)
    const required = [
      ...(input.in === 'field' && !text.includes(idPlaceholder) ? [{ path: input.path, option: '--match' }] : []),
      ...(keyField === undefined ? [] : [{ path: keyField.split('.'), option: '--key-field' }]),
    ]
    for (const { path, option } of required) {
      const isJson = parseDocument(text) !== undefined
      if (isJson && fieldText(text, path) !== undefined) continue
      const fields = [...stringsOf({ key: null, value, headers: [] }).keys()].slice(0, 30).join(', ') || 'none'
      const advice = [
        isJson ? `Its fields are ${fields}: choose one with ${option}.` : 'It is not a JSON object.',
        ...(option === '--match' ? [asText] : []),
      ]
      return { problem: `record ${index + 1} has no field "${path.join('.')}"`, advice: advice.join('\n') }
    }
  }
  return undefined
}

/** Uses a field as the key of each record. `findMissingField` must have accepted the field. */
export function keyedBy(sample: readonly SampleRecord[], path: readonly string[]): readonly SampleRecord[] {
  return sample.map((record) => ({ ...record, key: encoder.encode(fieldText(textOf(record.value), path)) }))
}

/** Returns the number of combinations of input topic and sample record. */
export function kindCount({ topics, sample }: Workload): number {
  return topics.length * sample.length
}

/** Returns a generator that cycles through the kinds of records, and numbers them from `firstSerial`. */
export function recordMaker(workload: Workload, firstSerial: number): (number: number) => MadeRecord {
  const { topics, match, sample, keys } = workload
  const makers = sample.map((record) => variantMaker(record, match))
  return (number) => {
    const kind = number % kindCount(workload)
    const serial = firstSerial + number
    // Choose the key independently of the kind, so that output that depends on the key is detected as an irregularity.
    const key = keys === 0 ? null : encoder.encode(`key-${new SeededRandom(number).below(keys)}`)
    const make = makers[Math.floor(kind / topics.length)] as (typeof makers)[number]
    return { key, ...make(serial), serial, kind, topic: topics[kind % topics.length] ?? '' }
  }
}

type Variant = Pick<MadeRecord, 'id' | 'value' | 'headers'> & Pick<SampleRecord, 'key'>

/** Returns a function that gives a sample record a new id. A key or header that repeats the id gets the new id too. */
function variantMaker(record: SampleRecord, { input }: Match): (serial: number) => Variant {
  const { key, value, headers = [] } = record
  const header = input.in === 'header' ? headers.find((candidate) => candidate.key === input.name) : undefined
  const text = textOf(value)
  const hasPlaceholder = text.includes(idPlaceholder)
  const path = input.in === 'field' && !hasPlaceholder ? input.path : undefined
  const example = (
    path === undefined ? textOf(input.in === 'key' ? key : header?.value) : (fieldText(text, path) ?? '')
  ).replace(idPlaceholder, '0')
  const replace = hasPlaceholder
    ? (id: string) => text.replaceAll(idPlaceholder, id)
    : path && fieldReplacer(text, path)
  const repeatsId = (bytes: Uint8Array | null | undefined): boolean => example !== '' && textOf(bytes) === example
  const isKeyId = input.in === 'key' || repeatsId(key) || textOf(key) === idPlaceholder
  const added = input.in === 'header' && header === undefined ? [input.name] : []
  return (serial) => {
    const id = /^-?[\d.]+(e[-+]?\d+)?$/i.test(example) ? String(serial) : idLike(example, serial)
    const bytes = encoder.encode(id)
    return {
      id,
      ...(isKeyId ? { key: bytes } : key === undefined ? {} : { key }),
      value: replace === undefined ? value : encoder.encode(replace(id)),
      headers: [
        // Replace headers that repeat the id, unless the id is so short that a version number could equal it by chance.
        ...headers.map((other) =>
          other === header || (example.length > 3 && repeatsId(other.value)) ? { ...other, value: bytes } : other,
        ),
        ...added.map((name) => ({ key: name, value: bytes })),
      ],
    }
  }
}
