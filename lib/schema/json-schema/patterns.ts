/**
 * Translates patterns to JavaScript's Unicode mode, which the validator uses. Schemas are written for Java, Python or
 * JavaScript's default mode, all of which accept more syntax.
 */

/** Java's classes of ASCII characters, such as `\p{Alpha}`. */
const posixClasses = new Map(
  Object.entries({
    Lower: 'a-z',
    Upper: 'A-Z',
    ASCII: '\\0-\\x7f',
    Alpha: 'a-zA-Z',
    Digit: '0-9',
    Alnum: 'a-zA-Z0-9',
    Punct: '!-\\/:-@\\[-`{-~',
    Graph: '!-~',
    Print: ' -~',
    Blank: ' \\t',
    XDigit: '0-9a-fA-F',
    Space: ' \\t-\\r',
  }),
)
const anchors = new Map(Object.entries({ '\\A': '(?<![^])', '\\z': '(?![^])', '\\Z': '(?=\\n?(?![^]))' }))

const escape = String.raw`\\(?:[pPu]\{[^}]*\}|u[\da-fA-F]{4}|x[\da-fA-F]{2}|k<\w+>|c[a-zA-Z]|[^])`
const classItem = new RegExp(`(${escape}|[^])(?:-(${escape}|[^]))?`, 'gu')
const token = new RegExp(
  String.raw`${escape}|\[(?:\\[^]|[^\]\\])*\]|(?:[*+?]|\{\d+(?:,\d*)?\})[+?]?|\(\?(?:P?<\w+>|[:=!>]|<[=!])|[^]`,
  'gu',
)

/** Returns an equivalent pattern for Unicode mode. Syntax that has no equivalent is left as it is. */
export function unicodePattern(pattern: string): string {
  const [prefix = '', flags = ''] = /^\^?\(\?([imsu]+)\)/.exec(pattern) ?? []
  const rest = (prefix.startsWith('^') ? '^' : '') + pattern.slice(prefix.length)
  const quoted = rest.replace(
    /\\Q([^]*?)(?:\\E|$)|\\[^]/g,
    (all, text?: string) => text?.replace(/[^\w\u0080-\uffff]/g, '\\$&') ?? all,
  )
  return quoted.replace(token, (part) => translate(part, flags))
}

function translate(part: string, flags: string): string {
  const posix = posixClass(part)
  if (posix !== undefined) return `[${posix}]`
  if (part.startsWith('\\')) return anchors.get(part) ?? escaped(part)
  if (part.length > 1 && part.startsWith('[')) return characterClass(part, flags)
  // Possessive quantifiers and atomic groups become ordinary ones, which accept at least the same values.
  if (/^[*+?{].*\+$/.test(part)) return part.slice(0, -1)
  if (part === '(?>') return '(?:'
  if (part.startsWith('(?')) return part.replace('(?P<', '(?<')
  if (part === '{' || part === '}' || part === ']') return `\\${part}`
  if (part === '.' && flags.includes('s')) return '[^]'
  if (flags.includes('m') && (part === '^' || part === '$')) return part === '^' ? '(?<!.)' : '(?!.)'
  return flags.includes('i') && otherCase(part) !== '' ? `[${part}${otherCase(part)}]` : part
}

function posixClass(part: string): string | undefined {
  return part.startsWith('\\p{') ? posixClasses.get(part.slice(3, -1)) : undefined
}

/** Rewrites a needless escape such as `\_`, which Unicode mode rejects, as a `\u` escape. */
function escaped(part: string): string {
  return /^\\[^\da-zA-Z^$\\.*+?()[\]{}|/]$/.test(part) ? `\\u${part.charCodeAt(1).toString(16).padStart(4, '0')}` : part
}

function otherCase(character: string): string {
  const other = character === character.toLowerCase() ? character.toUpperCase() : character.toLowerCase()
  return other === character || other.length !== character.length ? '' : other
}

function characterClass(text: string, flags: string): string {
  const start = text.startsWith('[^') ? 2 : 1
  const isSet = (item: string): boolean => /^\\[dDsSwWpP]/.test(item)
  const one = (item: string): string => posixClass(item) ?? (item === '-' || item === '^' ? `\\${item}` : escaped(item))
  const inOtherCase = (item: string): string => (flags.includes('i') && !item.startsWith('\\') ? otherCase(item) : '')
  const items = text.slice(start, -1).replace(classItem, (_, from: string, to?: string) => {
    if (to === undefined) return one(from) + inOtherCase(from)
    // Next to a class such as \w, a hyphen is an ordinary character.
    if (isSet(from) || isSet(to)) return `${one(from)}\\-${one(to)}${inOtherCase(from)}${inOtherCase(to)}`
    const [low, high] = [inOtherCase(from), inOtherCase(to)]
    return `${one(from)}-${one(to)}${low !== '' && low <= high ? `${low}-${high}` : ''}`
  })
  return `${text.slice(0, start)}${items}]`
}
