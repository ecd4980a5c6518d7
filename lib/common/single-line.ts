/** Prevents log injection through text that a client has chosen, such as a group id. */

/** Escapes the characters that start a new line, or return to the start of the current one. */
export function singleLine(text: string): string {
  return text.replace(/[\n\r\v\f\u0085\u2028\u2029]/g, (character) =>
    character === '\n' ? '\\n' : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
