/**
 * Checks whether one JSON Schema accepts every value that another accepts. Like Confluent's registry, it compares each
 * keyword with the same keyword, and so rejects some harmless changes, such as a wider pattern.
 */
import { deepCompareStrict } from '@cfworker/json-schema'
import { firstFindings, harmful, incompatible, isError } from '../findings.ts'
import { PairComparisons } from '../limits.ts'
import type { Comparison, Finding } from '../types.ts'
import type { Keywords, SchemaDocument, Subschema } from './document.ts'
import { subschemasOf } from './keywords.ts'
import { anything, keywordsOf, nothing, Structures, withoutUnevaluated } from './structure.ts'

/** Whether the reader's value of a keyword accepts everything that the writer's value accepts. */
type Accepts = (reader: unknown, writer: unknown) => boolean

const atMost: Accepts = (reader, writer) =>
  reader === false || (writer !== undefined && Number(reader) <= Number(writer))
const atLeast: Accepts = (reader, writer) =>
  reader === false || (writer !== undefined && Number(reader) >= Number(writer))
const minCount: Accepts = (reader, writer) => Number(reader) <= Number(writer ?? 0)
const same: Accepts = (reader, writer) => deepCompareStrict(reader, writer)
const sameUnlessTrue: Accepts = (reader, writer) => reader === true || same(reader, writer)
/** In draft 4, `exclusiveMinimum` and `exclusiveMaximum` are booleans. */
const exclusive =
  (accepts: Accepts): Accepts =>
  (reader, writer) =>
    reader === true ? writer === true : accepts(reader, writer)
const numberRules = {
  minimum: atMost,
  maximum: atLeast,
  exclusiveMinimum: exclusive(atMost),
  exclusiveMaximum: exclusive(atLeast),
  multipleOf: (reader, writer) => Number.isInteger(Number((Number(writer) / Number(reader)).toPrecision(12))),
} satisfies Record<string, Accepts>

/** The rules for keywords without subschemas to compare, by the type of value that they apply to. */
const rules: Readonly<Record<string, Readonly<Record<string, Accepts>>>> = {
  any: {
    const: same,
    enum: (reader, writer) => {
      const allowed = new Set((reader as unknown[]).map((value) => JSON.stringify(value)))
      return Array.isArray(writer) && writer.every((value) => allowed.has(JSON.stringify(value)))
    },
    if: same,
    then: same,
    else: same,
  },
  string: { minLength: minCount, maxLength: atLeast, pattern: same },
  number: numberRules,
  array: {
    minItems: minCount,
    maxItems: atLeast,
    uniqueItems: (reader, writer) => reader !== true || writer === true,
    contains: same,
    minContains: minCount,
    maxContains: atLeast,
    unevaluatedItems: sameUnlessTrue,
  },
  object: {
    minProperties: minCount,
    maxProperties: atLeast,
    propertyNames: sameUnlessTrue,
    unevaluatedProperties: sameUnlessTrue,
  },
}

/** Returns the reasons why `reader` rejects values of `writer`, and warnings. It runs the schemas' patterns. */
export function compareJsonSchemas(reader: SchemaDocument, writer: SchemaDocument, sides: Comparison): Finding[] {
  const comparison = new JsonComparison(new Structures([reader, writer]), sides)
  return [...comparison.schemas(keywordsOf(reader.root), keywordsOf(writer.root), '')]
}

function subjectOf(path: string): string {
  return path === '' ? 'The value' : `Property "${path}"`
}

