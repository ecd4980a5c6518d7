/** Formats keys and values for display, without changing the stored bytes. */
import type { BytesJson } from '../../../client/consumer/record-json.ts'

/** Returns the stored bytes of a key or value. */
export function bytesOf(value: BytesJson): Uint8Array<ArrayBuffer> {
  if (value === null) return new Uint8Array()
  if (typeof value === 'string') return new TextEncoder().encode(value)
  return Uint8Array.from(atob(value.base64), (character) => character.charCodeAt(0))
}

/** Encodes bytes as base64 for the clipboard, which accepts only text. */
export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}

/**
 * Returns a value if it is readable text. Returns undefined for binary data that happens to be valid UTF-8, such as
 * Avro.
 */
export function textOf(value: BytesJson): string | undefined {
  // Control characters other than tabs and line breaks indicate binary data.
  return typeof value === 'string' && !/[^\P{Cc}\t\n\r]/u.test(value) ? value : undefined
}

const maxLineBytes = 64

/** Formats a key or value for a single line. */
export function lineOf(value: BytesJson): string {
  if (value === null) return '∅'
  const text = textOf(value)
  // Python escapes every character outside of ASCII in its JSON.
  if (text !== undefined) return /^\s*(\{\s*"|\[\s*["{[])/.test(text) ? unescaped(text) : text
  const bytes = bytesOf(value)
  const format = formatOf(bytes)
  if (format === undefined) return hexLineOf(bytes)
  const letters = visible(bytes)
  return `${format}: ${/\w{3}/.test(letters) ? letters : hexLineOf(bytes)}`
}

/** Formats bytes as hex. Showing only printable characters would make binary keys, such as integers, all look alike. */
function hexLineOf(bytes: Uint8Array<ArrayBuffer>): string {
  const hex = Array.from(bytes.subarray(0, maxLineBytes), (byte) => byte.toString(16).padStart(2, '0')).join('')
  const number = numberOf(bytes)
  return `0x${hex}${bytes.length > maxLineBytes ? '…' : ''}${number === undefined ? '' : ` (${number})`}`
}

const longBytes = 8

/** Decodes 4 or 8 bytes as a Java int or long, which keys often are. */
export function numberOf(bytes: Uint8Array<ArrayBuffer>): string | undefined {
  const view = new DataView(bytes.buffer)
  if (bytes.length === longBytes) return String(view.getBigInt64(0))
  return bytes.length === longBytes / 2 ? String(view.getInt32(0)) : undefined
}

/** Shows printable ASCII characters, and a dot for every other byte. */
function visible(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : '·')).join('')
}

/** The size of the schema registry header: a zero byte followed by the schema id. */
const registryHeader = 5

/** Returns the JSON that follows a schema registry header. */
export function registryJson(bytes: Uint8Array<ArrayBuffer>): string | undefined {
  return formatOf(bytes)?.startsWith('JSON') === true
    ? new TextDecoder().decode(bytes.subarray(registryHeader))
    : undefined
}

/** Guesses the format of binary data. */
export function formatOf(bytes: Uint8Array<ArrayBuffer>): string | undefined {
  const id = bytes.length > registryHeader && bytes[0] === 0 ? new DataView(bytes.buffer).getUint32(1) : 0
  // Exclude 8-byte values, because small integers start with zeros too.
  if (id > 0 && bytes.length !== longBytes) {
    const content = bytes.subarray(registryHeader)
    if (content[0] === 0x7b) return `JSON, schema ${id}`
    return `${isProtobuf(content) ? 'Protobuf' : 'Avro'}, schema ${id}`
  }
  return visible(bytes.subarray(0, 3)) === 'Obj' && bytes[3] === 1 ? 'Avro file' : undefined
}

