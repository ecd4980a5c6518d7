/** Reveals invisible and look-alike characters in names, such as no-break spaces and `\r`. */

const escapes: Readonly<Record<string, string>> = { '\t': '\\t', '\r': '\\r' }

/** Escapes characters that a terminal does not show, except spaces and line feeds: `orders\r`, `a\u200B`. */
export function visible(text: string): string {
  return text.replace(
    /(?![ \n])[\p{Cc}\p{Cf}\p{Z}\p{DI}]/gu,
    (character) => escapes[character] ?? `\\u${code(character)}`,
  )
}

/** Describes the first character that is not allowed in a topic name. Returns undefined if there is none. */
export function invalidInTopic(name: string): string | undefined {
  const characters = [...name]
  const index = characters.findIndex((character) => !/[\w.-]/.test(character))
  const wrong = characters[index]
  return wrong === undefined
    ? undefined
    : `character ${index + 1} is "${visible(wrong)}" (U+${code(wrong)}), not a letter from a to z, a digit, ".", "_" or "-"`
}

function code(character: string): string {
  return (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
}
