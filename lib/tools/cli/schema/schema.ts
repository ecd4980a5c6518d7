/** The subcommands of `samsa schema`. They use only the REST API, so they work with any compatible registry. */
import { openBuiltInRegistry, openRegistry } from '../../../client/schemas/open-registry.ts'
import { type CheckResult, RegistryClient, subjectPath } from '../../../client/schemas/registry-client.ts'
import { listSubjects } from '../../../client/schemas/subject-list.ts'
import { urlTransport } from '../../../client/schemas/transport.ts'
import { plural } from '../../../common/quantities.ts'
import { formatExactJson, parseExactJson } from '../../../values/json-tree.ts'
import { exit, usageFailure } from '../../common/failure.ts'
import { findingsOf, newImports, registerImports, type SchemaPlan } from '../../common/schema-plan.ts'
import { planFile } from './file-plan.ts'
import { visible } from '../../common/visible-text.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { CheckFlags, DeleteFlags, ListFlags, RegisterFlags, SetFlags, ShowFlags, TakeoverFlags } from './flags.ts'
import { resolveTarget } from '../target/resolve.ts'

/** Runs `work` with a separate registry, which needs no broker, or else with the cluster's registry. */
async function withRegistry<Result>(
  flags: ClientFlags & { readonly registry?: string },
  work: (registry: RegistryClient) => Promise<Result>,
): Promise<Result> {
  const url = flags.registry
  if (url !== undefined) return work(new RegistryClient(urlTransport(url, flags.timeout * 1000)))
  const { registry } = await (await resolveTarget(flags)).credentials()
  if (registry !== undefined) return work(new RegistryClient(registry(flags.timeout * 1000)))
  return withCluster(flags, (cluster, timeoutMs) => work(openRegistry(cluster, undefined, timeoutMs)))
}

export async function schemaList(flags: ListFlags): Promise<void> {
  const subjects = await withRegistry(flags, (registry) =>
    listSubjects(registry, flags.deleted === true ? 'all' : 'live'),
  )
  if (flags.json === true) return printJson(subjects)
  if (subjects.length === 0) return say('There are no subjects. "samsa schema register" adds one.')
  const rows = subjects.map(({ subject, schemaType, version, id, deleted }) => [
    `${visible(subject)}${deleted ? ' (deleted)' : ''}`,
    schemaType,
    version,
    id,
  ])
  print(table(['SUBJECT', 'TYPE', 'VERSION', 'ID'], rows))
}

export async function schemaShow(
  subject: string | undefined,
  version: number | undefined,
  flags: ShowFlags,
): Promise<void> {
  const { id } = flags
  if (id === undefined ? subject === undefined : version !== undefined)
    throw usageFailure(
      'specify a subject with an optional version, or --id NUMBER.',
      '"samsa schema list" shows all subjects.',
    )
  const json = await withRegistry(flags, (registry) =>
    id === undefined ? registry.version(subject ?? '', version) : registry.byId(id, subject),
  )
  if (flags.json === true) return printJson(json)
  print(json.schemaType === 'PROTOBUF' ? json.schema.trimEnd() : formatExactJson(parseExactJson(json.schema), '\n'))
  for (const reference of json.references ?? [])
    say(visible(`"${reference.name}" is version ${reference.version} of subject "${reference.subject}".`))
}

/** Returns the field of the JSON output that lists the new or changed imports, if there are any. */
function importsField(plan: SchemaPlan): { readonly imports?: readonly { subject: string; file: string }[] } {
  const imports = newImports(plan).map(({ subject, file }) => ({ subject, file }))
  return imports.length === 0 ? {} : { imports }
}

function reportFindings(subject: string, { isCompatible, errors, warnings }: CheckResult): void {
  if (!isCompatible) say(`samsa: the schema is not compatible with subject "${subject}".`)
  for (const error of errors) say(`  ${visible(error)}`)
  for (const warning of warnings) say(`Warning: ${visible(warning)}`)
}

export async function schemaCheck(subject: string, file: string, flags: CheckFlags): Promise<number> {
  const result = await withRegistry(flags, async (registry) => {
    const plan = await planFile(registry, subject, file, flags)
    const { root } = plan
    // A file that equals an older version may still be incompatible with the latest one.
    const check = root.existing && (await registry.check(subject, root.schema))
    const checked = { ...root, ...check, warnings: [...root.warnings, ...(check?.warnings ?? [])] }
    return { ...findingsOf({ ...plan, root: checked }), ...importsField(plan) }
  })
  if (flags.json === true) printJson({ subject, ...result })
  else {
    reportFindings(subject, result)
    for (const one of result.imports ?? [])
      say(`The import ${one.file} would add a version to subject "${one.subject}".`)
    if (result.isCompatible) say(`The schema is compatible with subject "${subject}".`)
  }
  return result.isCompatible ? exit.ok : exit.conflict
}

