/**
 * Rejects text in encodings that lib/common/text-file.ts does not recognize, and reports the line, because guessing
 * wrongly would silently corrupt names and data. Record input is arbitrary bytes, so it is treated as UTF-16 only if it
 * has a byte-order mark.
 */
import { isUtf8 } from 'node:buffer'
import { TextDecoder } from 'node:util'
import { decodeTextFile, markedUtf16 } from '../../common/text-file.ts'
import { type Failure, usageFailure } from './failure.ts'

/** Advice for text in an unknown encoding. */
export const encodingAdvice = 'Save it as UTF-8, or convert it, for example with "iconv -f WINDOWS-1252 -t UTF-8".'

/** The error text for a NUL character, which usually indicates UTF-16. */
export const nulProblem = 'has a NUL character; it may be UTF-16 without a byte-order mark'

/** The character that decoders substitute for invalid bytes. */
const replacement = '\uFFFD'

/** Decodes a text file. Throws Failure. */
export function decodeText(bytes: Buffer, file: string): string {
  const { text, encoding } = decodeTextFile(bytes)
  const problem = encoding === 'utf-8' ? utf8Problem(bytes) : undefined
  if (problem !== undefined) throw encodingFailure(`${file}: line ${problem.line} ${problem.text}.`)
  if (encoding !== 'utf-8' && text.includes(replacement))
    throw encodingFailure(`${file}: the text starts like UTF-16, but is not valid UTF-16.`)
  const nul = text.indexOf('\0')
  if (nul >= 0) throw encodingFailure(`${file}: line ${1 + lineFeeds(text.slice(0, nul))} ${nulProblem}.`)
  return text
}

/** Converts a UTF-16 stream with a byte-order mark to UTF-8, and passes other streams through. Throws Failure. */
export async function* utf16ToUtf8(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let decoder: TextDecoder | undefined
  let isStart = true
  let lines = 0
  for await (const chunk of input) {
    if (isStart) decoder = utf16Decoder(chunk)
    isStart = false
    if (decoder === undefined) yield chunk
    else {
      const text = decodeUtf16(decoder, chunk, `the text after line ${lines}`, true)
      lines += lineFeeds(text)
      yield Buffer.from(text)
    }
  }
  if (decoder !== undefined) decodeUtf16(decoder, Buffer.alloc(0), `the text after line ${lines}`)
}

/** A decoder for text that starts with the byte-order mark of UTF-16; undefined for other text. */
function utf16Decoder(start: Buffer): TextDecoder | undefined {
  const encoding = markedUtf16(start)
  return encoding === undefined ? undefined : new TextDecoder(encoding, { fatal: true })
}

function decodeUtf16(decoder: TextDecoder, bytes: Buffer, what: string, stream = false): string {
  try {
    return decoder.decode(bytes, { stream })
  } catch {
    throw encodingFailure(`${what} is not valid UTF-16, although the input starts with a UTF-16 byte-order mark.`)
  }
}

function encodingFailure(message: string): Failure {
  return usageFailure(message, encodingAdvice)
}

/** Finds the first line that is not valid UTF-8, with a description such as `is not UTF-8: byte E9 after "Am"`. */
export function utf8Problem(bytes: Buffer): { readonly line: number; readonly text: string } | undefined {
  if (isUtf8(bytes)) return undefined
  let end = 0
  for (const part of new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes).split(replacement)) {
    end += Buffer.byteLength(part)
    if (bytes.toString('utf8', end, end + 3) !== replacement || !isUtf8(bytes.subarray(end, end + 3))) break
    end += 3 // The input contains a literal U+FFFD, which is valid.
  }
  const valid = bytes.toString('utf8', 0, end)
  const before = valid.slice(valid.lastIndexOf('\n') + 1).slice(-20)
  const byte = bytes[end]?.toString(16).toUpperCase() ?? ''
  const text = before.includes('\0') ? nulProblem : `is not UTF-8: byte ${byte} after "${before}"`
  return { line: 1 + lineFeeds(valid), text }
}

function lineFeeds(text: string): number {
  return text.split('\n').length - 1
}
