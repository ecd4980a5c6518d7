/** Splits the text of a .proto file into tokens. */
import { SchemaError } from '../errors.ts'
import { maxNameLength } from '../limits.ts'

const ignored = /(?:[\s\uFEFF]+|\/\/[^\n]*|\/\*[^]*?\*\/)/y
const token =
  /[A-Za-z_]\w*|0[xX][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[fF]?|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|[-+=;,.:{}[\]()<>/]/y
const escapes: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13 }

/** A cursor over the tokens of a file. Its methods throw SchemaError. */
export class Tokens {
  readonly #text: string
  #start = 0
  #current = ''

  constructor(text: string) {
    this.#text = text
    this.next()
  }

  /** The next token, or an empty string at the end of the file. */
  get current(): string {
    return this.#current
  }

  /** Consumes a token, and returns it. */
  next(): string {
    const consumed = this.#current
    this.#start += consumed.length
    for (ignored.lastIndex = this.#start; ignored.test(this.#text);) this.#start = ignored.lastIndex
    token.lastIndex = this.#start
    this.#current = token.exec(this.#text)?.[0] ?? ''
    if (this.#current === '' && this.#start < this.#text.length)
      throw this.error(`unexpected character ${JSON.stringify(this.#text.charAt(this.#start))}`)
    return consumed
  }

  /** Consumes the next token if it is `text`. */
  skip(text: string): boolean {
    return this.#current === text && this.next() === text
  }

  expect(text: string): void {
    if (!this.skip(text)) throw this.expected(`"${text}"`)
  }

  identifier(): string {
    if (!/^[A-Za-z_]/.test(this.#current)) throw this.expected('a name')
    if (this.#current.length > maxNameLength) throw this.error(`a name is longer than ${maxNameLength} characters`)
    return this.next()
  }

  /** Reads a name that may have dots, including a leading dot. */
  qualifiedName(): string {
    let name = (this.skip('.') ? '.' : '') + this.identifier()
    while (this.skip('.')) name += `.${this.identifier()}`
    return name
  }

  integer(min: number, max: number): number {
    const sign = this.skip('-') ? -1 : 1
    const value = sign * Number(integerOf(this.#current) ?? Number.NaN)
    if (!(value >= min && value <= max)) throw this.expected(`an integer from ${min} to ${max}`)
    this.next()
    return value + 0
  }

  get isAtString(): boolean {
    return /^["']/.test(this.#current)
  }

  /** Reads adjacent string literals as bytes. */
  bytes(): Buffer {
    if (!this.isAtString) throw this.expected('a string')
    const parts: Buffer[] = []
    while (this.isAtString) parts.push(unescaped(this.next().slice(1, -1)))
    return Buffer.concat(parts)
  }

  expected(what: string): SchemaError {
    const found = this.#current === '' ? 'the end of the file' : JSON.stringify(this.#current.slice(0, 40))
    return this.error(`expected ${what}, but found ${found}`)
  }

  error(problem: string): SchemaError {
    return new SchemaError(`Line ${this.#text.slice(0, this.#start).split('\n').length}: ${problem}.`)
  }
}

/** Parses a decimal, octal or hexadecimal integer. */
export function integerOf(text: string): bigint | undefined {
  if (/^0[0-7]{1,30}$/.test(text)) return BigInt(`0o${text}`)
  return /^(?:\d{1,30}|0[xX][\da-fA-F]{1,30})$/.test(text) ? BigInt(text) : undefined
}

function unescaped(literal: string): Buffer {
  const pieces = literal.matchAll(/\\(?:[xX]([\da-fA-F]{1,2})|([0-7]{1,3})|u([\da-fA-F]{4})|(.))|[^\\]+/gu)
  return Buffer.concat(
    Array.from(pieces, ([text, hex, octal, unicode, other]) => {
      if (hex !== undefined || octal !== undefined) return Buffer.of(Number.parseInt(hex ?? octal ?? '', hex ? 16 : 8))
      if (unicode !== undefined) return Buffer.from(String.fromCharCode(Number.parseInt(unicode, 16)))
      const control = escapes[other ?? '']
      return control === undefined ? Buffer.from(other ?? text) : Buffer.of(control)
    }),
  )
}

/** Escapes bytes for a string literal, as protoc does in the default value of a bytes field. */
export function escapedBytes(bytes: Buffer): string {
  return bytes.toString('latin1').replace(/[^ !#-&(-[\]-~]/g, (character) => {
    const named = { '\n': 'n', '\r': 'r', '\t': 't', '"': '"', "'": "'", '\\': '\\' }[character]
    return `\\${named ?? character.charCodeAt(0).toString(8).padStart(3, '0')}`
  })
}

/** Formats text as a string literal. */
export function stringLiteral(text: string): string {
  return `"${text.replace(/[^ !#-[\]-~\u0080-\uffff]/g, (character) => escapedBytes(Buffer.from(character)))}"`
}
