/** Decodes text files, such as config and topics files, in the encodings that editors commonly use. */

/** Encodings that are recognized. */
export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** Returns the encoding indicated by a UTF-16 byte-order mark, if there is one. */
export function markedUtf16([first, second]: Uint8Array): TextEncoding | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : undefined
}

/** Without a byte-order mark, UTF-16 is recognized by the zero byte of its first character. */
function encodingOf(bytes: Uint8Array): TextEncoding {
  return markedUtf16(bytes) ?? (bytes[0] === 0 ? 'utf-16be' : bytes[1] === 0 ? 'utf-16le' : 'utf-8')
}

/** Decodes a file, strips its byte-order mark and normalizes its line endings. Invalid bytes become U+FFFD. */
export function decodeTextFile(bytes: Uint8Array): { readonly text: string; readonly encoding: TextEncoding } {
  const encoding = encodingOf(bytes)
  return { text: new TextDecoder(encoding).decode(bytes).replace(/\r\n?/g, '\n'), encoding }
}
