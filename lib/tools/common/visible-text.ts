/** Reveals invisible and look-alike characters in names, such as no-break spaces and `\r`. */
import { codePointText, printable } from '../../common/printable.ts'

/** Like `printable`, for text that may have several lines. */
export function visible(text: string): string {
  return text.replace(/[^\n]+/g, printable)
}

/** Describes the first character that is not allowed in a topic name. Returns undefined if there is none. */
export function invalidInTopic(name: string): string | undefined {
  const characters = [...name]
  const index = characters.findIndex((character) => !/[\w.-]/.test(character))
  const wrong = characters[index]
  return wrong === undefined
    ? undefined
    : `character ${index + 1} is "${visible(wrong)}" (U+${codePointText(wrong)}), not a letter from a to z, a digit, ".", "_" or "-"`
}
