/** Kafka Connect's REST API. Any worker can serve requests for its whole group. */
import { type Context, Hono } from 'hono'
import * as v from 'valibot'
import type { Logger } from '../../common/deps.ts'
import { failureOf, HttpFailure, unknownFailure } from '../../web/http/failure.ts'
import { guarded } from '../../web/http/guard.ts'
import { body, workerRules } from '../../web/http/input.ts'
import { checkConfig, configOf } from './config.ts'
import { connectors, findConnector, kindOf } from './connectors.ts'
import { unknownKeyWarnings } from './ignored-keys.ts'
import { taskCount } from './placement.ts'
import { transformChain } from './transforms/chain.ts'
import { settingValues } from './settings.ts'
import { withoutSecrets } from './secrets.ts'
import type { StoredConnector } from './state.ts'
import { changeOffsets, readOffsets } from './stored-offsets.ts'
import { ConfigError, type SourceRequest } from './types.ts'
import { validationResponse } from './validation.ts'
import type { Worker } from './worker.ts'

/** The Kafka Connect version that the API reports. */
const version = '4.3.1'

const notFound = (message: string): HttpFailure => new HttpFailure(404, 'NOT_FOUND', message)
const badRequest = (message: string): HttpFailure => new HttpFailure(400, 'BAD_REQUEST', message)

const jsonObject = v.record(v.string(), v.unknown(), 'Expected a JSON object.')
const newConnector = v.object({
  name: v.nullish(v.string()),
  config: jsonObject,
  initial_state: v.nullish(v.picklist(['RUNNING', 'PAUSED', 'STOPPED'])),
})
const sourcePlace = v.record(v.string(), v.union([v.string(), v.number(), v.boolean(), v.null()]))
const offsetChanges = v.object({
  offsets: v.pipe(
    v.array(v.object({ partition: sourcePlace, offset: v.nullable(sourcePlace) })),
    v.minLength(1, 'Partitions / offsets need to be provided for an alter offsets request'),
  ),
})
const snapshotRequest = v.object({
  tables: v.pipe(v.array(v.string()), v.minLength(1, 'Name at least one table.')),
  replace: v.optional(v.boolean()),
})

/** Creates the HTTP app, with the same host and origin checks as Samsa's other HTTP listeners. */
export function connectApp(worker: Worker, allowedHosts: readonly string[], logger: Logger): Hono {
  const app = new Hono()
  app.use(guarded(allowedHosts, () => false))
  app.onError((thrown, context) => {
    const failure = thrown instanceof ConfigError ? badRequest(thrown.message) : failureOf(thrown)
    if (failure === undefined) logger.error({ err: thrown, path: context.req.path }, 'HTTP request failed')
    const { status, message } = failure ?? unknownFailure
    return context.json({ error_code: status, message }, status)
  })
  app.notFound((context) => context.json({ error_code: 404, message: 'HTTP 404 Not Found' }, 404))
  app.get('/', async (context) => {
    const { clusterId } = await worker.cluster.metadata([])
    return context.json({ version, commit: 'samsa', kafka_cluster_id: clusterId })
  })
  app.get('/health', (context) =>
    context.json({ status: 'healthy', message: 'Worker has completed startup and is ready to handle requests.' }),
  )
  addPlugins(app, worker)
  addConnectors(app, worker)
  const route = connectorRoute(app, worker)
  addActions(route, worker)
  addOffsets(route, worker)
  addSourceRequests(route, worker)
  return app
}

function addPlugins(app: Hono, { options: { environment, defaults } }: Worker): void {
  const plugins = connectors.flatMap(({ classes, name, kind }) =>
    [...classes, name].map((className) => ({ class: className, type: kind, version })),
  )
  app.get('/connector-plugins', (context) => context.json(plugins))
  app.get('/connector-plugins/:name/config', (context) => {
    const name = context.req.param('name')
    const checked = checkConfig({ 'connector.class': name }, environment)
    if (checked.connector === undefined) throw notFound(`Unknown plugin ${name}.`)
    return context.json(validationResponse(name, {}, checked).configs.map(({ definition }) => definition))
  })
  app.put('/connector-plugins/:name/config/validate', async (context) => {
    const name = context.req.param('name')
    const config = configOf(await body(context, jsonObject, workerRules))
    const className = config['connector.class']
    if (className !== undefined && findConnector(className) !== findConnector(name))
      throw badRequest(`Included connector type ${className} does not match request type ${name}`)
    const checked = checkConfig({ 'connector.class': name, ...defaults, ...config }, environment)
    const { connector, problems, texts } = checked
    const remoteProblems =
      problems.size === 0 ? await connector?.examine?.(settingValues(connector.settings, texts)) : undefined
    const all = new Map([...problems, ...Object.entries(remoteProblems ?? {})])
    return context.json(validationResponse(className ?? name, config, { ...checked, problems: all }))
  })
}

