/** Reads and validates request bodies and query parameters. */
import type { Context } from 'hono'
import * as v from 'valibot'
import { nearest } from '../../common/nearest.ts'
import type { AppBindings } from './app-server.ts'
import { describeJsonError } from '../../common/json-syntax.ts'
import { HttpFailure } from './failure.ts'
import { reserveUntilClosed, responseHolder } from './budget.ts'

const maxBodyBytes = 16 * 1024 * 1024
/** A body reserves memory once this much of it has arrived. */
const allowanceBytes = 16 * 1024
/** A body is in memory as chunks, as one buffer, and as records. */
const copies = 3

/**
 * Reads the request body. It works for GET too, which the Fetch API does not allow but the REST Proxy API requires.
 * Throws HttpFailure if the body is too large.
 */
export async function bodyBytes(context: Context): Promise<Buffer> {
  const { incoming, outgoing, memory } = context.env as AppBindings
  const chunks: Buffer[] = []
  let size = 0
  const response = responseHolder(outgoing)
  const holder = { ...response, progress: () => (incoming.complete ? response.progress() : size) }
  const expectedBytes = Math.min(maxBodyBytes, Number(incoming.headers['content-length'] ?? Infinity))
  try {
    for await (const chunk of incoming as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > maxBodyBytes)
        throw new HttpFailure(413, 'MESSAGE_TOO_LARGE', `The body is larger than ${maxBodyBytes} bytes.`)
      if (size > allowanceBytes && size - chunk.length <= allowanceBytes)
        await reserveUntilClosed(memory, copies * expectedBytes, outgoing, holder)
      chunks.push(chunk)
    }
  } catch (error) {
    if (error instanceof HttpFailure) throw error
    throw new HttpFailure(400, 'INVALID_REQUEST', 'The connection closed before the request body was complete.')
  }
  return Buffer.concat(chunks)
}

/** Parses and validates a JSON body. An empty body is treated as `{}`. Throws HttpFailure. */
export async function body<S extends v.GenericSchema>(context: Context, schema: S): Promise<v.InferOutput<S>> {
  const text = (await bodyBytes(context)).toString()
  let value: unknown
  try {
    value = text === '' ? {} : JSON.parse(text)
  } catch {
    throw new HttpFailure(400, 'INVALID_REQUEST', `The body is not JSON: ${describeJsonError(text)}.`)
  }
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
  throw new HttpFailure(400, 'INVALID_REQUEST', `${path === null ? `The ${source}` : `"${path}"`}: ${issue.message}`)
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