function childPath(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`
}

function shown(value: unknown): string {
  const text = JSON.stringify(value)
  return text.length > 80 ? `${text.slice(0, 79)}…` : text
}

class JsonComparison {
  readonly #structures: Structures
  readonly #sides: Comparison
  readonly #pairs = new PairComparisons<Keywords, Finding>()

  constructor(structures: Structures, sides: Comparison) {
    this.#structures = structures
    this.#sides = sides
  }

  schemas(reader: Keywords, writer: Keywords, path: string): readonly Finding[] {
    if (writer === nothing || reader === anything) return []
    if (this.#structures.areEquivalent(reader, writer)) return []
    if (reader === nothing)
      return [this.#error(path, `is allowed by ${this.#sides.writer}, but not by ${this.#sides.reader}`, 'Allow it.')]
    return this.#pairs.once(reader, writer, () => firstFindings(this.#combined(reader, writer, path)))
  }

  /**
   * Creates an incompatibility. Its advice is `backwardFix` if the reader is the new schema, and `forwardFix`
   * otherwise.
   */
  #error(path: string, problem: string, backwardFix: string, forwardFix = 'Keep the previous restriction.'): Finding {
    return incompatible(`${subjectOf(path)} ${problem}. ${this.#sides.isReaderNew ? backwardFix : forwardFix}`)
  }

  #combined(reader: Keywords, writer: Keywords, path: string): readonly Finding[] {
    const [read, written] = [this.#structures.of(reader), this.#structures.of(writer)]
    if (read.kind === 'allOf') return read.parts.flatMap((part) => this.schemas(part, writer, path))
    // One alternative of the reader may accept the writer as a whole, although it accepts none of the writer's parts.
    if (read.kind !== 'plain' && written.kind !== 'plain') {
      const whole = best(read.parts.map((part) => this.schemas(part, writer, path)))
      if (read.parts.length > 0 && !whole.some(isError)) return whole
    }
    if (written.kind === 'allOf') return best(written.parts.map((part) => this.schemas(reader, part, path)))
    if (written.kind === 'anyOf' && read.kind === 'oneOf' && written.parts.length > 1 && reader.type === undefined)
      return [
        this.#error(
          path,
          `uses "anyOf" in ${this.#sides.writer}, but the stricter "oneOf" in ${this.#sides.reader}`,
          'Keep "anyOf".',
        ),
      ]
    if (written.kind !== 'plain') return written.parts.flatMap((part) => this.schemas(reader, part, path))
    if (read.kind === 'plain') {
      const [flatReader, flatWriter] = [reader, writer].map(withoutUnevaluated)
      return flatReader && flatWriter ? this.#plain(flatReader, flatWriter, path) : this.#plain(reader, writer, path)
    }
    const likely = read.parts.filter(
      ({ type }) => type === undefined || Array.isArray(type) || acceptsType(type, writer),
    )
    if (likely.length > 0) return best(likely.map((part) => this.schemas(part, writer, path)))
    return [this.#typeError(read.parts.map(({ type }) => type).join(' or '), writer, path)]
  }

  #typeError(readerType: string, writer: Keywords, path: string): Finding {
    const { reader: readerName, writer: writerName } = this.#sides
    const problem = `can be ${String(writer.type ?? 'of any type')} in ${writerName}, but must be ${readerType} in ${readerName}`
    return this.#error(
      path,
      problem,
      'Allow both types, or use a new property.',
      'Keep the type, or use a new property.',
    )
  }

  #plain(reader: Keywords, writer: Keywords, path: string): Finding[] {
    const sides = this.#sides
    if (typeof reader.type === 'string' && !acceptsType(reader.type, writer))
      return [this.#typeError(reader.type, writer, path)]
    const mayBe = (type: string): boolean => type === 'any' || writer.type === undefined || acceptsType(type, writer)
    const findings = Object.entries(rules).flatMap(([type, ofType]) =>
      Object.entries(mayBe(type) ? ofType : {}).flatMap(([keyword, accepts]) =>
        reader[keyword] === undefined || this.#accepts(keyword, accepts, reader, writer)
          ? []
          : this.#keywordError(keyword, reader, writer, path),
      ),
    )
    // The roles are reversed under "not": the reader may only exclude values that the writer excludes too.
    if (
      reader.not !== undefined &&
      this.schemas(keywordsOf(writer.not ?? false), keywordsOf(reader.not), path).some(isError)
    )
      findings.push(this.#keywordError('not', reader, writer, path))
    if (reader.format !== undefined && reader.format !== writer.format)
      findings.push(
        harmful(
          `${subjectOf(path)} has "format": ${shown(reader.format)} in ${sides.reader}, but not in ${sides.writer}. Consumers that validate formats may reject its values, so check the existing records first.`,
        ),
      )
    return [
      ...findings,
      ...(mayBe('object') ? this.#objects(reader, writer, path) : []),
      ...(mayBe('array') ? this.#arrays(reader, writer, path) : []),
    ]
  }

  #accepts(keyword: string, accepts: Accepts, reader: Keywords, writer: Keywords): boolean {
    const [read, written] = [reader[keyword] as Subschema, writer[keyword] as Subschema | undefined]
    const areSubschemas =
      typeof read === 'object' && typeof written === 'object' && subschemasOf(keyword, read) !== undefined
    return areSubschemas ? this.#structures.areEquivalent(read, written) : accepts(read, written)
  }

  #keywordError(keyword: string, reader: Keywords, writer: Keywords, path: string): Finding {
    const written = writer[keyword] === undefined ? `no "${keyword}"` : shown(writer[keyword])
    const problem = `has "${keyword}": ${shown(reader[keyword])} in ${this.#sides.reader}, but ${written} in ${this.#sides.writer}`
    const fix = `Leave "${keyword}" unchanged.`
    return this.#error(path, problem, fix, fix)
  }

  #objects(reader: Keywords, writer: Keywords, path: string): Finding[] {
    const names = new Set([...Object.keys(reader.properties ?? {}), ...Object.keys(writer.properties ?? {})])
    const patterns = new Set([reader, writer].flatMap(({ patternProperties }) => Object.keys(patternProperties ?? {})))
    const byPattern = ({ patternProperties, additionalProperties }: Keywords, pattern: string): Keywords =>
      keywordsOf(ownMember(patternProperties, pattern) ?? additionalProperties)
    return [
      ...[...names].flatMap((name) => this.#property(reader, writer, name, childPath(path, name))),
      ...[...patterns].flatMap((pattern) =>
        this.schemas(byPattern(reader, pattern), byPattern(writer, pattern), childPath(path, `/${pattern}/`)),
      ),
      ...this.#additionalProperties(reader, writer, path),
      ...this.#required(reader, writer, path),
      ...this.#dependencies(reader, writer, path),
    ]
  }

  #property(reader: Keywords, writer: Keywords, name: string, path: string): readonly Finding[] {
    const sides = this.#sides
    const [read, written] = [propertySchema(reader, name), propertySchema(writer, name)]
    const findings = this.schemas(read, written, path)
    if (!findings.some(isError)) return findings
    if (written === anything && ownMember(writer.properties, name) === undefined) {
      if (sides.isLenient) return []
      const problem = `is only declared in ${sides.reader}. Because ${sides.writer} allows additional properties, its records may contain this property with any value`
      const fix =
        'Set "compatibilityPolicy" to LENIENT in the config of the subject, or use "additionalProperties": false starting with the first version of the schema.'
      return [this.#error(path, problem, fix, fix)]
    }
    if (read !== nothing) return findings
    const problem = `is declared in ${sides.writer}, but ${sides.reader} has "additionalProperties": false and does not declare it`
    return [this.#error(path, problem, 'Keep the property.', 'Use the compatibility level BACKWARD to add properties.')]
  }

  #additionalProperties(reader: Keywords, writer: Keywords, path: string): readonly Finding[] {
    const [read, written] = [keywordsOf(reader.additionalProperties), keywordsOf(writer.additionalProperties)]
    return read === nothing && written !== nothing
      ? [this.#keywordError('additionalProperties', reader, writer, path)]
      : this.schemas(read, written, childPath(path, '*'))
  }

  #required(reader: Keywords, writer: Keywords, path: string): Finding[] {
    const guaranteed = new Set(writer.required)
    const problem = `is required by ${this.#sides.reader}, but not by ${this.#sides.writer}`
    return (reader.required ?? [])
      .filter((name) => !guaranteed.has(name) && !('default' in keywordsOf(ownMember(reader.properties, name))))
      .map((name) =>
        this.#error(childPath(path, name), problem, 'Make it optional, or give it a "default".', 'Keep it required.'),
      )
  }

  #dependencies(reader: Keywords, writer: Keywords, path: string): Finding[] {
    const all = (schema: Keywords): Record<string, Subschema | string[]> => ({
      ...schema.dependencies,
      ...schema.dependentRequired,
      ...schema.dependentSchemas,
    })
    const ofWriter = all(writer)
    return Object.entries(all(reader)).flatMap(([name, read]) => {
      const written = ownMember(ofWriter, name)
      if (!Array.isArray(read))
        return this.schemas(keywordsOf(read), Array.isArray(written) ? anything : keywordsOf(written), path)
      const missing = read.filter((other) => !Array.isArray(written) || !written.includes(other))
      const problem = `depends on ${shown(missing)} in ${this.#sides.reader}, but not in ${this.#sides.writer}`
      return missing.length === 0 ? [] : this.#error(childPath(path, name), problem, 'Remove the dependency.')
    })
  }

  #arrays(reader: Keywords, writer: Keywords, path: string): Finding[] {
    const [read, written] = [itemsOf(reader), itemsOf(writer)]
    const positions = Array.from({ length: Math.max(read.tuple.length, written.tuple.length) }, (_, index) =>
      this.schemas(read.tuple[index] ?? read.rest, written.tuple[index] ?? written.rest, `${path}[${index}]`),
    )
    return [...positions.flat(), ...this.schemas(read.rest, written.rest, `${path}[]`)]
  }
}

