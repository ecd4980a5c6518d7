/**
 * Generates the JavaScript source of a codec from a schema at one version: calls to the reader's and writer's
 * primitives, and one object literal per struct. The source depends only on our schemas, never on received data.
 * docs/adr/0001-codecs.md explains why code is generated.
 */
import { unreachable } from '../common/assert.ts'
import { type Field, type Fields, type FieldType, inRange } from './schema.ts'

/**
 * Error messages can quote request data, and old versions limit strings to 32,767 bytes, so messages are truncated to
 * this many characters.
 */
const maxMessageLength = 10_000

/** The body of a function with the parameter `empty`, an empty buffer, that returns a codec. */
export function generateSource(fields: Fields, version: number, flexible: boolean): string {
  const generator = new Generator(version, flexible)
  const root = generator.struct(fields)
  return `'use strict'\n${generator.functions.join('\n')}\nreturn { isFlexible: ${flexible}, decode: d${root}, encode: e${root} }`
}

/** Like `generateSource`, for a function that returns only an encoder, which yields whenever it has written some KB. */
export function generateStepwiseSource(fields: Fields, version: number, flexible: boolean): string {
  const generator = new Generator(version, flexible, 'stepwise')
  const root = generator.struct(fields)
  return `'use strict'\n${generator.functions.join('\n')}\nreturn e${root}`
}

interface NamedField {
  readonly name: string
  readonly field: Field
}

class Generator {
  readonly functions: string[] = []
  readonly #made = new Map<Fields, number>()
  readonly #version: number
  readonly #flexible: boolean
  #structs = 0
  /** The keywords that define and call an encoder. */
  readonly #function: string
  readonly #call: string
  readonly #isStepwise: boolean

  constructor(version: number, flexible: boolean, mode: 'plain' | 'stepwise' = 'plain') {
    this.#isStepwise = mode === 'stepwise'
    this.#function = this.#isStepwise ? 'function*' : 'function'
    this.#call = this.#isStepwise ? 'yield* ' : ''
    this.#version = version
    this.#flexible = flexible
  }

