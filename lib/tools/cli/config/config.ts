/** `samsa config …` */
import type { ConfigChangeFlags, ConfigDescribeFlags } from './flags.ts'
import { plainConfigValue } from '../../../common/config-value.ts'
import {
  alterConfigs,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  describeConfigs,
} from '../../../client/admin/configs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { controllerOnlyConfigs } from '../../../config/controller-configs.ts'
import { showPreview, modeOf } from '../shared/dry-run.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { print, printJson, say, styled, table } from '../shared/output.ts'
import { type Action, forEachResource, runChange } from '../../common/change.ts'
import { readBackConfigs } from '../shared/stored-configs.ts'
import { validateConfigName } from '../../topic-changes/config-values.ts'
import { ClientError, ResponseError } from '../../../client/errors.ts'
import { plural } from '../../../common/quantities.ts'
import { confirm } from '../shared/confirm.ts'
import { isPattern, selectTopics } from '../topic/selection.ts'
import { warnOfMinIsr } from '../topic/warnings.ts'

/** Parses `topic NAME`, `group NAME`, `broker ID` or `cluster` (the default of all brokers). */
function parseResource(words: readonly string[]): {
  readonly resource: ConfigResource
  readonly rest: readonly string[]
} {
  const [kind, name, ...rest] = words
  if (kind === 'cluster') return { resource: { type: 'broker', name: '' }, rest: words.slice(1) }
  if (kind !== 'topic' && kind !== 'group' && kind !== 'broker')
    throw usageFailure(`"${kind ?? ''}" has no configs.`, 'Use "topic NAME", "group NAME", "broker ID" or "cluster".')
  if (name === undefined)
    throw usageFailure(
      `the ${kind === 'broker' ? 'id' : 'name'} of the ${kind} is missing.`,
      `Use "${kind} ${kind === 'broker' ? 'ID' : 'NAME'}".`,
    )
  if (kind === 'broker' && !/^\d+$/.test(name))
    throw usageFailure(`"${name}" is not a broker id.`, '"samsa cluster describe" lists them.')
  return { resource: { type: kind, name }, rest }
}

function nameOf({ type, name }: ConfigResource): string {
  return type !== 'broker' ? `${type} "${name}"` : name === '' ? 'the cluster' : `broker ${name}`
}

function failureFor(resource: ConfigResource, error: unknown): Failure {
  const failure = failureOf(error, resource.type === 'topic' ? resource.name : undefined)
  const advice = 'Set it in the config of every node, or with "samsa up --set KEY=VALUE", and restart the nodes.'
  return failure.message.includes('Cannot update these configs dynamically') ? failure.with({ advice }) : failure
}

/** Shows the configs that are set, the named configs, or all configs with `--all`. */
export async function configDescribe(words: readonly string[], flags: ConfigDescribeFlags): Promise<void> {
  const { resource, rest: names } = parseResource(words)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const configs = await describeConfigs(cluster, resource, timeoutMs, names.length > 0 ? names : null).catch(
      (error: unknown) => {
        throw failureFor(resource, error)
      },
    )
    const isSet = (entry: ConfigEntry): boolean =>
      entry.source !== 'default' && (resource.type === 'broker' || entry.source === resource.type)
    const shown = flags.all === true || names.length > 0 ? configs : configs.filter(isSet)
    const notes = await controllerNotes(cluster, resource, shown, timeoutMs)
    if (flags.json === true) {
      const entries = shown.map(({ name, value, source, readOnly, sensitive }) => ({
        name,
        value,
        source,
        readOnly,
        sensitive,
        ...(notes.has(name) ? { note: notes.get(name) } : {}),
      }))
      printJson({ type: resource.type, name: resource.name, configs: entries })
    } else if (shown.length === 0) {
      if (names.length > 0)
        throw new Failure(exit.notFound, `${nameOf(resource)} has no config "${names.join('", "')}".`, {
          advice: '--all lists all configs.',
        })
      say(`No configs are set for ${nameOf(resource)}. --all shows the defaults.`)
    } else {
      const rows = shown.map(({ name, value, source, sensitive }) => [
        name,
        sensitive ? styled('(hidden)', 'dim') : (value ?? ''),
        source,
        notes.get(name) ?? '',
      ])
      print(table(['CONFIG', 'VALUE', 'SOURCE', ...(notes.size === 0 ? [] : ['NOTE'])], rows))
    }
  })
}