/** Returns the first result without errors, or else the result with the fewest findings. */
function best(results: readonly (readonly Finding[])[]): readonly Finding[] {
  const sorted = results.toSorted((a, b) => a.length - b.length)
  return sorted.find((findings) => !findings.some(isError)) ?? sorted[0] ?? []
}

function acceptsType(type: string, writer: Keywords): boolean {
  return type === writer.type || (type === 'number' && writer.type === 'integer')
}

function ownMember<Member>(members: Readonly<Record<string, Member>> | undefined, name: string): Member | undefined {
  return members !== undefined && Object.hasOwn(members, name) ? members[name] : undefined
}

/** Returns the subschema that applies to a property. */
function propertySchema(
  { properties, patternProperties = {}, additionalProperties }: Keywords,
  name: string,
): Keywords {
  const declared = ownMember(properties, name)
  if (declared !== undefined) return keywordsOf(declared)
  const matching = Object.entries(patternProperties).find(([pattern]) => RegExp(pattern, 'u').test(name))
  return keywordsOf(matching?.[1] ?? additionalProperties)
}

/** Returns the subschemas of an array's first items and of its other items, in the notation of any draft. */
function itemsOf({ prefixItems, items, additionalItems }: Keywords): { tuple: readonly Keywords[]; rest: Keywords } {
  return Array.isArray(items)
    ? { tuple: items.map(keywordsOf), rest: keywordsOf(additionalItems) }
    : { tuple: (prefixItems ?? []).map(keywordsOf), rest: keywordsOf(items) }
}
