/** Reads and validates request bodies and query parameters. */
import type { Context } from 'hono'
import * as v from 'valibot'
import { nearest } from '../../common/nearest.ts'
import type { AppBindings } from './app-server.ts'
import { checkJson } from '../../common/json-syntax.ts'
import { complete, type Steps } from '../../common/steps.ts'
import { HttpFailure } from './failure.ts'
import { reserveUntilClosed, responseHolder } from './budget.ts'

type Authorize = () => Promise<void> | void

/** The limits of a route's body. */
export interface BodyRules {
  readonly maxBytes: number
  /** The limit on JSON values, for a body that is parsed in one step. */
  readonly maxValues: number
  /** The limit on different property names, which cost several times as much as a value. A number always counts. */
  readonly maxNames?: number
  /** Rejects if the client lacks the route's permission. It is called before a large body is read. */
  readonly authorize?: Authorize
}

/** The rules for a route that must parse the body to learn which permission it needs. */
const defaultRules: BodyRules = { maxBytes: 1 << 20, maxValues: 10_000 }
/** The rules for a list of topics or partitions. */
export const listRules: BodyRules = { ...defaultRules, maxValues: 100_000 }
/** The rules for a commit, in which a client may repeat every record that it has received. */
export const commitRules = (authorize: Authorize): BodyRules => ({
  ...authorizedRules(authorize),
  maxValues: 400_000,
  maxNames: 25_000,
})
/** The rules for a server that is not a node, whose pauses get no broker fenced. */
export const workerRules: BodyRules = { maxBytes: 16 << 20, maxValues: Infinity }
/** The rules for a schema, whose text may have a megabyte before it is escaped. They equal the registry's own. */
export const schemaRules: BodyRules = { ...defaultRules, maxBytes: 4 << 20 }
/** The rules for a route that authorizes its client before it reads a large body. */
export const authorizedRules = (authorize: Authorize): BodyRules => ({
  ...listRules,
  maxBytes: 16 << 20,
  authorize,
})

/** A body is authorized, and reserves memory, once this much of it has arrived. */
const allowanceBytes = 16 * 1024
/** A body is in memory as chunks, as one buffer, and as records. */
const copies = 3
/** The memory of a parsed record, header or object, including its part of the response. */
const bytesPerItem = 512
/** Every server accepts this many items in one request. */
const minItems = 100_000

/** Returns the number of records and headers that a request may have, which grows with the server's memory. */
export function maxItemsOf(context: Context): number {
  return Math.max(minItems, Math.floor((context.env as AppBindings).parsedMemory.limitBytes / bytesPerItem))
}

/** Creates the error for a body that exceeds a limit, such as "100 bytes". */
export function tooLarge(limit: string): HttpFailure {
  return new HttpFailure(413, 'MESSAGE_TOO_LARGE', `The body has more than ${limit}, which is the limit of this route.`)
}

/**
 * Reads the request body. It works for GET too, which the Fetch API does not allow but the REST Proxy API requires.
 * Throws HttpFailure if the body is too large, and the errors of `authorize`.
 */
export async function bodyBytes(context: Context, { maxBytes, authorize }: BodyRules): Promise<Buffer> {
  const { incoming, outgoing, memory } = context.env as AppBindings
  const expectedBytes = Number(incoming.headers['content-length'] ?? maxBytes)
  if (expectedBytes > maxBytes) throw tooLarge(`${maxBytes} bytes`)
  const chunks: Buffer[] = []
  let size = 0
  const response = responseHolder(outgoing)
  const holder = { ...response, progress: () => (incoming.complete ? response.progress() : size) }
  try {
    // The stream stays open after a rejection, so that a client that is still sending receives the response.
    for await (const chunk of incoming.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > maxBytes) throw tooLarge(`${maxBytes} bytes`)
      if (size > allowanceBytes && size - chunk.length <= allowanceBytes) {
        await authorize?.()
        await reserveUntilClosed(memory, copies * expectedBytes, outgoing, holder)
      }
      chunks.push(chunk)
    }
  } catch (error) {
    if (!incoming.destroyed || error instanceof HttpFailure) throw error
    throw new HttpFailure(400, 'INVALID_REQUEST', 'The connection closed before the request body was complete.')
  }
  return Buffer.concat(chunks)
}