/** Returns a note for each config that is shown with a broker's value, although only the controller's value applies. */
async function controllerNotes(
  cluster: Cluster,
  resource: ConfigResource,
  entries: readonly ConfigEntry[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, string>> {
  const affected = entries.filter(
    ({ name, source }) => controllerOnlyConfigs.has(name) && source !== 'topic' && source !== 'cluster',
  )
  if (affected.length === 0) return new Map()
  const [roles] =
    resource.type === 'broker' ? await describeConfigs(cluster, resource, timeoutMs, ['process.roles']) : []
  const isDedicated = roles?.value?.includes('controller') === false
  return new Map(
    affected.flatMap(({ name, source }) =>
      isDedicated || source === 'broker' || (resource.type === 'topic' && source === 'static')
        ? [[name, "only the active controller's value takes effect"] as const]
        : [],
    ),
  )
}

/** Sets configs. */
export async function configSet(words: readonly string[], flags: ConfigChangeFlags): Promise<number> {
  const { resource, rest } = parseResource(words)
  const changes = rest.map((word) => {
    const separator = word.indexOf('=')
    if (separator <= 0) throw usageFailure(`"${word}" is not KEY=VALUE.`)
    const name = word.slice(0, separator)
    return { name, value: plainConfigValue(name, word.slice(separator + 1)) }
  })
  if (changes.length === 0) throw usageFailure('there is nothing to set.', 'Add one or more KEY=VALUE pairs.')
  return change(resource, changes, flags)
}

/** Resets configs to their defaults. */
export async function configUnset(words: readonly string[], flags: ConfigChangeFlags): Promise<number> {
  const { resource, rest } = parseResource(words)
  if (rest.length === 0) throw usageFailure('there is nothing to unset.', 'Add one or more config names.')
  return change(
    resource,
    rest.map((name) => ({ name, value: null })),
    flags,
  )
}

function change(given: ConfigResource, requested: readonly ConfigChange[], flags: ConfigChangeFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const selection =
      given.type === 'topic' && isPattern(given.name)
        ? await selectTopics(cluster, [given.name], {}, timeoutMs)
        : undefined
    const names = selection?.names ?? [given.name]
    if (selection !== undefined && flags.dryRun !== true && flags.yes !== true)
      await confirm(
        `change the configs of ${plural(names.length, 'topic')}: ${names.join(', ')}`,
        'Add --yes to change them.',
        flags,
      )
    const resourceOf = (name: string): ConfigResource => ({ ...given, name })
    const unknown = await unknownResets(cluster, resourceOf(names[0] ?? ''), requested, timeoutMs)
    const send = (validateOnly: boolean): Action =>
      forEachResource((name) =>
        alterConfigs(cluster, resourceOf(name), requested, timeoutMs, validateOnly).catch((error: unknown) => {
          // An outage ends the changes of all matching topics.
          throw selection !== undefined && error instanceof ClientError ? error : failureFor(resourceOf(name), error)
        }),
      )
    const stage = { part: 'configs', names, isIrreversible: false, isAtomic: true }
    const rejected = await runChange([{ ...stage, validate: send(true), perform: send(false) }], modeOf(flags))
    const [failure] = rejected.values()
    if (failure !== undefined && selection === undefined) throw failure
    const results: Result[] = []
    for (const resource of names.filter((name) => !rejected.has(name)).map(resourceOf))
      results.push({
        resource,
        changes: flags.dryRun === true ? requested : await readBackConfigs(cluster, resource, requested, timeoutMs),
      })
    const topics = results.map(({ resource }) => resource.name)
    const configs = Object.fromEntries(requested.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
    if (given.type === 'topic')
      await warnOfMinIsr(
        cluster,
        topics.map((name) => ({ name, configs })),
        timeoutMs,
      )
    const matches = selection && { topics, incomplete: selection.incomplete }
    show(
      { type: given.type, name: given.name, changed: results[0]?.changes ?? [], ...matches },
      results,
      unknown,
      flags,
    )
    return reportFailures([...rejected.values()], flags)
  })
}

/** The changes of one resource, with the values that the cluster reports. */
interface Result {
  readonly resource: ConfigResource
  readonly changes: readonly ConfigChange[]
}

function show(json: object, results: readonly Result[], unknown: readonly string[], flags: ConfigChangeFlags): void {
  const all = results.flatMap(({ resource, changes }) =>
    changes.map((entry) => ({ ...entry, owner: nameOf(resource) })),
  )
  if (flags.dryRun === true) {
    const would = all.map(({ name, value, owner }) =>
      value === null ? `unset ${name} for ${owner}.` : `set ${name}=${value} for ${owner}.`,
    )
    showPreview({ json, would, notChecked: [] }, flags)
  } else if (flags.json === true) printJson(json)
  else
    for (const { name, value, owner } of all)
      if (unknown.includes(name)) print(`${name} is not set for ${owner}.`)
      else print(value === null ? `Unset ${name} for ${owner}.` : `Set ${name}=${value} for ${owner}.`)
}

/** Returns the configs to reset that the resource does not have. Throws Failure for a misspelled topic config. */
async function unknownResets(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
  timeoutMs: number,
): Promise<readonly string[]> {
  const names = changes.flatMap(({ name, value }) => (value === null ? name : []))
  if (names.length === 0) return []
  const entries = await describeConfigs(cluster, resource, timeoutMs, names).catch((error: unknown) => {
    // The change itself reports a missing resource or permission.
    if (!(error instanceof ResponseError)) throw error
  })
  const unknown = names.filter((name) => entries?.every((entry) => entry.name !== name))
  const [typo] = resource.type === 'topic' ? unknown.flatMap((name) => validateConfigName(name) ?? []) : []
  if (typo !== undefined) throw new Failure(exit.notFound, typo, { advice: 'Nothing was changed.' })
  return unknown
}
