/**
 * Fault injection from the web UI. The node runs the same `samsa chaos` command that a user would type. Requests need
 * the token from `/api/session`, which other websites cannot read.
 */
import { timingSafeEqual } from 'node:crypto'
import { Hono } from 'hono'
import * as v from 'valibot'
import { HttpFailure } from '../failure.ts'
import { body, whole } from '../input.ts'
import type { HttpOptions } from '../types.ts'
import { faultsIn, isFaultKind, optionsOfFault, repairs } from '../../../common/fault-table.ts'
import { maxSkewMs } from '../../../common/faults.ts'

const nodeIds = v.pipe(v.array(whole(0, 2 ** 31 - 1)), v.minLength(1), v.maxLength(100))
const percent = v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(100)))
const command = v.strictObject({
  action: v.picklist([...faultsIn('http'), ...repairs]),
  nodes: nodeIds,
  delayMs: v.optional(whole(0, 600_000)),
  lossPercent: percent,
  sharePercent: percent,
  skewMs: v.optional(whole(-maxSkewMs, maxSkewMs)),
})

/** The fields of a request, each with the option that it sets and its unit. */
const fields = [
  ['delayMs', 'delay', 'ms'],
  ['lossPercent', 'loss', '%'],
  ['sharePercent', 'share', '%'],
  ['skewMs', 'by', 'ms'],
] as const

/** Converts a request to the arguments of `samsa chaos`. Throws HttpFailure. */
function chaosArguments(request: v.InferOutput<typeof command>): readonly string[] {
  const { action, nodes } = request
  const options = isFaultKind(action) ? optionsOfFault(action) : []
  // The command would take a second node for the missing time.
  if (options.includes('by') && request.skewMs === undefined)
    throw new HttpFailure(400, 'INVALID_REQUEST', `The action "${action}" needs the field "skewMs".`)
  const words = [action, ...nodes.map(String)]
  for (const [field, option, unit] of fields) {
    if (request[field] === undefined) continue
    if (!options.includes(option))
      throw new HttpFailure(400, 'INVALID_REQUEST', `The action "${action}" has no field "${field}".`)
    words.push(...(option === 'by' ? [] : [`--${option}`]), `${request[field]}${unit}`)
  }
  // Do not wait, because the web UI shows when the node is ready.
  if (request.action === 'start') words.push('--no-wait')
  return words
}

/** Creates the `/session` and `/chaos` routes. `token` must be unguessable. */
export function chaosRoutes({ node }: HttpOptions, token: string): Hono {
  const routes = new Hono()
  routes.get('/session', (context) =>
    context.json({
      nodeId: node?.nodeId ?? null,
      /** null if fault injection is disabled. */
      token: node?.chaos === undefined ? null : token,
      pages: Object.fromEntries(node?.pages() ?? []),
    }),
  )
  routes.post('/chaos', async (context) => {
    if (node?.chaos === undefined)
      throw new HttpFailure(
        403,
        'FORBIDDEN',
        'Fault injection needs chaos.enabled and a cluster started with "samsa up".',
      )
    if (!isSame(context.req.header('samsa-token') ?? '', token))
      throw new HttpFailure(
        403,
        'FORBIDDEN',
        'The Samsa-Token header is missing or outdated. Get the current token from /api/session.',
      )
    const { exitCode, output } = await node.chaos(chaosArguments(await body(context, command)))
    if (exitCode !== 0) throw new HttpFailure(409, 'CHAOS_FAILED', output)
    return context.json({ output })
  })
  return routes
}

function isSame(given: string, token: string): boolean {
  const [actual, expected] = [Buffer.from(given), Buffer.from(token)]
  return actual.length === expected.length && timingSafeEqual(actual, expected)
}
