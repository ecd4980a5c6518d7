/** Parses `--match`, which selects where an input record has its id, and finds those ids in output records. */
import { addTo } from '../../../../common/lists.ts'
import { serialsIn } from './ids.ts'
import { parseDocument } from './json-fields.ts'

/** The location of the linking value: the key, a header, or a field of a JSON value. */
export type MatchPlace =
  | { readonly in: 'key' }
  | { readonly in: 'header'; readonly name: string }
  | { readonly in: 'field'; readonly path: readonly string[] }

/** The locations of the linking value in input records and in results. */
export interface Match {
  readonly name: string
  readonly input: MatchPlace
  /** Undefined if the id may be anywhere in an output record. */
  readonly output: MatchPlace | undefined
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
  const places = text.split('=').map((part) => parseLocation(part.trim()))
  const [input, output] = places
  return input === undefined || places.includes(undefined) || places.length > 2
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

/** Formats a location as `--match` takes it. */
export function formatPlace(location: MatchPlace): string {
  return location.in === 'key' ? 'key' : location.in === 'header' ? `header:${location.name}` : location.path.join('.')
}

/** The strings of a record by location. The whole value has the empty name if it is not a JSON document. */
export type RecordStrings = ReadonlyMap<string, readonly string[]>

const decoder = new TextDecoder()

/** Fields that are nested more deeply than this are ignored, so that no record can overflow the stack. */
const maxDepth = 50

/** Returns the strings and numbers of a record. The elements of an array share the location of the array. */
export function stringsOf({ key, value, headers }: MatchedRecord): RecordStrings {
  const strings = new Map<string, string[]>()
  const visit = (node: unknown, path: readonly string[]): void => {
    if (typeof node === 'string' || typeof node === 'number') addTo(strings, path.join('.'), String(node))
    else if (typeof node === 'object' && node !== null && path.length < maxDepth)
      for (const [name, child] of Array.isArray(node) ? node.flat(maxDepth).entries() : Object.entries(node))
        visit(child, typeof name === 'number' ? path : [...path, name])
  }
  const text = value === null ? undefined : decoder.decode(value)
  visit(text === undefined ? undefined : (parseDocument(text) ?? text), [])
  if (key !== null) addTo(strings, 'key', decoder.decode(key))
  for (const header of headers)
    if (header.value !== null) addTo(strings, `header:${header.key}`, decoder.decode(header.value))
  return strings
}

/** Returns the serial numbers of sent records that an output record contains, by location. */
export function serialsByPlace(
  strings: RecordStrings,
  wasSent: (serial: number) => boolean,
): ReadonlyMap<string, readonly number[]> {
  const found = [...strings].map(([place, values]) => [place, values.flatMap(serialsIn).filter(wasSent)] as const)
  return new Map(found.filter(([, serials]) => serials.length > 0))
}

/**
 * Chooses the location that identifies the input of an output record. An output may also mention other records, such
 * as the previous order of a customer, so the location that is named like the input's id takes precedence.
 */
export function linkingPlace(places: readonly string[], { name, input, output }: Match): string | undefined {
  if (output !== undefined) return places.find((place) => place === formatPlace(output))
  return (
    places.find((place) => place === formatPlace(input)) ??
    places.find((place) => place.endsWith(`.${name}`)) ??
    places.find((place) => !/prev|last|prior|parent/i.test(place)) ??
    places[0]
  )
}
