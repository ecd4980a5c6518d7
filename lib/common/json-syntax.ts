/**
 * Describes syntax errors in JSON. The messages of `JSON.parse` are not used, because they often lack a position, and
 * they quote the surrounding text, which may contain a password.
 */

/** The token that must come next. A state with "first" also allows the end of an empty object or array. */
type Expected = 'value' | 'first value' | 'name' | 'first name' | 'colon' | 'comma'

interface Problem {
  readonly position: number
  readonly reason: string
}

const space = /[ \t\r\n]*/y
const literal = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y
const escape = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y

/** Describes the first error in text that `JSON.parse` has rejected, starting with its line and column. */
export function describeJsonError(text: string): string {
  const { position, reason } = findProblem(text)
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

function findProblem(text: string): Problem {
  const closers: string[] = []
  let expected: Expected = 'value'
  let previous = 0
  for (let position = skip(space, text, 0); ; position = skip(space, text, position)) {
    const [character, closer, start] = [text[position], closers.at(-1), position]
    const isClosing = closer !== undefined && character === closer
    const isValue: boolean = expected.endsWith('value')
    if (isClosing && text[previous] === ',')
      return { position: previous, reason: `remove the comma before "${closer}"` }
    if (isClosing && (expected === 'comma' || expected.startsWith('first'))) {
      closers.pop()
      expected = 'comma'
    } else if (expected === 'comma' && character === ',' && closer !== undefined)
      expected = closer === '}' ? 'name' : 'value'
    else if (expected === 'colon' && character === ':') expected = 'value'
    else if (isValue && (character === '{' || character === '[')) {
      closers.push(character === '{' ? '}' : ']')
      expected = character === '{' ? 'first name' : 'first value'
    } else if (character === '"' && (isValue || expected.endsWith('name'))) {
      const end = endOfString(text, position)
      if (typeof end !== 'number') return end
      position = end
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

/** Returns the position of the quote that closes a string. */
function endOfString(text: string, start: number): number | Problem {
  for (let position = start + 1; ;) {
    const character = text[position] ?? '\n'
    if (character === '"') return position
    if (character === '\n' || character === '\r') return { position: start, reason: 'the string has no closing quote' }
    if (character < ' ') return { position, reason: 'escape the control character, for example as \\t' }
    const next = character === '\\' ? skip(escape, text, position) : position + 1
    if (next === position) return { position, reason: 'write a backslash as \\\\' }
    position = next
  }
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
