/** Translates Java's regular expressions, many of which JavaScript would accept with another meaning. */

const spaces = String.raw` \t-\r`
/** Java's POSIX classes, which cover only ASCII. */
const posixClasses: ReadonlyMap<string, string> = new Map([
  ['Lower', 'a-z'],
  ['Upper', 'A-Z'],
  ['Alpha', 'a-zA-Z'],
  ['Digit', '0-9'],
  ['Alnum', 'a-zA-Z0-9'],
  ['XDigit', '0-9a-fA-F'],
  ['Space', spaces],
])
const token = /\\[pP]\{[^}]*\}|\\x\{|\\.|\(\?[^:=!<]|[*+?}]\+|\{\d+(?:,\d*)?\}\+?|\[\^?\]?|&&|./gsu

/** Returns the equivalent of a pattern for the flag `u`, or its first construct that has none. */
export function translatePattern(pattern: string): string | { readonly unsupported: string } {
  let source = ''
  let isInClass = false
  let followsSet = false
  for (const [text] of pattern.matchAll(token)) {
    const translated = translate(text, isInClass)
    if (translated === undefined) return { unsupported: text }
    // After a set such as \w, Java takes a hyphen literally.
    source += isInClass && followsSet && text === '-' ? '\\-' : translated
    followsSet = /^\\[dswp]/i.test(text)
    isInClass = isInClass ? text !== ']' : text.startsWith('[')
  }
  return source
}

function translate(text: string, isInClass: boolean): string | undefined {
  if (text.startsWith('\\')) return translateEscape(text, isInClass)
  if (text.startsWith('[')) return isInClass || text.endsWith(']') ? undefined : text
  if (isInClass) return text === '&&' || text === '(?]' ? undefined : text
  // These are flags, atomic groups and possessive quantifiers.
  if (text.startsWith('(?') || (text.length > 1 && text.endsWith('+'))) return undefined
  return text === ']' || text === '}' ? `\\${text}` : text
}

function translateEscape(text: string, isInClass: boolean): string | undefined {
  const [, letter, name = ''] = /^\\([pP])\{(.*)\}$/.exec(text) ?? []
  const set = /^\\s$/i.test(text) ? spaces : posixClasses.get(name)
  if (set !== undefined && (text === '\\s' || letter === 'p')) return isInClass ? set : `[${set}]`
  if (set !== undefined) return isInClass ? undefined : `[^${set}]`
  if (letter !== undefined) return /^[LMNPSZC][a-z]?$/.test(name) ? text : undefined
  if (!/^\\[a-zA-Z\d]/.test(text)) return `\\u{${text.codePointAt(1)?.toString(16)}}`
  if (text === '\\A' || text === '\\z') return text === '\\A' ? '^' : '$'
  return /^\\[dDwWbBtnrfxuk1-9]$/.test(text) ? text : undefined
}
