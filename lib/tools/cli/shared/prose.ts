/** Wraps messages between words, because a terminal would break them at any character. */
import { stripVTControlCharacters as plain } from 'node:util'

/** A word with the spaces before it. A quoted command counts as one word, so that it can be copied. */
const words = / *(?:"samsa [^"]*"|[^ ])+/g

/** Wraps the lines that end like a sentence. Tables, addresses and commands do not, so they stay as they are. */
export function wrapProse(text: string, width: number): string {
  if (text.length <= width) return text
  const isLongProse = (line: string): boolean => line.length > width && /[.:?]\)?$/.test(line)
  return text
    .split('\n')
    .map((line) => (isLongProse(plain(line)) ? wrapLine(line, width) : line))
    .join('\n')
}

function wrapLine(line: string, width: number): string {
  const indent = ' '.repeat(plain(line).search(/\S/) + 2)
  const lines: string[] = []
  let current = ''
  for (const word of line.match(words) ?? []) {
    if (current === '' || plain(current + word).length <= width) current += word
    else {
      lines.push(current)
      current = indent + word.trimStart()
    }
  }
  return [...lines, current].join('\n')
}
