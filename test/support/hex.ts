/** Golden bytes in a readable notation. */

/** Parses hexadecimal digits, ignoring white space and line comments. */
export function hex(text: string): Buffer {
  return Buffer.from(text.replace(/\/\/.*$/gm, '').replace(/\s+/g, ''), 'hex')
}