export async function schemaRegister(subject: string, file: string, flags: RegisterFlags): Promise<number> {
  return withRegistry(flags, async (registry) => {
    const plan = await planFile(registry, subject, file, flags)
    const { existing } = plan.root
    const check = { ...findingsOf(plan), ...importsField(plan) }
    if (flags.json !== true) reportFindings(subject, check)
    if (!check.isCompatible) {
      if (flags.json === true) printJson({ subject, ...check })
      return exit.conflict
    }
    const isNew = existing === undefined
    if (flags.dryRun === true) {
      showPreview(
        {
          json: { subject, isNew, ...check },
          would: isNew
            ? [...newImports(plan), plan.root].map((one) => `add a version to subject "${one.subject}".`)
            : [],
          notChecked: [permission],
        },
        flags,
      )
      return exit.ok
    }
    const schema = await registerImports(registry, plan, say)
    const id = existing?.id ?? (await registry.register(subject, schema))
    const version = (existing ?? (await registry.lookUp(subject, schema)))?.version
    if (flags.json === true) printJson({ subject, version, id, isNew, ...check })
    else
      print(
        `${isNew ? 'Registered' : 'The schema is already registered as'} version ${version} of subject "${subject}", with id ${id}.`,
      )
    return exit.ok
  })
}

export async function schemaSet(subject: string | undefined, flags: SetFlags): Promise<void> {
  const config = { compatibility: flags.compatibility, compatibilityPolicy: flags.policy?.toUpperCase() }
  const changes = Object.entries(config).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`))
  if (changes.length === 0) throw usageFailure('nothing to set.', 'Specify --compatibility or --policy.')
  const change = `${changes.join(' and ')} for ${subject === undefined ? 'all subjects without their own setting' : `subject "${subject}"`}.`
  const json = { subject: subject ?? null, ...config }
  if (flags.dryRun === true) return showPreview({ json, would: [`set ${change}`], notChecked: [permission] }, flags)
  await withRegistry(flags, (registry) =>
    registry.request('PUT', `/config/${encodeURIComponent(subject ?? '')}`.replace(/\/$/, ''), config),
  )
  if (flags.json === true) printJson(json)
  else print(`Set ${change}`)
}

export async function schemaDelete(subject: string, version: number | undefined, flags: DeleteFlags): Promise<void> {
  const isPermanent = flags.permanent === true
  const described = (versions: readonly number[]): string =>
    `${plural(versions.length, 'version')} of subject "${subject}": ${versions.join(', ')}.`
  await withRegistry(flags, async (registry) => {
    if (flags.dryRun === true) {
      const path = `${subjectPath(subject)}/versions${version === undefined ? '' : `/${version}`}?deleted=${isPermanent}`
      const found = await registry.request<unknown>('GET', path)
      const versions = version === undefined ? (found as number[]) : [version]
      const would = [`${isPermanent ? 'permanently delete' : 'soft-delete'} ${described(versions)}`]
      return showPreview(
        {
          json: { subject, versions, permanent: isPermanent },
          would,
          notChecked: [permission, 'whether the versions can be deleted'],
        },
        flags,
      )
    }
    const path = `${subjectPath(subject)}${version === undefined ? '' : `/versions/${version}`}?permanent=${isPermanent}`
    const versions = [await registry.request<number | number[]>('DELETE', path)].flat()
    if (flags.json === true) printJson({ subject, versions, permanent: isPermanent })
    else print(`${isPermanent ? 'Permanently deleted' : 'Soft-deleted'} ${described(versions)}`)
  })
}

export async function schemaTakeover(flags: TakeoverFlags): Promise<void> {
  const query = `dryRun=${flags.dryRun === true}${flags.skipIds === undefined ? '' : `&skipIds=${flags.skipIds}`}`
  const result = await withCluster(flags, (cluster, timeoutMs) =>
    openBuiltInRegistry(cluster, timeoutMs).request<{ changed: boolean; skippedIds?: number }>(
      'POST',
      `/v1/takeover?${query}`,
    ),
  )
  const { changed, skippedIds = 0 } = result
  if (flags.dryRun === true) {
    const would = [
      ...(changed ? ['take over the topic "_schemas".'] : []),
      ...(skippedIds > 0 ? [`skip ${skippedIds} schema ids.`] : []),
    ]
    showPreview({ json: result, would, notChecked: [] }, flags)
  } else if (flags.json === true) printJson(result)
  else {
    print(`Samsa ${changed ? 'now' : 'already'} accepts changes to the topic "_schemas".`)
    if (skippedIds > 0) print(`The next ${skippedIds} schema ids are skipped, in case records already use them.`)
  }
}
