/** `samsa quota …` */
import { type EntityQuotas, listQuotas, setQuotas } from '../../../client/admin/quotas.ts'
import { listThrottledClients } from '../../../client/admin/throttled-clients.ts'
import { duration } from '../../../common/quantities.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { type DryRunFlags, showPreview } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure } from '../../common/failure.ts'
import { print, printJson, say } from '../shared/output.ts'
import { warnOfUnknownUser } from '../acl/acl.ts'
import {
  byEntity,
  describeQuotas,
  entityKey,
  limitWord,
  parseLimits,
  parseQuotas,
  quotasJson,
} from '../../access/quota-syntax.ts'

/** Sets quotas. */
export async function quotaSet(words: readonly string[], flags: DryRunFlags): Promise<void> {
  const quotas = parseQuotas(words)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const values = new Map(quotas.values.map(({ key, value }) => [key, value]))
    await setQuotas(cluster, quotas.entity, values, timeoutMs, flags.dryRun)
    if (flags.dryRun === true) preview('set', quotas, flags)
    else show([quotas], flags, 'Set: ')
    const user = quotas.entity.find(({ entityType }) => entityType === 'user')
    await warnOfUnknownUser(cluster, user?.entityName, timeoutMs)
  })
}

/** Timeout for listing throttled clients, so that an unresponsive broker does not block the command. */
const throttledTimeoutMs = 2000

/** Lists quotas in the syntax that would set them, and the clients that are being throttled. */
export async function quotaList(flags: ClientFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const quotas = [...(await listQuotas(cluster, timeoutMs))].sort(byEntity)
    const throttled =
      quotas.length === 0 ? [] : await listThrottledClients(cluster, Math.min(timeoutMs, throttledTimeoutMs))
    if (flags.json === true) return printJson({ ...toJson(quotas), throttled })
    if (quotas.length === 0) say('There are no quotas.')
    else show(quotas, flags, '')
    for (const { clientId, user, quota, forMs, broker } of throttled)
      say(
        `Client "${clientId}" of ${user} has been throttled by its "${limitWord(quota)}" quota on node ${broker} for ${duration(forMs)}.`,
      )
  })
}

/** Removes some or all quotas of an entity. */
export async function quotaRemove(words: readonly string[], flags: DryRunFlags): Promise<void> {
  const { entity, keys } = parseLimits(words)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const existing = (await listQuotas(cluster, timeoutMs)).find(
      (entry) => entityKey(entry.entity) === entityKey(entity),
    )
    const values = (existing?.values ?? []).filter(({ key }) => keys.length === 0 || keys.includes(key))
    if (values.length === 0)
      throw new Failure(exit.notFound, `there is no quota "${words.join(' ')}".`, {
        advice: '"samsa quota list" shows all quotas.',
      })
    await setQuotas(cluster, entity, new Map(values.map(({ key }) => [key, undefined])), timeoutMs, flags.dryRun)
    if (flags.dryRun === true) preview('remove', { entity, values }, flags)
    else show([{ entity, values }], flags, 'Removed: ')
  })
}

function preview(verb: 'set' | 'remove', quotas: EntityQuotas, flags: DryRunFlags): void {
  showPreview({ json: toJson([quotas]), would: [`${verb}: ${describeQuotas(quotas)}`], notChecked: [] }, flags)
}

function toJson(quotas: readonly EntityQuotas[]): object {
  return { quotas: quotas.map(quotasJson) }
}

function show(quotas: readonly EntityQuotas[], { json }: ClientFlags, before: string): void {
  if (json === true) printJson(toJson(quotas))
  else for (const entry of quotas) print(`${before}${describeQuotas(entry)}`)
}
