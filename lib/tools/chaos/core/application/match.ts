/** Parses `--match`, which selects the value that links a result to its input record. */

/** The location of the linking value: the key, a header, or a field of a JSON value. */
export type MatchPlace =
  | { readonly in: 'key' }
  | { readonly in: 'header'; readonly name: string }
  | { readonly in: 'field'; readonly path: readonly string[] }

/** The locations of the linking value in input records and in results. */
export interface Match {
  readonly name: string
  readonly input: MatchPlace
  readonly output: MatchPlace
}

/** The parts of a record that can hold the linking value. */
export interface MatchedRecord {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

/**
 * Parses `key`, `id`, `order.id`, `header:trace`, or a pair such as `id=order.id`. Returns undefined if it is invalid.
 */
export function parseMatch(text: string): Match | undefined {
  const [input, output = input, ...more] = text.split('=').map((part) => parseLocation(part.trim()))
  return input === undefined || output === undefined || more.length > 0
    ? undefined
    : { name: shortName(input), input, output }
}

function parseLocation(text: string): MatchPlace | undefined {
  if (text === 'key') return { in: 'key' }
  const header = /^header[:.](.+)$/.exec(text)?.[1]
  if (header !== undefined) return { in: 'header', name: header }
  const path = text.split('.')
  return path.includes('') ? undefined : { in: 'field', path }
}

function shortName(location: MatchPlace): string {
  return location.in === 'key' ? 'key' : location.in === 'header' ? location.name : (location.path.at(-1) ?? '')
}

/** Describes a location for error messages. */
export function describePlace(location: MatchPlace): string {
  return location.in === 'key'
    ? 'key'
    : location.in === 'header'
      ? `header "${location.name}"`
      : `field "${location.path.join('.')}"`
}

/** Returns the linking value of a record, or undefined if the record has none. */
export function matchedValue(location: MatchPlace, { key, value, headers }: MatchedRecord): string | undefined {
  switch (location.in) {
    case 'key':
      return decodeText(key)
    case 'header':
      return decodeText(headers.find((header) => header.key === location.name)?.value ?? null)
    case 'field': {
      const field = fieldOf(parseJson(decodeText(value)), location.path)
      return typeof field === 'string' || typeof field === 'number' ? String(field) : undefined
    }
  }
}

const decoder = new TextDecoder()

function decodeText(bytes: Uint8Array | null): string | undefined {
  return bytes === null ? undefined : decoder.decode(bytes)
}

function parseJson(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : (JSON.parse(text) as unknown)
  } catch {
    return undefined
  }
}

/** Returns the value of a field in a JSON document, or undefined if the field is missing. */
export function fieldOf(document: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (parent, name) =>
      typeof parent === 'object' && parent !== null && Object.hasOwn(parent, name)
        ? (parent as Readonly<Record<string, unknown>>)[name]
        : undefined,
    document,
  )
}

/** Returns a copy of a JSON document with the value of one field replaced. */
export function withField(document: unknown, [name = '', ...rest]: readonly string[], value: unknown): unknown {
  const object =
    typeof document === 'object' && document !== null ? (document as Readonly<Record<string, unknown>>) : {}
  return { ...object, [name]: rest.length === 0 ? value : withField(object[name], rest, value) }
}
