/** Generates the JavaScript source of the codecs in message-codec.ts from the schemas of lib/common/message.ts. */
import { assert } from '../../common/assert.ts'
import type { Field, Fields, Members, Shape, Type } from '../../common/message.ts'

const wireTypes = { varint: 0, fixed64: 1, lengthDelimited: 2 } as const

/** The generated code for one field, or for one alternative of a `oneOf` field. */
interface Numbered {
  readonly number: number
  readonly write: string
  /** The `case` clauses that read the field, for the switch statement over tags. */
  readonly read: string
}

/** With `inSteps`, the write functions are generators, which yield whenever `w.isStepDone()` returns true. */
export type WriteMode = 'atOnce' | 'inSteps'

/** Generates the body of a function that takes `used` and the helpers as parameters and returns {write, read}. */
export function generateSource(
  type: Type,
  unknown: 'ignore' | 'refuse',
  mode: WriteMode = 'atOnce',
): { readonly source: string; readonly used: readonly unknown[] } {
  const generator = new Generator(unknown, mode)
  const id = generator.struct(type.shape)
  const source = `'use strict'\n${generator.functions.join('\n')}\nreturn { write: w${id}, read: r${id} }`
  return { source, used: generator.used }
}

class Generator {
  readonly functions: string[] = []
  readonly used: unknown[] = []
  readonly #unknown: 'ignore' | 'refuse'
  readonly #structs = new Map<string, Map<Shape, number>>()
  /** The source that declares a write function, calls one, and follows each item of a list. */
  readonly #syntax: { readonly declare: string; readonly call: string; readonly pause: string }
  #count = 0

  constructor(unknown: 'ignore' | 'refuse', mode: WriteMode) {
    this.#syntax =
      mode === 'inSteps'
        ? { declare: 'function*', call: 'yield* ', pause: '; if (w.isStepDone()) yield' }
        : { declare: 'function', call: '', pause: '' }
    this.#unknown = unknown
  }

  /**
   * Generates the functions wN(writer, value) and rN(reader, end) for a message, and returns N. `more` is the source of
   * constant properties to add to each decoded value.
   */
  struct(shape: Shape, more = ''): number {
    const ids = this.#structs.get(more) ?? new Map<Shape, number>()
    this.#structs.set(more, ids)
    const existingId = ids.get(shape)
    if (existingId !== undefined) return existingId
    const id = this.#count++
    ids.set(shape, id)
    switch (shape.kind) {
      case 'message': {
        const values = Object.keys(shape.fields).map((name) => `${name}: f_${name}`)
        this.#addMessage(id, shape.fields, (name) => `v.${name}`, `{ ${more}${values.join(', ')} }`)
        break
      }
      case 'oneOf':
        // Generate a `oneOf` as a message whose only fields are the alternatives. Its value is the alternative that is
        // present.
        this.#addMessage(id, { one: { shape, isOptional: false } }, () => 'v', 'f_one')
        break
      case 'mapped': {
        const inner = this.struct(shape.of.shape)
        const read = `${this.#use(shape.fromWire)}(r${inner}(r, end))`
        this.functions.push(
          `${this.#syntax.declare} w${id}(w, v) { ${this.#syntax.call}w${inner}(w, ${this.#use(shape.toWire)}(v)) }`,
          `function r${id}(r, end) { return ${more === '' ? read : `{ ${more}...${read} }`} }`,
        )
        break
      }
      case 'checked': {
        const inner = this.struct(shape.of.shape, more)
        this.functions.push(
          `const w${id} = w${inner}`,
          `function r${id}(r, end) { const v = r${inner}(r, end); ${this.#check(shape.problem, 'v')} return v }`,
        )
        break
      }
      default:
        throw new TypeError(`${shape.kind} is not a message type`)
    }
    return id
  }

