/** The `samsa connect` subcommands that call the REST API of a Samsa or Kafka Connect worker. */
import { setTimeout as delay } from 'node:timers/promises'
import { jsonOf, sendHttp, withoutCredentials } from '../../../client/http/send.ts'
import type { HttpError } from '../../../client/http/types.ts'
import type { ConnectChangeFlags, ConnectFlags } from './flags.ts'
import type { ConnectorFile } from '../../connect/config.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { exit, Failure, systemCode, usageFailure } from '../../common/failure.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { readConnectorFile } from './config-files.ts'

interface Info {
  readonly name: string
  readonly config: Readonly<Record<string, string>>
  readonly type: string
}

interface Status {
  readonly name: string
  readonly connector: { readonly state: string; readonly trace?: string }
  readonly tasks: readonly {
    readonly id: number
    readonly state: string
    readonly worker_id: string
    readonly trace?: string
    readonly detail?: string
  }[]
}

interface Validation {
  readonly configs: readonly { readonly value: { readonly name: string; readonly errors: readonly string[] } }[]
  /** The config keys that the connector does not recognize. Only Samsa workers return this field. */
  readonly unknown?: readonly string[]
}

const retryMs = 500
const exitCodes: Readonly<Record<number, number>> = {
  400: exit.usage,
  401: exit.denied,
  403: exit.denied,
  404: exit.notFound,
  409: exit.conflict,
}

/** Sends a request, and retries it while the worker is starting or rebalancing. Throws Failure. */
async function callWorker<T>(flags: ConnectFlags, method: string, path: string, body?: object): Promise<T> {
  const given = flags.url ?? process.env['SAMSA_CONNECT'] ?? 'http://127.0.0.1:8083'
  if (!/^https?:/i.test(given) || !URL.canParse(given))
    throw usageFailure(`"${withoutCredentials(given)}" is not a worker URL, such as http://connect:8083.`)
  const base = new URL(given)
  const url = base.href.replace(/\/$/, '') + path
  base.username = base.password = ''
  const headers = { 'content-type': 'application/json' }
  const request = { method, headers, body: body && JSON.stringify(body), timeoutMs: flags.timeout * 1000 }
  const deadline = performance.now() + flags.timeout * 1000
  const hasTime = (): boolean => performance.now() + retryMs <= deadline
  for (let attempt = 1; ; attempt++, await delay(retryMs)) {
    const response = await sendHttp(url, request).catch((error: HttpError) => {
      // Only a refused connection proves that the request has had no effect.
      if (systemCode(error.cause) === 'ECONNREFUSED' && hasTime()) return undefined
      throw new Failure(exit.unreachable, `no worker is responding at ${base.href}.`, {
        advice: 'Start one with "samsa connect run", or specify one with --url.',
        detail: error.message,
      })
    })
    if (response === undefined) {
      if (attempt === 1)
        say(`samsa: no worker is responding at ${base.href}. Retrying for up to ${flags.timeout} s (--timeout).`)
      continue
    }
    const { status, statusText, text } = response
    const ok = status < 300
    const json = jsonOf(text)
    if (ok && (json !== undefined || text === '') && isExpected(path, json)) return json as T
    const message = (json as { readonly message?: string } | undefined)?.message ?? `${status} ${statusText}`
    const mayRetry = status === 503 || (status === 409 && /rebalanc|stale config/i.test(message))
    if (!mayRetry || !hasTime())
      throw new Failure(exitCodes[status] ?? exit.failed, ok ? `${base.href} is not a Connect worker.` : message)
  }
}

/** Whether a successful response has the fields that the commands read. */
function isExpected(path: string, json: unknown): boolean {
  const fields = (json ?? {}) as Readonly<Record<string, Partial<Record<string, unknown>> | undefined>>
  if (path === '/connectors') return Array.isArray(json)
  if (path.startsWith('/connectors?'))
    return typeof json === 'object' && Object.values(fields).every((entry) => entry?.['info'] && entry['status'])
  const [, last = ''] = /^\/[^/]+\/.+\/(status|validate|config)$/.exec(path) ?? []
  const required = { status: 'tasks', validate: 'configs', config: 'name' }[last]
  return required === undefined || fields[required] !== undefined
}

const pathOf = (name: string): string => `/connectors/${encodeURIComponent(name)}`

/** Returns the validation errors of a config, and warns about unknown keys. */
async function problemsOf(flags: ConnectFlags, { name, config }: ConnectorFile): Promise<readonly string[]> {
  const type = config['connector.class']
  if (type === undefined) throw usageFailure(`${name} has no connector.class.`)
  const path = `/connector-plugins/${encodeURIComponent(type)}/config/validate`
  const { configs, unknown = [] } = await callWorker<Validation>(flags, 'PUT', path, { name, ...config })
  if (unknown.length > 0) say(`${name}: ${type} ignores these unknown keys: ${unknown.join(', ')}.`)
  return configs.flatMap(({ value }) => value.errors)
}

/** Adds or updates connectors. */
export async function connectAdd(files: readonly string[], flags: ConnectChangeFlags): Promise<number> {
  for (const file of await Promise.all(files.map(readConnectorFile))) {
    const { name, config } = file
    const problems = await problemsOf(flags, file)
    if (problems.length > 0)
      throw new Failure(exit.usage, `${name} has an invalid config:`, { advice: problems.join('\n') })
    if (flags.dryRun === true) {
      const isKnown = (await callWorker<readonly string[]>(flags, 'GET', '/connectors')).includes(name)
      const would = [`${isKnown ? 'change' : 'add'} ${name}.`]
      showPreview({ json: { name, config }, would, notChecked: [permission] }, flags)
      continue
    }
    const info = await callWorker<Info>(flags, 'PUT', `${pathOf(name)}/config`, { ...config, name })
    if (flags.json === true) printJson(info)
    else print(`Added ${name}.`)
  }
  return exit.ok
}

