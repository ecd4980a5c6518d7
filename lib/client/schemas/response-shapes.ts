/** Checks that a successful response has the form that its request calls for, since a URL may lead to any server. */

type Shape = (json: unknown) => boolean

const has =
  (...fields: readonly (readonly [name: string, type: string])[]): Shape =>
  (json) =>
    typeof json === 'object' &&
    json !== null &&
    !Array.isArray(json) &&
    fields.every(([name, type]) => typeof (json as Record<string, unknown>)[name] === type)
const listOf =
  (shape: Shape): Shape =>
  (json) =>
    Array.isArray(json) && json.every(shape)
const version = has(['schema', 'string'], ['id', 'number'], ['version', 'number'])

const shapes: readonly (readonly [RegExp, Shape])[] = [
  [/^GET \/subjects$/, listOf((json) => typeof json === 'string')],
  [/^GET \/schemas\/guids\/[^/]+\/ids$/, listOf(has(['context', 'string'], ['id', 'number']))],
  [/^GET \/schemas$/, listOf(has(['subject', 'string'], ['id', 'number'], ['version', 'number']))],
  [/^GET \/schemas\/(gu)?ids\/[^/]+$/, has(['schema', 'string'])],
  [/^GET \/schemas\/ids\/\d+\/versions$/, listOf(has(['subject', 'string'], ['version', 'number']))],
  [/^(GET \/subjects\/[^/]+\/versions\/|POST \/subjects\/)[^/]+$/, version],
  [/^(GET \/subjects\/[^/]+\/versions|DELETE \/subjects\/[^/]+)$/, listOf(Number.isInteger)],
  [/^DELETE \/subjects\/[^/]+\/versions\/[^/]+$/, Number.isInteger],
  [/^POST \/subjects\/[^/]+\/versions$/, has(['id', 'number'])],
  [/^POST \/compatibility\//, has(['is_compatible', 'boolean'])],
  [/^(GET|PUT) \/(config|mode)\b/, has()],
]

/** Whether `json` is a valid result of a request. */
export function isExpectedResult(method: string, path: string, json: unknown): boolean {
  const request = `${method} ${path.replace(/\?.*/, '')}`
  return shapes.find(([pattern]) => pattern.test(request))?.[1](json) ?? true
}