function addConnectors(app: Hono, worker: Worker): void {
  const { state } = worker
  app.get('/connectors', async (context) => {
    await state.refresh()
    const expand = context.req.queries('expand') ?? []
    if (expand.length === 0) return context.json([...state.connectors.keys()])
    const entries = Array.from(state.connectors, ([name, connector]) => {
      const status = expand.includes('status') && { status: connectorStatus(worker, name, connector) }
      return [name, { ...status, ...(expand.includes('info') && { info: connectorInfo(worker, name, connector) }) }]
    })
    return context.json(Object.fromEntries(entries) as object)
  })
  app.post('/connectors', async (context) => {
    const { name, config, initial_state: initial } = await body(context, newConnector, workerRules)
    const texts = configOf(config)
    const connectorName = name?.trim() ?? texts['name'] ?? ''
    await state.refresh()
    if (state.connectors.has(connectorName))
      throw new HttpFailure(409, 'CONFLICT', `Connector ${connectorName} already exists`)
    const target = initial === 'RUNNING' ? 'STARTED' : (initial ?? undefined)
    return context.json(connectorInfo(worker, connectorName, await worker.put(connectorName, texts, target)), 201)
  })
  app.put('/connectors/:name/config', async (context) => {
    const name = context.req.param('name')
    const config = configOf(await body(context, jsonObject, workerRules))
    await state.refresh()
    const status = state.connectors.has(name) ? 200 : 201
    return context.json(connectorInfo(worker, name, await worker.put(name, config)), status)
  })
}

/** Registers a route for an existing connector. If the handler returns undefined, the response has no body. */
type Route = (
  method: 'GET' | 'PUT' | 'POST' | 'PATCH' | 'DELETE',
  path: string,
  status: 200 | 202 | 204,
  handler: (name: string, connector: StoredConnector, context: Context) => unknown,
) => void

function connectorRoute(app: Hono, { state }: Worker): Route {
  return (method, path, status, handler) => {
    app.on(method, `/connectors/:name${path}`, async (context: Context) => {
      const name = context.req.param('name') ?? ''
      await state.refresh()
      const connector = state.connectors.get(name)
      if (connector === undefined) throw notFound(`Connector ${name} not found`)
      context.status(status)
      const result = await handler(name, connector, context)
      return result === undefined ? context.body(null) : context.json(result as object)
    })
  }
}

function addActions(route: Route, worker: Worker): void {
  const { state } = worker
  route('GET', '', 200, (name, connector) => connectorInfo(worker, name, connector))
  route('DELETE', '', 204, (name) => state.deleteConnector(name))
  route('GET', '/config', 200, (name, connector) => connectorInfo(worker, name, connector).config)
  route('PATCH', '/config', 200, async (name, { config }, context) => {
    const changed = configOf({ ...config, ...(await body(context, jsonObject, workerRules)) })
    return connectorInfo(worker, name, await worker.put(name, changed))
  })
  route('PUT', '/pause', 202, (name) => state.putTarget(name, 'PAUSED'))
  route('PUT', '/resume', 202, (name) => state.putTarget(name, 'STARTED'))
  route('PUT', '/stop', 204, (name) => state.putTarget(name, 'STOPPED'))
  route('GET', '/status', 200, (name, connector) => connectorStatus(worker, name, connector))
  route('POST', '/restart', 204, async (name, connector, context) => {
    const has = (flag: string): boolean => context.req.query(flag)?.toLowerCase() === 'true'
    await state.requestRestart({ name, onlyFailed: has('onlyFailed'), task: undefined })
    if (!has('includeTasks') && !has('onlyFailed')) return undefined
    context.status(202)
    return connectorStatus(worker, name, connector)
  })
  route('GET', '/tasks', 200, (name, connector) => {
    const { config, tasks } = connectorInfo(worker, name, connector)
    return tasks.map((id) => ({ id, config }))
  })
  route('GET', '/tasks/:task/status', 200, (name, connector, context) => {
    const task = context.req.param('task')
    const taskStatus = connectorStatus(worker, name, connector).tasks.find(({ id }) => String(id) === task)
    if (taskStatus === undefined) throw notFound(`No status found for task ${name}-${task}`)
    return taskStatus
  })
  route('POST', '/tasks/:task/restart', 204, (name, connector, context) => {
    const task = Number(context.req.param('task'))
    if (!(task >= 0 && task < taskCount(connector))) throw notFound(`Unknown task: ${name}-${task}`)
    return state.requestRestart({ name, onlyFailed: false, task })
  })
  route('GET', '/topics', 200, (name) => ({ [name]: { topics: state.topics(name) } }))
  route('PUT', '/topics/reset', 202, (name) => state.resetTopics(name))
}