/** Validates configs without adding the connectors. */
export async function connectValidate(files: readonly string[], flags: ConnectFlags): Promise<number> {
  const results = []
  for (const file of await Promise.all(files.map(readConnectorFile)))
    results.push({ name: file.name, problems: await problemsOf(flags, file) })
  if (flags.json === true) printJson(results)
  else
    for (const { name, problems } of results)
      print(problems.length === 0 ? `${name} is valid.` : [`${name}:`, ...problems].join('\n  '))
  return results.some(({ problems }) => problems.length > 0) ? exit.failed : exit.ok
}

/** Lists connectors with the states of their tasks. */
export async function connectList(flags: ConnectFlags): Promise<number> {
  const all = await callWorker<Record<string, { readonly info: Info; readonly status: Status }>>(
    flags,
    'GET',
    '/connectors?expand=info&expand=status',
  )
  const entries = Object.values(all).sort((a, b) => (a.info.name < b.info.name ? -1 : 1))
  if (flags.json === true) printJson(entries)
  else if (entries.length === 0) say('There are no connectors.')
  else
    print(
      table(
        ['name', 'type', 'class', 'state', 'tasks'],
        entries.map(({ info: { name, type, config }, status }) => [
          name,
          type,
          (config['connector.class'] ?? '').replace(/^.*\./, ''),
          status.connector.state,
          status.tasks.map(({ state }) => state).join(' '),
        ]),
      ),
    )
  return exit.ok
}

/** Shows the state of connectors and their tasks. The exit code is 1 if any of them has failed. */
export async function connectStatus(names: readonly string[], flags: ConnectFlags): Promise<number> {
  const selected = names.length > 0 ? names : await callWorker<readonly string[]>(flags, 'GET', '/connectors')
  const statuses = await Promise.all(selected.map((name) => callWorker<Status>(flags, 'GET', `${pathOf(name)}/status`)))
  if (flags.json === true) printJson(statuses)
  else
    for (const { name, connector, tasks } of statuses) {
      print(`${name}: ${connector.state}`)
      if (connector.trace !== undefined) print(indented(connector.trace))
      for (const { id, state, worker_id: worker, trace, detail } of tasks) {
        print(
          `  task ${id}: ${state}${worker === '' ? '' : ` on ${worker}`}${detail === undefined ? '' : `, ${detail}`}`,
        )
        if (trace !== undefined) print(indented(trace))
      }
    }
  const isFailed = statuses.some(({ connector, tasks }) =>
    [connector, ...tasks].some(({ state }) => state === 'FAILED'),
  )
  return isFailed ? exit.failed : exit.ok
}

function indented(trace: string): string {
  return trace.trimEnd().replace(/^/gm, '    ')
}

const changes = {
  restart: { done: 'Restarted', method: 'POST', path: '/restart' },
  pause: { done: 'Paused', method: 'PUT', path: '/pause' },
  resume: { done: 'Resumed', method: 'PUT', path: '/resume' },
  dismiss: { done: 'Dismissed the warnings of', method: 'DELETE', path: '/warnings' },
  delete: { done: 'Deleted', method: 'DELETE', path: '' },
} as const

/** Restarts, pauses, resumes or deletes connectors, or dismisses their warnings. */
export async function connectChange(
  change: keyof typeof changes,
  names: readonly string[],
  flags: ConnectChangeFlags,
): Promise<number> {
  const { done, method, path } = changes[change]
  if (flags.dryRun === true) {
    for (const name of names) await callWorker<Status>(flags, 'GET', `${pathOf(name)}/status`)
    const would = names.map((name) => `${change === 'dismiss' ? 'dismiss the warnings of' : change} ${name}.`)
    showPreview({ json: { names }, would, notChecked: [permission] }, flags)
    return exit.ok
  }
  const query = change === 'restart' ? `?includeTasks=true&onlyFailed=${flags.failed === true}` : ''
  for (const name of names) {
    await callWorker(flags, method, pathOf(name) + path + query)
    if (flags.json !== true) print(`${done} ${name}.`)
  }
  if (flags.json === true) printJson(names)
  return exit.ok
}

/** Requests a new snapshot of tables. */
export async function connectSnapshot(
  name: string,
  tables: readonly string[],
  flags: ConnectChangeFlags & { readonly replace?: boolean },
): Promise<number> {
  const { replace } = flags
  const request = (isDryRun: boolean): Promise<{ readonly replace?: boolean }> =>
    callWorker(flags, 'POST', `${pathOf(name)}/snapshot?dryRun=${isDryRun}`, { tables, replace })
  // An earlier release would ignore the flag.
  if (replace === true && (await request(true)).replace !== true)
    throw new Failure(exit.failed, 'the worker cannot replace a table.', { advice: 'Upgrade all workers first.' })
  const json = await request(flags.dryRun === true)
  const others = replace === true ? ', and delete all other rows from its topic' : ''
  if (flags.dryRun === true)
    showPreview(
      { json, would: tables.map((table) => `send all rows of ${table} again${others}.`), notChecked: [permission] },
      flags,
    )
  else if (flags.json === true) printJson(json)
  else print(`Requested a snapshot of ${tables.join(', ')}. "samsa connect status ${name}" shows its progress.`)
  return exit.ok
}