/** Waits for the memory that a JSON body needs once it is parsed, and then runs `parse` in the node's turns. */
export async function parseBody<T>(context: Context, bytes: Buffer, parse: Steps<T>): Promise<T> {
  const { outgoing, parsedMemory } = context.env as AppBindings
  let containers = 0
  // The bit 0x20 is the only difference between the opening bracket and the opening brace.
  for (let index = 0; index < bytes.length; index++) if (((bytes[index] ?? 0) | 0x20) === 0x7b) containers++
  const neededBytes = Math.min(containers, maxItemsOf(context)) * bytesPerItem
  if (neededBytes > copies * allowanceBytes) await reserveUntilClosed(parsedMemory, neededBytes, outgoing)
  return inTurns(context, parse)
}

/** Runs the work of a request in slices, between which the node serves heartbeats and other clients. */
export function inTurns<T>(context: Context, steps: Steps<T>): T | Promise<T> {
  const { turns } = context.env as AppBindings
  return turns === undefined ? complete(steps) : turns.complete('HTTP bodies', steps)
}

/** Parses and validates a JSON body. An empty body is treated as `{}`. Throws HttpFailure. */
export async function body<S extends v.GenericSchema>(
  context: Context,
  schema: S,
  rules = defaultRules,
): Promise<v.InferOutput<S>> {
  const bytes = await bodyBytes(context, rules)
  return parseBody(context, bytes, parseJson(bytes, schema, rules))
}

function* parseJson<S extends v.GenericSchema>(
  bytes: Buffer,
  schema: S,
  { maxValues, maxNames }: BodyRules,
): Steps<v.InferOutput<S>> {
  const text = bytes.toString() || '{}'
  const names = new Set<string>()
  let numbers = 0
  const values = yield* checkJson(text, (name) => {
    if (maxNames === undefined) return
    // V8 allocates an array for each object that has a number as a name. An escape may hide a digit.
    if (/^(\d|\\u003\d)+$/.test(name.slice(0, 60))) numbers++
    else names.add(name)
    if (names.size + numbers > maxNames) throw tooLarge(`${maxNames} different or numeric JSON names`)
  })
  if (typeof values === 'string') throw new HttpFailure(400, 'INVALID_REQUEST', `The body is not JSON: ${values}.`)
  if (values > maxValues) throw tooLarge(`${maxValues} JSON values`)
  const value: unknown = JSON.parse(text)
  yield
  return validate(schema, value, 'body')
}

/**
 * Parses and validates the query parameters. An unknown parameter is rejected if it looks like a misspelling or is
 * listed in `foreignNames`. Other unknown parameters are ignored and listed in a response header. Throws HttpFailure.
 */
export function query<const Entries extends v.ObjectEntries>(
  context: Context,
  schema: v.ObjectSchema<Entries, undefined>,
  foreignNames: Readonly<Record<string, string>> = {},
): v.InferOutput<v.ObjectSchema<Entries, undefined>> {
  const given = context.req.query()
  const knownNames = Object.keys(schema.entries)
  const unknown = Object.keys(given).filter((name) => !knownNames.includes(name))
  for (const name of unknown) {
    const suggestion =
      foreignNames[name.toLowerCase()] ?? nearest(name, knownNames, Math.min(2, Math.floor(name.length / 3)))
    if (suggestion !== undefined)
      throw new HttpFailure(400, 'INVALID_REQUEST', `Unknown parameter "${name}". Did you mean "${suggestion}"?`)
  }
  // Tolerate parameters meant for others, such as cache busters, which earlier versions accepted too.
  if (unknown.length > 0) context.header('Samsa-Ignored-Parameters', unknown.map(encodeURIComponent).join(', '))
  return validate(schema, given, 'query')
}

function validate<S extends v.GenericSchema>(schema: S, value: unknown, source: string): v.InferOutput<S> {
  const result = v.safeParse(schema, value, { abortEarly: true })
  if (result.success) return result.output
  const [issue] = result.issues
  const path = v.getDotPath(issue)
  // The path and the message quote the input, which may be long.
  const place = path === null ? `The ${source}` : `"${path.slice(0, 500)}"`
  throw new HttpFailure(400, 'INVALID_REQUEST', `${place}: ${issue.message.slice(0, 500)}`)
}

/** Returns the schema of an integer query parameter. */
export function numberText(min: number, max = Number.MAX_SAFE_INTEGER) {
  return v.pipe(v.string(), v.regex(/^-?\d{1,16}$/, 'Expected a whole number.'), v.transform(Number), whole(min, max))
}

/** Returns the schema of an integer in a range. */
export function whole(min: number, max = Number.MAX_SAFE_INTEGER) {
  const message = `Expected a whole number ${max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`}.`
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}