  /** Adds the decoder dN and the encoder eN of a struct, and returns N. */
  struct(fields: Fields): number {
    const made = this.#made.get(fields)
    if (made !== undefined) return made
    const id = this.#structs++
    this.#made.set(fields, id)
    const all = Object.entries(fields).map(([name, field]) => ({ name, field }))
    const present = all.filter(({ field }) => inRange(field.versions, this.#version))
    const tagged = present
      .filter(({ field }) => this.#isTagged(field))
      .sort((a, b) => (a.field.tag ?? 0) - (b.field.tag ?? 0))
    const plain = present.filter(({ field }) => !this.#isTagged(field))
    if (!this.#isStepwise) this.functions.push(this.#structDecoder(id, all, plain, tagged))
    this.functions.push(this.#structEncoder(id, plain, tagged))
    return id
  }

  #isTagged(field: Field): boolean {
    return this.#flexible && field.tag !== undefined && inRange(field.tagged, this.#version)
  }

  #structDecoder(
    id: number,
    all: readonly NamedField[],
    plain: readonly NamedField[],
    tagged: readonly NamedField[],
  ): string {
    const lines: string[] = []
    for (const { name, field } of plain) lines.push(this.#readInto(`v_${name}`, field))
    for (const { name, field } of tagged) lines.push(`let v_${name} = ${this.#fallback(field)}`)
    if (this.#flexible && tagged.length === 0) lines.push('r.skipTags()')
    if (this.#flexible && tagged.length > 0) {
      const cases = tagged.map(({ name, field }) => `case ${field.tag}: v_${name} = ${this.#read(field)}; break`)
      lines.push(`for (let left = r.uvarint(); left > 0; left--) {
  const tag = r.uvarint(), end = r.tagEnd(tag)
  switch (tag) {
    ${cases.join('\n    ')}
    default: r.position = end
  }
  if (r.position !== end) throw r.badTag(tag)
}`)
    }
    const decoded = new Set([...plain, ...tagged].map(({ name }) => name))
    const literal = all.map(({ name, field }) =>
      decoded.has(name) ? `${name}: v_${name}` : `${name}: ${this.#fallback(field)}`,
    )
    return `function d${id}(r) {\n${lines.join('\n')}\nreturn { ${literal.join(', ')} }\n}`
  }

  #structEncoder(id: number, plain: readonly NamedField[], tagged: readonly NamedField[]): string {
    const lines: string[] = []
    for (const { name, field } of plain) {
      lines.push(`let v_${name} = v.${name}; if (v_${name} === undefined) v_${name} = ${this.#fallback(field)}`)
      if (name === 'errorMessage')
        lines.push(`if (v_${name}?.length > ${maxMessageLength}) v_${name} = v_${name}.slice(0, ${maxMessageLength})`)
      lines.push(this.#write(field, `v_${name}`))
    }
    if (!this.#flexible) return `${this.#function} e${id}(w, v) {\n${lines.join('\n')}\n}`
    if (tagged.length === 0) lines.push('w.uvarint(0)')
    else {
      for (const { name, field } of tagged) {
        lines.push(
          `const v_${name} = v.${name}, h_${name} = v_${name} !== undefined && ${this.#differs(field, `v_${name}`)}`,
        )
      }
      lines.push(`w.uvarint(${tagged.map(({ name }) => `(h_${name} ? 1 : 0)`).join(' + ')})`)
      for (const { name, field } of tagged) {
        lines.push(
          `if (h_${name}) { w.uvarint(${field.tag}); const outer = w; { const w = outer.inner(); ${this.#write(field, `v_${name}`)}; outer.embed(w) } }`,
        )
      }
    }
    return `${this.#function} e${id}(w, v) {\n${lines.join('\n')}\n}`
  }

  /**
   * Returns an expression that is true if a value differs from its default, in which case the tagged field is written.
   */
  #differs(field: Field, value: string): string {
    const { type, fallback } = field
    if (Array.isArray(fallback)) return `(${value} === null || ${value}.length > 0)`
    if (type.kind === 'struct' && fallback === undefined) {
      const inner = Object.entries(type.fields).filter(([, member]) => inRange(member.versions, this.#version))
      return `(${inner.map(([name, member]) => `(${value}.${name} !== undefined && ${this.#differs(member, `${value}.${name}`)})`).join(' || ')})`
    }
    if (fallback instanceof Buffer) return `(${value} === null || ${value}.length > 0)`
    return `${value} !== ${this.#fallback(field)}`
  }

  /** An expression for the field's default. */
  #fallback(field: Field): string {
    const { type, fallback } = field
    if (Array.isArray(fallback)) return '[]'
    if (fallback instanceof Buffer) return 'empty'
    if (type.kind === 'struct' && fallback === undefined) {
      return `{ ${Object.entries(type.fields)
        .map(([name, member]) => `${name}: ${this.#fallback(member)}`)
        .join(', ')} }`
    }
    return typeof fallback === 'bigint' ? `${fallback}n` : JSON.stringify(fallback)
  }

  /** Returns statements that declare a variable with the field's value. */
  #readInto(variable: string, field: Field): string {
    const { type } = field
    if (type.kind !== 'array') return `const ${variable} = ${this.#read(field)}`
    return this.#readArray(
      variable,
      type.element,
      inRange(field.nullable, this.#version),
      this.#flexible && !field.inflexible,
    )
  }

  #readArray(variable: string, element: FieldType, nullable: boolean, flexible: boolean): string {
    const count = `r.count(${flexible}, ${minimalBytes(element, this.#version, this.#flexible)})`
    const none = nullable ? `${variable} = null` : 'throw r.unexpectedNull()'
    const read = this.#readType(element, false, flexible)
    return `let ${variable} = []\n{ const n = ${count}; if (n < 0) ${none}; for (let i = 0; i < n; i++) ${variable}.push(${read}) }`
  }

  #read(field: Field): string {
    // In a tagged field, Kafka writes a null struct as 0 instead of -1.
    if (field.type.kind === 'struct' && this.#isTagged(field) && inRange(field.nullable, this.#version))
      return `(r.int8() <= 0 ? null : d${this.struct(field.type.fields)}(r))`
    return this.#readType(field.type, inRange(field.nullable, this.#version), this.#flexible && !field.inflexible)
  }

  #readType(type: FieldType, nullable: boolean, flexible: boolean): string {
    switch (type.kind) {
      case 'bool':
      case 'int8':
      case 'int16':
      case 'uint16':
      case 'int32':
      case 'uint32':
      case 'int64':
      case 'bits64':
      case 'float64':
      case 'uuid':
        return `r.${type.kind}()`
      case 'string':
        return `r.string(${flexible}, ${nullable})`
      case 'bytes':
      case 'records':
        return `r.${nullable ? 'nullableSized' : 'sized'}(${flexible})`
      case 'struct': {
        const id = this.struct(type.fields)
        return nullable ? `(r.int8() < 0 ? null : d${id}(r))` : `d${id}(r)`
      }
      case 'array': {
        const id = this.#structs++
        const read = this.#readArray('a', type.element, nullable, flexible)
        this.functions.push(`function d${id}(r) {\n${read}\nreturn a\n}`)
        return `d${id}(r)`
      }
      default:
        return unreachable(type)
    }
  }

  #write(field: Field, value: string): string {
    const nullable = inRange(field.nullable, this.#version)
    const write = this.#writeType(field.type, nullable, this.#flexible && !field.inflexible, value)
    if (!field.memoized) return write
    const id = this.#structs++
    this.functions.push(`const memo${id} = new WeakMap()
${this.#function} e${id}(w, ${value}) {\n${write}\n}
${this.#function} m${id}(outer, v) {
  let bytes = memo${id}.get(v)
  if (bytes === undefined) {
    if (v === null || !Object.isFrozen(v)) return ${this.#call}e${id}(outer, v)
    const w = outer.inner()
    ${this.#call}e${id}(w, v)
    memo${id}.set(v, (bytes = w.copy()))
  }
  outer.raw(bytes)
}`)
    return `${this.#call}m${id}(w, ${value})`
  }

  #writeType(type: FieldType, nullable: boolean, flexible: boolean, value: string): string {
    const short = type.kind === 'string'
    const onNull = nullable ? `w.length(-1, ${flexible}, ${short})` : 'throw w.unexpectedNull()'
    const orNull = (write: string) => `if (${value} === null) ${onNull}; else ${write}`
    switch (type.kind) {
      case 'bool':
      case 'int8':
      case 'int16':
      case 'uint16':
      case 'int32':
      case 'uint32':
      case 'int64':
      case 'bits64':
      case 'float64':
      case 'uuid':
        return `w.${type.kind}(${value})`
      case 'string':
        return orNull(`w.string(${value}, ${flexible})`)
      case 'bytes':
      case 'records':
        return orNull(`w.sized(${value}, ${flexible})`)
      case 'struct': {
        const id = this.struct(type.fields)
        return nullable
          ? `if (${value} === null) w.int8(-1); else { w.int8(1); ${this.#call}e${id}(w, ${value}) }`
          : `${this.#call}e${id}(w, ${value})`
      }
      case 'array': {
        // Nested arrays need different variable names.
        const item = `${value}_`
        const pause = this.#isStepwise && type.element.kind === 'struct' ? '; if (w.isStepDone()) yield' : ''
        const element = this.#writeType(type.element, false, flexible, item) + pause
        return orNull(
          `{ w.length(${value}.length, ${flexible}, false); for (const ${item} of ${value}) { ${element} } }`,
        )
      }
      default:
        return unreachable(type)
    }
  }
}

/** The minimum size of a value, which limits the number of elements that an array can have. */
export function minimalBytes(type: FieldType, version: number, flexible: boolean): number {
  switch (type.kind) {
    case 'bool':
    case 'int8':
      return 1
    case 'int16':
    case 'uint16':
      return 2
    case 'int32':
    case 'uint32':
      return 4
    case 'int64':
    case 'bits64':
    case 'float64':
      return 8
    case 'uuid':
      return 16
    case 'string':
      return flexible ? 1 : 2
    case 'bytes':
    case 'records':
    case 'array':
      return flexible ? 1 : 4
    case 'struct': {
      let sum = flexible ? 1 : 0
      for (const field of Object.values(type.fields)) {
        const isTagged = flexible && field.tag !== undefined && inRange(field.tagged, version)
        if (!inRange(field.versions, version) || isTagged) continue
        const isNullableStruct = field.type.kind === 'struct' && inRange(field.nullable, version)
        sum += isNullableStruct ? 1 : minimalBytes(field.type, version, flexible && !field.inflexible)
      }
      return Math.max(1, sum)
    }
    default:
      return unreachable(type)
  }
}
