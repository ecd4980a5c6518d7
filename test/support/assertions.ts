/**
 * Strict pattern assertions. They replace tap's `t.match`, `t.throws` and `t.rejects`, which accept any array for `[]`,
 * any superstring for a string, and `'1'` for `1`. To compare whole values, use `t.equal` or `t.strictSame`.
 */
import { inspect, isDeepStrictEqual } from 'node:util'
import type { Test } from 'tap'

/** Additional diagnostics that tap prints when the assertion fails. */
type Diagnostics = Readonly<Record<string, unknown>>

/** Constructors that stand for any value of a primitive type. */
const typeChecks = new Map<unknown, (value: unknown) => boolean>([
  [String, (value) => typeof value === 'string'],
  [Number, Number.isFinite],
  [BigInt, (value) => typeof value === 'bigint'],
  [Boolean, (value) => typeof value === 'boolean'],
  [Object, isObject],
])

class Bounds {
  min = -Infinity
  max = Infinity
}

/** Returns a pattern for the numbers from `min` to `max`. Use it for a value that depends on a tuning constant. */
export function between(min: number, max: number): object {
  return Object.assign(new Bounds(), { min, max })
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
}

function format(value: unknown): string {
  return inspect(value, { depth: 6, breakLength: Infinity, maxStringLength: 2000 })
}

/**
 * Lists the differences between a value and a pattern, each with its path.
 *
 * - An object may have more keys than its pattern, but `{}` only matches an object without keys.
 * - An array or a map must have the size of its pattern, and its elements are matched recursively.
 * - A RegExp matches a string that contains a match.
 * - `between(min, max)` matches the numbers in that range.
 * - A class matches its instances. `String`, `Number`, `BigInt`, `Boolean` and `Object` match any value of that type.
 * - An error matches an error with the same class and message.
 * - Every other pattern must be strictly equal to the value.
 */
export function findMismatches(actual: unknown, pattern: unknown, path = 'value'): string[] {
  const expect = (isMatch: boolean): string[] =>
    isMatch ? [] : [`${path}: expected ${format(pattern)}, found ${format(actual)}`]
  if (actual === pattern) return []
  if (pattern instanceof RegExp) return expect(typeof actual === 'string' && actual.search(pattern) !== -1)
  if (pattern instanceof Bounds)
    return expect(typeof actual === 'number' && actual >= pattern.min && actual <= pattern.max)
  if (typeof pattern === 'function') return expect(typeChecks.get(pattern)?.(actual) ?? isInstance(actual, pattern))
  if (!isObject(pattern) || !isObject(actual)) return expect(Object.is(actual, pattern))
  if (pattern instanceof Uint8Array)
    return expect(actual instanceof Uint8Array && Buffer.compare(actual, pattern) === 0)
  if (pattern instanceof Error)
    return expect(actual.constructor === pattern.constructor && actual['message'] === pattern.message)
  if (Array.isArray(pattern)) {
    if (!Array.isArray(actual) || actual.length !== pattern.length) return expect(false)
    return pattern.flatMap((element, index) => findMismatches(actual[index], element, `${path}[${index}]`))
  }
  if (pattern instanceof Map) {
    if (!(actual instanceof Map) || actual.size !== pattern.size) return expect(false)
    return [...pattern].flatMap(([key, value]) =>
      actual.has(key) ? findMismatches(actual.get(key), value, `${path}.get(${format(key)})`) : expect(false),
    )
  }
  const keys = Object.keys(pattern)
  // Sets, dates and typed arrays do not keep their contents in ordinary keys.
  if (keys.length === 0 || ArrayBuffer.isView(pattern)) return expect(isDeepStrictEqual(actual, pattern))
  return keys.flatMap((key) => findMismatches(actual[key], pattern[key], `${path}.${key}`))
}

function isInstance(value: unknown, constructor: object): boolean {
  return typeof constructor === 'function' && 'prototype' in constructor && value instanceof constructor
}

function report(t: Test, mismatches: readonly string[], message: string, diagnostics: Diagnostics = {}): boolean {
  return mismatches.length === 0 ? t.pass(message) : t.fail(message, { ...diagnostics, mismatches })
}

/** Returns a RegExp that matches any string that contains `text`. Use it when the rest of an output varies. */
export function containing(text: string): RegExp {
  return new RegExp(text.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`))
}

/** Asserts that a value matches a pattern, by the rules of {@link findMismatches}. */
export function assertMatch(
  t: Test,
  actual: unknown,
  pattern: unknown,
  message = 'matches the pattern',
  diagnostics?: Diagnostics,
): boolean {
  t.currentAssert = assertMatch
  return report(t, findMismatches(actual, pattern), message, diagnostics)
}

/** Throws unless a value matches a pattern. This is the form of `assertMatch` for the rows of a table. */
export function checkMatch(actual: unknown, pattern: unknown, label?: string): void {
  const mismatches = findMismatches(actual, pattern, label)
  if (mismatches.length > 0) throw new Error(mismatches.join('\n'))
}

/** Asserts that a value is a string that contains neither the given substring nor a match of the given RegExp. */
export function assertExcludes(t: Test, text: unknown, unwanted: RegExp | string, message?: string): boolean {
  t.currentAssert = assertExcludes
  const isAbsent =
    typeof text === 'string' && (typeof unwanted === 'string' ? text.indexOf(unwanted) : text.search(unwanted)) === -1
  const mismatches = isAbsent ? [] : [`expected a string without ${format(unwanted)}, found ${format(text)}`]
  return report(t, mismatches, message ?? `does not contain ${format(unwanted)}`)
}

function findErrorMismatches(error: unknown, pattern: object): string[] {
  return findMismatches(error, pattern instanceof RegExp ? { message: pattern } : pattern, 'error')
}

/** Asserts that a function throws an error that matches a pattern. A RegExp is applied to the error's message. */
export function assertThrows(t: Test, action: () => unknown, pattern: object, message = 'throws'): boolean {
  let mismatches: readonly string[]
  try {
    mismatches = [`expected an error, but the function returned ${format(action())}`]
  } catch (error) {
    mismatches = findErrorMismatches(error, pattern)
  }
  t.currentAssert = assertThrows
  return report(t, mismatches, message)
}

/** Asserts that a promise rejects with an error that matches a pattern. A RegExp is applied to the error's message. */
export async function assertRejects(
  t: Test,
  action: PromiseLike<unknown> | (() => PromiseLike<unknown>),
  pattern: object,
  message = 'rejects',
): Promise<boolean> {
  // The caller is no longer on the stack when the promise settles.
  const caller: { stack?: string } = {}
  Error.captureStackTrace(caller, assertRejects)
  let mismatches: readonly string[]
  try {
    const value = await (typeof action === 'function' ? action() : action)
    mismatches = [`expected a rejection, but the promise resolved to ${format(value)}`]
  } catch (error) {
    mismatches = findErrorMismatches(error, pattern)
  }
  return report(t, mismatches, message, { at: null, calledAt: caller.stack?.split('\n')[1]?.trim() })
}
