/** Escaping for names that clients have chosen, which may contain any character. */

const escapes: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r' }

/** Escapes the characters that are invisible or could forge a line, except spaces: `orders\r`, `a\u200B`. */
export function printable(text: string): string {
  return text.replace(
    /(?! )[\p{Cc}\p{Cf}\p{Z}\p{DI}]/gu,
    (character) => escapes[character] ?? `\\u${codePointText(character)}`,
  )
}

/** Formats the code point of a character, such as `200B`. */
export function codePointText(character: string): string {
  return (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
}