function addOffsets(route: Route, worker: Worker): void {
  const checkStopped = ({ target }: StoredConnector): void => {
    if (target !== 'STOPPED')
      throw badRequest('Connectors must be in the STOPPED state before their offsets can be modified.')
  }
  route('GET', '/offsets', 200, async (name, connector) => ({ offsets: await readOffsets(worker, name, connector) }))
  route('PATCH', '/offsets', 200, async (name, connector, context) => {
    const { offsets } = await body(context, offsetChanges, workerRules)
    checkStopped(connector)
    await changeOffsets(worker, name, connector, offsets)
    return { message: 'The offsets for this connector have been altered successfully' }
  })
  route('DELETE', '/offsets', 200, async (name, connector) => {
    checkStopped(connector)
    const offsets = await readOffsets(worker, name, connector)
    const deletions = offsets.map(({ partition }) => ({ partition, offset: null }))
    await changeOffsets(worker, name, connector, deletions)
    return { message: 'The offsets for this connector have been reset successfully' }
  })
}

/** Registers the routes that Kafka Connect does not have. */
function addSourceRequests(route: Route, { state, options }: Worker): void {
  const encode = (name: string, { config }: StoredConnector, request: SourceRequest) => {
    const { connector, texts } = checkConfig(config, options.environment)
    if (connector?.kind !== 'source' || connector.request === undefined)
      throw badRequest(`Connector ${name} does not capture tables.`)
    const routes = {
      topicOf: transformChain(texts).topicOf,
      otherWriters: (topic: string) => state.otherWriters(name, topic),
    }
    return connector.request(settingValues(connector.settings, texts), state.offsets(name), request, routes)
  }
  route('POST', '/snapshot', 202, async (name, connector, context) => {
    const { tables, replace } = await body(context, snapshotRequest, workerRules)
    const position = encode(name, connector, { kind: 'snapshot', tables, replace })
    if (context.req.query('dryRun') !== 'true') await state.putOffset(name, position)
    return { name, tables, replace }
  })
  route('DELETE', '/warnings', 202, (name, connector) =>
    state.putOffset(name, encode(name, connector, { kind: 'dismiss' })),
  )
}

function connectorInfo({ options }: Worker, name: string, connector: StoredConnector) {
  const { config } = connector
  const { settings, unknown } = checkConfig({ ...options.defaults, ...config }, options.environment)
  const warnings = unknownKeyWarnings(unknown)
  const tasks = Array.from({ length: taskCount(connector) }, (_, task) => ({ connector: name, task }))
  return {
    name,
    config: withoutSecrets(config, settings),
    tasks,
    type: kindOf(config),
    ...(warnings.length > 0 && { warnings }),
  }
}

function connectorStatus({ state, options }: Worker, name: string, connector: StoredConnector) {
  const tasks = Array.from({ length: taskCount(connector) }, (_, id) => {
    const { state: taskState = 'UNASSIGNED', worker_id = '', trace, detail } = state.status(name, id) ?? {}
    return { id, state: taskState, worker_id, version, ...(trace && { trace }), ...(detail && { detail }) }
  })
  const own = connector.target === 'STARTED' ? 'RUNNING' : connector.target
  const { workerId } = options
  const type = kindOf(connector.config)
  return { name, connector: { state: own, worker_id: tasks[0]?.worker_id ?? workerId, version }, tasks, type }
}