  #check(problem: unknown, variable: string): string {
    return `{ const problem = ${this.#use(problem)}(${variable}); if (problem !== undefined) throw h.refused(problem) }`
  }

  #use(value: unknown): string {
    const index = this.used.indexOf(value)
    return `u[${index >= 0 ? index : this.used.push(value) - 1}]`
  }

  /**
   * Generates the functions of a message. `valueOf` returns the expression for a field to write, and `result` is the
   * expression for the decoded message.
   */
  #addMessage(id: number, fields: Fields, valueOf: (name: string) => string, result: string): void {
    const numbered = Object.entries(fields).flatMap(([name, field]) => this.#numbered(name, field, valueOf(name)))
    numbered.sort((a, b) => a.number - b.number)
    const locals = Object.entries(fields).map(([name, field]) => `f_${name} = ${absentValue(typeOf(field))}`)
    const checks = Object.entries(fields)
      .filter(([, field]) => mustBePresent(typeOf(field)))
      .map(([name]) => `if (f_${name} === undefined) throw h.missing(${JSON.stringify(name)})`)
    for (const [name, field] of Object.entries(fields)) {
      const { shape, isOptional } = typeOf(field)
      // Message fields are validated by their own read function.
      if (shape.kind === 'checked' && !isMessage(shape)) {
        const check = this.#check(shape.problem, `f_${name}`)
        checks.push(isOptional ? `if (f_${name} != null) ${check}` : check)
      }
    }
    const otherwise = this.#unknown === 'refuse' ? 'throw h.unknown(tag >>> 3)' : 'r.skipType(tag & 7)'
    this.functions.push(
      `${this.#syntax.declare} w${id}(w, v) {\n${numbered.map(({ write }) => write).join('\n')}\n}`,
      `function r${id}(r, end) {
if (end > r.len) throw h.overrun()
${locals.length === 0 ? '' : `let ${locals.join(', ')}`}
while (r.pos < end) {
const tag = r.tag()
switch (tag) {
${numbered.map(({ read }) => read).join('\n')}
default: ${otherwise}
}
}
if (r.pos !== end) throw h.overrun()
${checks.join('\n')}
return ${result}
}`,
    )
  }

  #numbered(name: string, field: Field, value: string): Numbered[] {
    if (!('shape' in field)) return [this.#one(name, field[0], field[1], value)]
    const { shape } = field
    assert(shape.kind === 'oneOf', `${name} has no number`)
    return this.#alternatives(name, shape.tag, shape.members, value)
  }

  #alternatives(name: string, tag: string, members: Members, value: string): Numbered[] {
    return Object.entries(members).map(([member, [number, type]]) => {
      const key = JSON.stringify(member)
      const id = this.struct(type.shape, `${tag}: ${key}, `)
      const wire = tagOf(number, 'lengthDelimited')
      return {
        number,
        write: `if (${value}?.${tag} === ${key}) { w.uint32(${wire}).fork(); ${this.#syntax.call}w${id}(w, ${value}); w.ldelim() }`,
        read: `case ${wire}: f_${name} = r${id}(r, r.size() + r.pos); break`,
      }
    })
  }

  #one(name: string, number: number, type: Type, value: string): Numbered {
    const { shape } = type
    if (shape.kind === 'list') return this.#repeated(name, number, shape.of, value)
    const wire = wireTypeOf(shape)
    const write = this.#write(shape, 'x', tagOf(number, wire))
    const absent = type.isOptional ? String(type.absent) : defaultOf(shape)
    return {
      number,
      write: `{ const x = ${value}; ${absent === undefined ? write : `if (x !== ${absent}) { ${write} }`} }`,
      read: `case ${tagOf(number, wire)}: f_${name} = ${this.#read(shape, type.isOptional)}; break`,
    }
  }

  /**
   * Generates a repeated field. Numbers are written packed, but the reader also accepts them unpacked, as protobuf
   * requires.
   */
  #repeated(name: string, number: number, of: Type, value: string): Numbered {
    const { shape } = of
    const wire = wireTypeOf(shape)
    const items = `const a = f_${name} === h.none ? [] : f_${name}`
    const add = `a.push(${this.#read(shape)})`
    const readUnpacked = `case ${tagOf(number, wire)}: { ${items}; ${add}; f_${name} = a; break }`
    if (wire === 'lengthDelimited')
      return {
        number,
        write: `for (const x of ${value}) { ${this.#write(shape, 'x', tagOf(number, wire))}${this.#syntax.pause} }`,
        read: readUnpacked,
      }
    const packed = tagOf(number, 'lengthDelimited')
    return {
      number,
      write: `if (${value}.length > 0) { w.uint32(${packed}).fork(); for (const x of ${value}) { ${this.#write(shape, 'x')} } w.ldelim() }`,
      // slice() drops the array's spare capacity, because the image of a large cluster holds millions of these lists.
      read: `case ${packed}: { const e = r.size() + r.pos; if (e > end) throw h.overrun(); ${items}; while (r.pos < e) ${add}; if (r.pos !== e) throw h.overrun(); f_${name} = a.slice(); break }\n${readUnpacked}`,
    }
  }

  /** Returns the statements that write a variable, preceded by `tag` if one is given. */
  #write(shape: Shape, variable: string, tag?: number): string {
    const writer = tag === undefined ? 'w' : `w.uint32(${tag})`
    if (isMessage(shape))
      return `${writer}.fork(); ${this.#syntax.call}w${this.struct(shape)}(w, ${variable}); w.ldelim()`
    switch (shape.kind) {
      case 'string':
        // protobufjs would write a lone surrogate as invalid UTF-8, which no node could read.
        return `${writer}.string(${variable}.toWellFormed())`
      case 'bool':
      case 'uint32':
      case 'sint32':
      case 'double':
        return `${writer}.${shape.kind}(${variable})`
      // A small value has the same encoding as a 32-bit integer, which protobufjs writes without allocating.
      case 'uint64':
        return `${variable} >>> 0 === ${variable} ? ${writer}.uint32(${variable}) : ${writer}.uint64(${variable})`
      case 'sint64':
        return `(${variable} | 0) === ${variable} ? ${writer}.sint32(${variable}) : ${writer}.sint64(${variable})`
      case 'words':
        return `${writer}.string(${variable})`
      case 'codes':
        return `${writer}.uint32(${this.#use(shape.codes)}[${variable}])`
      case 'checked':
        return this.#write(shape.of.shape, variable, tag)
      default:
        throw new TypeError(`a list of ${shape.kind}: use boxedList`)
    }
  }

  #read(shape: Shape, isOptional = false): string {
    if (isMessage(shape)) return `r${this.struct(shape)}(r, r.size() + r.pos)`
    switch (shape.kind) {
      case 'string':
        return 'r.stringVerify()'
      case 'bool':
      case 'uint32':
      case 'sint32':
      case 'double':
        return `r.${shape.kind}()`
      case 'uint64':
      case 'sint64':
        return `h.${shape.kind}(r)`
      case 'words':
        return `h.wordAt(${this.#use(shape.words)}, ${JSON.stringify(shape.otherwise)}, r.stringVerify())`
      case 'codes':
        return `h.${isOptional ? 'nameOf' : 'knownNameOf'}(${this.#use(shape.codes)}, r.uint32())`
      case 'checked':
        return this.#read(shape.of.shape, isOptional)
      default:
        throw new TypeError(`a list of ${shape.kind}: use boxedList`)
    }
  }
}

