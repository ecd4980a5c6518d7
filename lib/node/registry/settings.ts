/** The configs and modes that apply to a subject: its own, or else its context's, or else the global ones. */
import { schemasTopic } from '../../common/topic-names.ts'
import { compatibilityLevels } from '../../schema/level-names.ts'
import type { CompatibilityRules } from '../../schema/levels.ts'
import { RegistryError } from './errors.ts'
import type { Attributes, SettingKind } from './records.ts'
import type { RegistryState } from './state.ts'
import { contextOf, globalScope, qualified } from './subjects.ts'

export const modes = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const
export type Mode = (typeof modes)[number]

/** Returns the fields of a stored setting that have a value, without the subject. */
export function settingFields(value: Attributes | undefined): Attributes {
  return Object.fromEntries(Object.entries(value ?? {}).filter(([name, field]) => name !== 'subject' && field !== null))
}

/** Returns the settings that apply to a subject, the most general first. */
function inherited(state: RegistryState, kind: SettingKind, subject: string): Attributes[] {
  return [globalScope, '', qualified('', contextOf(subject)), subject].map((scope) =>
    settingFields(state.setting(kind, scope)?.value),
  )
}

/** Returns the config of a subject, including inherited fields. */
export function configOf(state: RegistryState, subject: string): Attributes {
  return inherited(state, 'CONFIG', subject).reduce((all, fields) => ({ ...all, ...fields }), {
    compatibilityLevel: 'BACKWARD',
  })
}

/** Returns the compatibility rules in a config. */
export function rulesOf(config: Attributes): CompatibilityRules {
  const level = compatibilityLevels.find((name) => name === config['compatibilityLevel']) ?? 'BACKWARD'
  return { level, isLenient: config['compatibilityPolicy'] === 'LENIENT' }
}

/** Returns the mode of a subject. READONLY_OVERRIDE takes precedence over more specific modes. */
export function modeOf(state: RegistryState, subject: string): Mode {
  const all = inherited(state, 'MODE', subject).flatMap((fields) => modes.find((mode) => mode === fields['mode']) ?? [])
  return all.find((mode) => mode === 'READONLY_OVERRIDE') ?? all.at(-1) ?? 'READWRITE'
}

/** Throws RegistryError if the mode of a subject forbids changes. */
export function requireWritable(state: RegistryState, subject: string): void {
  if (modeOf(state, subject).startsWith('READONLY'))
    throw new RegistryError(
      'notPermitted',
      `${subject === '' ? 'The registry' : `Subject '${subject}'`} is in read-only mode.`,
    )
}

/** Returns the error for a change while another registry may be writing to the topic. */
export function foreignOwner(): RegistryError {
  return new RegistryError(
    'notPermitted',
    `Another schema registry wrote the last record of the topic "${schemasTopic}", so Samsa only reads that topic. Send changes to that registry, or stop that registry and any mirror that copies the topic, and then run "samsa schema takeover".`,
  )
}
