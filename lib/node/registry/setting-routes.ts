/** The routes for configs and modes, and the route with which Samsa takes over the topic from another registry. */
import * as v from 'valibot'
import { compatibilityLevels } from '../../schema/level-names.ts'
import { RegistryError } from './errors.ts'
import {
  type Attributes,
  highestIdRecord,
  type SettingKind,
  settingRecord,
  type StoredRecord,
  tombstones,
} from './records.ts'
import { type Call, maxInt32, type Outcome, respond, type Route } from './request.ts'
import { configOf, modeOf, modes, requireWritable, settingFields } from './settings.ts'
import { contextOf, defaultContext, globalScope, splitSubject } from './subjects.ts'

const defaultSkippedIds = 1000
const upperCase = v.pipe(v.string(), v.toUpperCase())
const attributes = v.nullish(v.looseObject({}))
const configShape = v.object({
  compatibility: v.nullish(upperCase),
  compatibilityPolicy: v.nullish(v.pipe(upperCase, v.picklist(['STRICT', 'LENIENT']))),
  compatibilityGroup: v.nullish(v.string()),
  alias: v.nullish(v.string()),
  normalize: v.nullish(v.boolean()),
  validateNewSchemas: v.nullish(v.boolean()),
  defaultMetadata: attributes,
  overrideMetadata: attributes,
  defaultRuleSet: attributes,
  overrideRuleSet: attributes,
})

/** Returns a subject's own setting. Throws RegistryError if it has none. */
function ownSetting(call: Call, kind: SettingKind, scope: string): Attributes {
  const setting = call.state.setting(kind, scope)
  if (setting !== undefined) return settingFields(setting.value)
  throw kind === 'CONFIG'
    ? new RegistryError('noSubjectConfig', `Subject '${scope}' does not have subject-level compatibility configured.`)
    : new RegistryError('noSubjectMode', `Subject '${scope}' does not have subject-level mode configured.`)
}

function effective(call: Call, kind: SettingKind, scope: string): Attributes {
  return kind === 'CONFIG' ? configOf(call.state, scope) : { mode: modeOf(call.state, scope) }
}

function getSetting(kind: SettingKind): Route {
  return (call, name = '') => {
    const scope = call.scope(name)
    if (splitSubject(scope).name !== '') call.require('describe', scope)
    return respond(
      scope === '' || scope === globalScope || call.flag('defaultToGlobal')
        ? effective(call, kind, scope)
        : ownSetting(call, kind, scope),
    )
  }
}

function deleteSetting(kind: SettingKind): Route {
  return (call, name = '') => {
    const scope = call.scope(name)
    call.require('alterConfigs', kind === 'MODE' ? '' : scope)
    const setting = call.state.setting(kind, scope)
    if (setting === undefined && scope !== '')
      throw new RegistryError('subjectNotFound', `Subject '${scope}' not found.`)
    if (kind === 'CONFIG') requireWritable(call.state, scope)
    return respond(effective(call, kind, scope), tombstones(setting?.keys ?? []))
  }
}

function putConfig(call: Call, name = ''): Outcome {
  const scope = call.scope(name)
  call.require('alterConfigs', scope)
  const given = settingFields(call.body(configShape))
  const { compatibility, ...others } = given
  if (
    compatibility === undefined
      ? Object.keys(others).length === 0
      : !compatibilityLevels.some((level) => level === compatibility)
  )
    throw new RegistryError(
      'invalidLevel',
      `Invalid compatibility level. Set "compatibility" to one of ${compatibilityLevels.join(', ')}.`,
    )
  requireWritable(call.state, scope)
  const previous = settingFields(call.state.setting('CONFIG', scope)?.value)
  const config = { ...previous, ...others, compatibilityLevel: compatibility ?? previous['compatibilityLevel'] }
  return respond(given, [settingRecord('CONFIG', scope, config)])
}

/**
 * Sets a mode. This requires a permission on the cluster, because IMPORT mode lets the caller choose schema ids, which
 * all subjects share.
 */
function putMode(call: Call, name = ''): Outcome {
  const { state } = call
  const scope = call.scope(name)
  call.require('alterConfigs', '')
  const given = call.body(v.object({ mode: v.nullish(upperCase) })).mode
  const mode = modes.find((candidate) => candidate === given)
  if (mode === undefined)
    throw new RegistryError('invalidMode', `Invalid mode. Set "mode" to one of ${modes.join(', ')}.`)
  if (mode === 'IMPORT' && modeOf(state, scope) !== mode && !call.flag('force')) {
    const affected =
      splitSubject(scope).name === ''
        ? state.all().filter(({ subject }) => scope === globalScope || contextOf(subject) === contextOf(scope))
        : state.versions(scope)
    if (affected.some(({ deleted }) => !deleted))
      throw new RegistryError(
        'notPermitted',
        'Cannot switch to import mode, because schemas already exist. Use force=true to switch anyway.',
      )
  }
  return respond({ mode }, [settingRecord('MODE', scope, { mode })])
}

/**
 * Takes over `_schemas` from another registry by appending records. The registry is read-only for as long as the last
 * record in the topic was written by another registry. The records skip ids, because this topic may be an older copy
 * that lacks the newest schemas. With `skipIds`, ids are skipped even if the topic already belongs to this registry.
 */
function takeOver(call: Call): Outcome {
  call.require('alterConfigs', '')
  const { hasForeignOwner, highestIds } = call.state
  const given = call.query.get('skipIds')
  if (given !== null && !/^\d{1,7}$/.test(given))
    throw new RegistryError('badRequest', 'The parameter "skipIds" must be a whole number below 10,000,000.')
  const skippedIds = given !== null ? Number(given) : hasForeignOwner ? defaultSkippedIds : 0
  const records = skipIdRecords(highestIds, skippedIds)
  const isWritten = (hasForeignOwner || skippedIds > 0) && !call.flag('dryRun')
  return { ...respond({ changed: hasForeignOwner, skippedIds }, isWritten ? records : []), takesOver: true }
}

/** Returns the records that skip `count` ids in every context. */
export function skipIdRecords(
  highestIds: ReadonlyMap<string, number>,
  count = defaultSkippedIds,
): readonly StoredRecord[] {
  return [...new Map([[defaultContext, 0], ...highestIds])].map(([context, id]) =>
    highestIdRecord(context, Math.min(id + count, maxInt32)),
  )
}

const routes: Readonly<Record<string, Route>> = {
  'GET config': getSetting('CONFIG'),
  'PUT config': putConfig,
  'DELETE config': deleteSetting('CONFIG'),
  'GET mode': getSetting('MODE'),
  'PUT mode': putMode,
  'DELETE mode': deleteSetting('MODE'),
}

/** The routes by method and path. Each setting exists globally and for each subject. */
export const settingRoutes: Readonly<Record<string, Route>> = {
  ...routes,
  ...Object.fromEntries(Object.entries(routes).map(([name, route]) => [`${name}/*`, route])),
  'POST v1/takeover': takeOver,
}
