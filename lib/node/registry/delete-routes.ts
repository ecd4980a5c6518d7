/** The routes that delete subjects and versions. A soft delete hides a version, and a hard delete then removes it. */
import { RegistryError } from './errors.ts'
import { deleteSubjectRecord, highestIdRecord, type StoredRecord, tombstones, versionRecord } from './records.ts'
import { type Call, type Outcome, respond, type Route } from './request.ts'
import { requireWritable } from './settings.ts'
import type { StoredVersion } from './state.ts'
import { contextNamed, contextOf } from './subjects.ts'

/**
 * Throws if another schema refers to these versions. A soft-deleted schema can still be read by its id, so its
 * references also prevent a hard delete.
 */
function requireUnreferenced(call: Call, subject: string, entries: readonly StoredVersion[]): void {
  const referrers = call.catalog
    .referrers(entries)
    .filter((entry) => !entries.includes(entry) && (call.flag('permanent') || !entry.deleted))
  if (referrers.length === 0) return
  const ids = [...new Set(referrers.map(({ id }) => id))].slice(0, 20).join(', ')
  throw new RegistryError(
    'stillReferenced',
    `The schemas with the ids ${ids} refer to subject '${subject}'. Delete them first.`,
  )
}

/** Stores the highest schema id before the tombstones, so that no id is reused after compaction. */
function hardDelete(call: Call, subject: string, entries: readonly StoredVersion[]): StoredRecord[] {
  const context = contextOf(subject)
  return [highestIdRecord(context, call.state.highestId(context)), ...tombstones(entries.flatMap(({ keys }) => keys))]
}

function deleteSubject(call: Call, name: string): Outcome {
  const { state } = call
  const subject = call.subject(name, 'delete')
  const [all, live] = [call.versions(subject, () => true), state.liveVersions(subject)]
  const isPermanent = call.flag('permanent')
  requireWritable(state, subject)
  if (isPermanent && live.length > 0)
    throw new RegistryError(
      'subjectNotSoftDeleted',
      `Subject '${subject}' must be soft-deleted before it is deleted permanently.`,
    )
  if (!isPermanent && live.length === 0)
    throw new RegistryError(
      'subjectSoftDeleted',
      `Subject '${subject}' was soft-deleted. Use permanent=true to delete it permanently.`,
    )
  const entries = isPermanent ? all : live
  requireUnreferenced(call, subject, entries)
  const settings = (['CONFIG', 'MODE'] as const).flatMap((kind) => state.setting(kind, subject)?.keys ?? [])
  const records = isPermanent
    ? [...hardDelete(call, subject, all), deleteSubjectRecord(subject, null), ...tombstones(settings)]
    : // The record must cover all versions, because compaction drops the subject's earlier delete record.
      [deleteSubjectRecord(subject, all.at(-1)?.version ?? 0)]
  return respond(
    entries.map(({ version }) => version),
    records,
  )
}

function deleteVersion(call: Call, name: string, version: string): Outcome {
  const subject = call.subject(name, 'delete')
  const isPermanent = call.flag('permanent')
  const entry = call.version(subject, version, ({ deleted }) => !deleted || isPermanent || /^\d+$/.test(version))
  const described = `Version ${entry.version} of subject '${subject}'`
  requireWritable(call.state, subject)
  if (isPermanent && !entry.deleted)
    throw new RegistryError(
      'versionNotSoftDeleted',
      `${described} must be soft-deleted before it is deleted permanently.`,
    )
  if (!isPermanent && entry.deleted)
    throw new RegistryError(
      'versionSoftDeleted',
      `${described} was soft-deleted. Use permanent=true to delete it permanently.`,
    )
  requireUnreferenced(call, subject, [entry])
  return respond(
    entry.version,
    isPermanent ? hardDelete(call, subject, [entry]) : [versionRecord({ ...entry, deleted: true })],
  )
}

/** A context exists only as long as it has subjects, so there is nothing to delete. Its ids are never reused. */
function deleteContext(call: Call, name: string): Outcome {
  call.require('alterConfigs', '')
  const context = contextNamed(name)
  if (call.state.subjects().some((subject) => contextOf(subject) === context))
    throw new RegistryError(
      'contextNotEmpty',
      `The context "${context}" is not empty. Delete its subjects permanently first.`,
    )
  return { response: { text: '' } }
}

/** The routes by method and path. */
export const deleteRoutes: Readonly<Record<string, Route>> = {
  'DELETE contexts/*': deleteContext,
  'DELETE subjects/*': deleteSubject,
  'DELETE subjects/*/versions/*': deleteVersion,
}
