/** Validates the lines of a history, because a file may be corrupt or not a history at all. */

/** The limit for offsets and counts, so that a corrupt history cannot exhaust the memory. */
const maxNumber = 2 ** 27

/** A validator for each field of an event. */
export type Shape = Readonly<Record<string, (value: unknown) => boolean>>

/** Accepts strings. */
export const isText = (value: unknown): boolean => typeof value === 'string'
/** Accepts finite numbers. */
export const isNumber = (value: unknown): boolean => typeof value === 'number' && Number.isFinite(value)
/** Accepts booleans. */
export const isTruth = (value: unknown): boolean => typeof value === 'boolean'
/** Returns a validator for integers from `min` up to, but not including, `bound`. */
export const integerFrom =
  (min: number, bound = maxNumber) =>
  (value: unknown): boolean =>
    typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value < bound
/** Returns a validator for arrays whose items all pass `isItem`. */
export const listOf =
  (isItem: (value: unknown) => boolean) =>
  (value: unknown): boolean =>
    Array.isArray(value) && value.every(isItem)
/** Returns a validator for objects whose fields all pass their validators. */
export const objectOf =
  (shape: Shape) =>
  (value: unknown): boolean =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries(shape).every(([name, isValid]) => isValid((value as Readonly<Record<string, unknown>>)[name]))

/** Parses a line as the event that its field `e` specifies. Returns undefined if it is not a valid event. */
export function parseShaped<Event extends { readonly e: string }>(
  line: string,
  shapes: Readonly<Record<Event['e'], Shape>>,
): Event | undefined {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    return undefined
  }
  if (typeof value !== 'object' || value === null || !('e' in value) || typeof value.e !== 'string') return undefined
  if (!Object.hasOwn(shapes, value.e)) return undefined
  return objectOf(shapes[value.e as Event['e']])(value) ? (value as Event) : undefined
}
