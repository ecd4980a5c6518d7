/**
 * `/api/connectors`: lists, pauses, resumes and restarts the connectors of the configured Connect worker. A worker has
 * no authentication, so these routes require permissions on the cluster instead. They never return connector configs.
 */
import { Hono } from 'hono'
import * as v from 'valibot'
import { type AclOperation, operationCodes } from '../../../common/acls.ts'
import { allowedClusterOperations } from '../../../client/admin/acls.ts'
import { sendHttp, withoutCredentials } from '../../../client/http/send.ts'
import type { Millis } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { HttpOptions } from '../types.ts'

const workerTimeoutMs: Millis = 5000

const task = v.object({ id: v.number(), state: v.string(), trace: v.optional(v.string()) })
const expanded = v.record(
  v.string(),
  v.object({
    status: v.object({ type: v.optional(v.string(), ''), connector: v.omit(task, ['id']), tasks: v.array(task) }),
    info: v.optional(v.object({ config: v.object({ 'connector.class': v.optional(v.string()) }) })),
  }),
)

/** A connector's entry in the connector list. */
export interface ConnectorSummary {
  readonly name: string
  readonly type: string
  readonly class: string
  readonly state: string
  readonly tasks: readonly { readonly id: number; readonly state: string }[]
  /** The first line of the error of the connector or of its first failed task, or null. */
  readonly error: string | null
}

const actions = {
  pause: ['PUT', 'pause'],
  resume: ['PUT', 'resume'],
  restart: ['POST', 'restart?includeTasks=true'],
} as const

/** Creates the connector routes. */
export function connectorRoutes({ connectUrl }: HttpOptions, kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/connectors', async (context) => {
    if (connectUrl === undefined) return context.json({ enabled: false, connectors: [] })
    await requirePermission(kafka, 'describe')
    const text = await askWorker(connectUrl, 'GET', '/connectors?expand=status&expand=info')
    return context.json({ enabled: true, connectors: parseConnectors(text) })
  })
  routes.post('/connectors/:name/:action{pause|resume|restart}', async (context) => {
    const { name, action } = context.req.param()
    if (connectUrl === undefined || /^\.+$/.test(name) || !Object.hasOwn(actions, action))
      throw new HttpFailure(404, 'NOT_FOUND', `Connector "${name}" does not exist.`)
    await requirePermission(kafka, 'alter')
    const [method, path] = actions[action as keyof typeof actions]
    await askWorker(connectUrl, method, `/connectors/${encodeURIComponent(name)}/${path}`)
    return context.body(null, 204)
  })
  return routes
}

async function requirePermission({ cluster }: Kafka, operation: AclOperation): Promise<void> {
  const allowed = await allowedClusterOperations(cluster, timeoutMs)
  if ((allowed & (1 << operationCodes[operation])) === 0)
    throw new HttpFailure(403, 'CLUSTER_AUTHORIZATION_FAILED', `This user may not ${operation} the cluster.`)
}

/** Sends a request to the worker, and returns the response body. Throws HttpFailure. */
async function askWorker(base: string, method: string, path: string): Promise<string> {
  // The message omits the URL, because a rejected URL may contain a password.
  if (!/^https?:\/\/[^@]+$/i.test(withoutCredentials(base))) {
    const message = '"samsa.http.connect.url" or --connect-url must have the form http://HOST:PORT.'
    throw new HttpFailure(503, 'CONNECT_NOT_AVAILABLE', message)
  }
  // The response to a change has no body that would show whether a worker has sent it.
  const request = { method, timeoutMs: workerTimeoutMs, redirects: method === 'GET' ? 'follow' : 'return' } as const
  const { status, text } = await sendHttp(base.replace(/\/+$/, '') + path, request).catch(() => {
    const message = `The Connect worker at ${withoutCredentials(base)} is not responding.`
    throw new HttpFailure(503, 'CONNECT_NOT_AVAILABLE', message)
  })
  if (status < 300) return text
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), v.object({ message: v.string() })), text)
  const message = parsed.success ? parsed.output.message : `The Connect worker returned status ${status}.`
  throw new HttpFailure(status === 404 ? 404 : 409, 'CONNECT_FAILED', message)
}

function parseConnectors(text: string): readonly ConnectorSummary[] {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), expanded), text)
  if (!parsed.success)
    throw new HttpFailure(503, 'CONNECT_NOT_AVAILABLE', 'The configured URL is not the REST API of a Connect worker.')
  return Object.entries(parsed.output)
    .map(([name, { status, info }]) => ({
      name,
      type: status.type,
      class: info?.config['connector.class'] ?? '',
      state: status.connector.state,
      tasks: status.tasks.map(({ id, state }) => ({ id, state })),
      error: [status.connector, ...status.tasks].find(({ trace }) => trace)?.trace?.split('\n', 1)[0] ?? null,
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}