/** Returns whether the bytes are the message index 0 followed by complete Protobuf fields. */
function isProtobuf(bytes: Uint8Array): boolean {
  let offset = 1
  const number = (): number => {
    let value = 0
    for (let factor = 1; offset < bytes.length; factor *= 128) {
      const byte = bytes[offset++] ?? 0
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
    return Number.NaN
  }
  if (bytes[0] !== 0) return false
  while (offset < bytes.length) {
    const tag = number()
    const sizes = [() => number() * 0, () => 8, number, () => Number.NaN, () => Number.NaN, () => 4]
    // This must be a separate statement, because reading a varint advances `offset` too.
    const size = tag < 8 ? Number.NaN : (sizes[tag % 8]?.() ?? Number.NaN)
    offset += size
  }
  return offset === bytes.length
}

const bytesPerLine = 16
const maxHexBytes = 64 * 1024

/** Formats a hex dump with offsets, bytes and printable characters. */
export function hexOf(bytes: Uint8Array): string {
  const lines: string[] = []
  for (let offset = 0; offset < Math.min(bytes.length, maxHexBytes); offset += bytesPerLine) {
    const part = bytes.subarray(offset, offset + bytesPerLine)
    const hex = Array.from(part, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
    lines.push(`${offset.toString(16).padStart(6, '0')}  ${hex.padEnd(bytesPerLine * 3)} ${visible(part)}`)
  }
  if (bytes.length > maxHexBytes) lines.push(`… and ${bytes.length - maxHexBytes} more bytes`)
  return lines.join('\n')
}

/** Matches a JSON token: a string, a punctuation character, or a literal. */
const tokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g

/**
 * Pretty-prints JSON, or returns undefined for other text. Numbers, duplicate fields and field order are preserved;
 * only escaped characters are unescaped.
 */
export function indented(text: string): string | undefined {
  if (!isJson(text)) return undefined
  const parts = text.match(tokens) ?? []
  let indent = '\n'
  let json = ''
  for (const [index, part] of parts.entries()) {
    const isFirst = ['{', '['].includes(parts[index - 1] ?? '')
    if (part === '}' || part === ']') {
      indent = indent.slice(0, -2)
      json += isFirst ? part : indent + part
    } else {
      json += isFirst ? indent : ''
      json += part === ',' ? `,${indent}` : part === ':' ? ': ' : unescaped(part)
      if (part === '{' || part === '[') indent += '  '
    }
  }
  return json
}

function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Unescapes characters, except for control characters, quotes and backslashes, which would change the JSON. */
function unescaped(text: string): string {
  if (!text.includes('\\')) return text
  return text.replace(/\\\\|\\\/|(?:\\u[\da-f]{4})+/gi, (escaped) => {
    if (escaped === '\\\\') return escaped
    if (escaped === '\\/') return '/'
    const letters = JSON.parse(`"${escaped}"`) as string
    return /[\p{C}"\\]/u.test(letters) ? escaped : letters
  })
}

/**
 * Returns the text of a field such as `customer.city`, or undefined if it is missing or the JSON is truncated before
 * it.
 */
export function fieldText(json: string, path: string): string | undefined {
  let current: string | undefined = json
  for (const name of path.split('.')) current = current === undefined ? undefined : fieldsOf(current).get(name)
  return current?.startsWith('"') === true ? unescaped(current.slice(1, -1)) : current
}

/** Returns the names and raw values of an object's fields. The JSON may be truncated. */
export function fieldsOf(json: string): ReadonlyMap<string, string> {
  const fields = new Map<string, string>()
  if (!/^\s*\{/.test(json)) return fields
  let depth = 0
  let name: string | undefined
  let start = -1
  for (const { 0: part, index } of json.matchAll(tokens)) {
    const closes = part === '}' || part === ']'
    if (depth === 1 && (part === ',' || closes) && name !== undefined && start >= 0) {
      fields.set(name, json.slice(start, index).trim())
      ;[name, start] = [undefined, -1]
    } else if (depth === 1 && name === undefined && part.startsWith('"')) name = unescaped(part.slice(1, -1))
    else if (depth === 1 && name !== undefined && start < 0 && part !== ':') start = index
    if (part === '{' || part === '[') depth++
    if (closes) depth--
  }
  return fields
}
