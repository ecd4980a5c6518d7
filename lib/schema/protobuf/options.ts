/** Converts options between .proto text and descriptors. Their values are in Protobuf's text format. */
import { create, type DescMessage, fromBinary, type Message, type Registry, toBinary } from '@bufbuild/protobuf'
import { fromText, toText } from '@bufbuild/protobuf/txtpb'
import { type UninterpretedOption, UninterpretedOptionSchema } from '@bufbuild/protobuf/wkt'
import { maxNesting } from '../../values/json-tree.ts'
import type { Tokens } from './tokens.ts'

/** An options message, such as `FieldOptions`. */
export interface Options extends Message {
  uninterpretedOption: UninterpretedOption[]
}

/** An option as it was written. */
export interface WrittenOption {
  /** The parts of the name. Extensions are in parentheses. */
  readonly path: readonly string[]
  readonly value: string
}

/** The options of one declaration. They can be interpreted only after the extensions in the file are known. */
export interface PendingOptions {
  readonly owner: { options?: Message | undefined }
  readonly schema: DescMessage
  /** The names of the enclosing messages, each with a leading dot. */
  readonly scope: string
  readonly options: WrittenOption[]
}

/** Reads an option's name and the following "=". */
export function parseOptionName(tokens: Tokens): string[] {
  const path: string[] = []
  do {
    if (path.length >= maxNesting) throw tokens.error('the name of the option is too long')
    const isExtension = tokens.skip('(')
    path.push(isExtension ? `(${tokens.qualifiedName()})` : tokens.identifier())
    if (isExtension) tokens.expect(')')
  } while (tokens.skip('.'))
  tokens.expect('=')
  return path
}

/** Reads an option's value, which is a scalar, a message in braces or a list. */
export function parseOptionValue(tokens: Tokens): string {
  const parts: string[] = []
  let depth = 0
  let isComplete = false
  while (!isComplete) {
    if (tokens.current === '' || (depth === 0 && /^[;,\]}]$/.test(tokens.current))) throw tokens.expected('a value')
    const isString = tokens.isAtString
    const part = tokens.next()
    if (part === '{' || part === '[') depth++
    if (part === '}' || part === ']') depth--
    if (part !== '+') parts.push(/^[-./]$/.test(parts.at(-1) ?? '') || /^[.:,/]$/.test(part) ? '' : ' ', part)
    isComplete = depth === 0 && part !== '-' && part !== '+' && !(isString && tokens.isAtString)
  }
  return parts.join('').trim()
}

/**
 * Sets a declaration's options. An option whose definition is unknown is kept as text, because Confluent's registry
 * accepts such options too. `resolve` returns the full name of an extension.
 */
export function interpretOptions(
  { owner, schema, options }: PendingOptions,
  registry: Registry,
  resolve: (name: string) => string | undefined,
): void {
  const uninterpreted: UninterpretedOption[] = []
  const encoded = options.flatMap(({ path, value }) => {
    const names = path.map((part) => (part.startsWith('(') ? `[${resolve(part.slice(1, -1)) ?? ''}]` : part))
    try {
      const text = `${names.join(' { ')}: ${value}${' }'.repeat(names.length - 1)}`
      return [toBinary(schema, fromText(schema, text, { registry }))]
    } catch {
      const name = path.map((part) => ({ namePart: part.replace(/[()]/g, ''), isExtension: part.startsWith('(') }))
      uninterpreted.push(create(UninterpretedOptionSchema, { name, aggregateValue: value }))
      return []
    }
  })
  // Concatenated messages are merged, which combines options that set different fields of one extension.
  const merged = fromBinary(schema, Buffer.concat(encoded)) as Options
  merged.uninterpretedOption = uninterpreted
  owner.options = merged
}

/** Returns each option as `name = value`. */
export function optionTexts(schema: DescMessage, options: Options | undefined, registry: Registry): string[] {
  if (options === undefined) return []
  const interpreted: Options = { ...options, uninterpretedOption: [] }
  // In the text format, only the first and the last line of a top-level field are not indented.
  const lines = toText(schema, interpreted, { registry })
    .replace(/\n(?: +|(?=\}))/g, ' ')
    .split('\n')
  return [
    ...lines.filter((line) => line !== '').map((line) => line.replace(/^\[(.*?)\]/, '($1)').replace(': ', ' = ')),
    ...options.uninterpretedOption.map(({ name, aggregateValue }) => {
      const path = name.map(({ namePart, isExtension }) => (isExtension ? `(${namePart})` : namePart))
      return `${path.join('.')} = ${aggregateValue}`
    }),
  ]
}