const typeOf = (field: Field): Type => ('shape' in field ? field : field[1])

const tagOf = (number: number, wire: keyof typeof wireTypes): number => (number << 3) | wireTypes[wire]

const isMessage = (shape: Shape): boolean =>
  shape.kind === 'checked' ? isMessage(shape.of.shape) : ['message', 'oneOf', 'mapped'].includes(shape.kind)

function wireTypeOf(shape: Shape): keyof typeof wireTypes {
  const { kind } = shape
  if (kind === 'checked') return wireTypeOf(shape.of.shape)
  if (kind === 'double') return 'fixed64'
  return ['bool', 'uint32', 'sint32', 'uint64', 'sint64', 'codes'].includes(kind) ? 'varint' : 'lengthDelimited'
}

/** Returns protobuf's default value, which is omitted on the wire, or undefined for a type without a default. */
function defaultOf(shape: Shape): string | undefined {
  switch (shape.kind) {
    case 'string':
      return "''"
    case 'bool':
      return 'false'
    case 'uint32':
    case 'sint32':
    case 'uint64':
    case 'sint64':
    case 'double':
      return '0'
    case 'checked':
      return defaultOf(shape.of.shape)
    default:
      return undefined
  }
}

function absentValue(type: Type): string {
  if (type.isOptional) return String(type.absent)
  return type.shape.kind === 'list' ? 'h.none' : (defaultOf(type.shape) ?? 'undefined')
}

const mustBePresent = (type: Type): boolean =>
  !type.isOptional && type.shape.kind !== 'list' && defaultOf(type.shape) === undefined
