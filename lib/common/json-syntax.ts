/**
 * Describes syntax errors in JSON. The messages of `JSON.parse` are not used, because they often lack a position, and
 * they quote the surrounding text, which may contain a password.
 */

import { complete, type Steps } from './steps.ts'

/** The token that must come next. A state with "first" also allows the end of an empty object or array. */
type Expected = 'value' | 'first value' | 'name' | 'first name' | 'colon' | 'comma'

interface Problem {
  readonly position: number
  readonly reason: string
}

const space = /[ \t\r\n]*/y
const literal = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y
/** A part of a string's valid content. It is bounded, so that a long string takes several steps. */
const stringPart = /(?:[^"\\\0-\x1f]{1,256}|\\(?:["\\/bfnrt]|u[\da-fA-F]{4})){0,1024}/y
const tokensPerStep = 2048

/** Describes the first error in text that `JSON.parse` has rejected, starting with its line and column. */
export function describeJsonError(text: string): string {
  const result = complete(checkJson(text))
  return typeof result === 'string' ? result : 'line 1, column 1: the text is too large or too deeply nested'
}

/**
 * Checks text without building its values, which can take a hundred times its size. Returns the number of values, or
 * the description of the first error. `onName` gets each property name as it is written.
 */
export function* checkJson(text: string, onName?: (name: string) => void): Steps<number | string> {
  const result = yield* scan(text, onName)
  return typeof result === 'number' ? result : describe(text, result)
}

function describe(text: string, { position, reason }: Problem): string {
  let line = 1
  let lineStart = 0
  for (let end = text.indexOf('\n'); end >= 0 && end < position; end = text.indexOf('\n', lineStart)) {
    line++
    lineStart = end + 1
  }
  return `line ${line}, column ${position - lineStart + 1}: ${reason}`
}

/** Returns the position after a match at `position`, or `position` itself if there is none. */
function skip(pattern: RegExp, text: string, position: number): number {
  pattern.lastIndex = position
  return pattern.test(text) ? pattern.lastIndex : position
}

function* scan(text: string, onName: ((name: string) => void) | undefined): Steps<number | Problem> {
  /** For each open object or array, whether it is an object. */
  const isObject = new Uint8Array(text.length)
  let expected: Expected = 'value'
  let [depth, previous, values, tokens] = [0, 0, 0, 0]
  for (let position = skip(space, text, 0); ; position = skip(space, text, position)) {
    if (++tokens % tokensPerStep === 0) yield
    const character = text[position]
    const closer = depth === 0 ? undefined : isObject[depth - 1] === 1 ? '}' : ']'
    const start = position
    if (character === undefined && closer === undefined && expected === 'comma') return values
    const isClosing = closer !== undefined && character === closer
    const isValue: boolean = expected === 'value' || expected === 'first value'
    if (isValue && !isClosing) values++
    if (isClosing && text[previous] === ',')
      return { position: previous, reason: `remove the comma before "${closer}"` }
    if (isClosing && (expected === 'comma' || expected.startsWith('first'))) {
      depth--
      expected = 'comma'
    } else if (expected === 'comma' && character === ',' && closer !== undefined)
      expected = closer === '}' ? 'name' : 'value'
    else if (expected === 'colon' && character === ':') expected = 'value'
    else if (isValue && (character === '{' || character === '[')) {
      isObject[depth++] = character === '{' ? 1 : 0
      expected = character === '{' ? 'first name' : 'first value'
    } else if (character === '"' && (isValue || expected.endsWith('name'))) {
      position = skip(stringPart, text, position + 1)
      if (text[position] !== '"') position = yield* endOfContent(text, position)
      if (text[position] !== '"') return stringProblem(text, start, position)
      if (!isValue) onName?.(text.slice(start + 1, position))
      expected = isValue ? 'comma' : 'colon'
    } else {
      if (isValue) position = skip(literal, text, position) - 1
      if (!isValue || position < start) return { position: start, reason: unexpected(character, expected, closer) }
      expected = 'comma'
    }
    previous = start
    position++
  }
}

/** Returns the position after the valid content of a string. */
function* endOfContent(text: string, start: number): Steps<number> {
  for (let position = start; ; yield) {
    const next = skip(stringPart, text, position)
    if (next === position) return position
    position = next
  }
}

function stringProblem(text: string, start: number, position: number): Problem {
  const character = text[position] ?? '\n'
  if (character === '\n' || character === '\r') return { position: start, reason: 'the string has no closing quote' }
  if (character < ' ') return { position, reason: 'escape the control character, for example as \\t' }
  return { position, reason: 'write a backslash as \\\\' }
}

function unexpected(character: string | undefined, expected: Expected, closer: string | undefined): string {
  if (character === undefined) return closer === undefined ? 'the text is empty' : `the closing "${closer}" is missing`
  if (character === '/' || character === '#') return 'JSON does not allow comments'
  if ("'‘’“”".includes(character)) return 'use straight double quotes'
  if (expected === 'comma') return closer === undefined ? 'expected the end of the text' : `expected "," or "${closer}"`
  if (expected === 'colon') return 'expected ":"'
  return expected.endsWith('name')
    ? 'expected a name in double quotes'
    : 'expected a value; a string needs double quotes'
}
