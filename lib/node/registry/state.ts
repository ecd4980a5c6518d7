/** The registry's contents, which are built only by applying the records of `_schemas` in order. */
import { createHash } from 'node:crypto'
import { formatExactJson, jsonOfValue, withSortedKeys } from '../../values/json-tree.ts'
import {
  type Attributes,
  changeOf,
  type SchemaContent,
  type SettingKind,
  type StoredRecord,
  type SubjectVersion,
} from './records.ts'
import { contextOf, defaultContext } from './subjects.ts'

/** A version as the state holds it. */
export interface StoredVersion extends SubjectVersion {
  readonly guid: string
  /** The fingerprint of the stored content. Unlike `guid`, it never comes from another registry. */
  readonly fingerprint: string
  deleted: boolean
  /** The keys of all records of this version. Some registries use a new key for each change. */
  readonly keys: readonly string[]
}

/** A config or a mode. */
export interface Setting {
  readonly value: Attributes
  readonly keys: readonly string[]
}

/** Returns the metadata and the rules of a schema in a form that does not depend on the order of keys. */
function contractText({ metadata, ruleSet }: SchemaContent): string {
  return metadata === undefined && ruleSet === undefined
    ? ''
    : formatExactJson(withSortedKeys(jsonOfValue([metadata, ruleSet])))
}

/** Returns the MD5 hash of a schema as a UUID. Without metadata and rules, it equals Confluent's GUID of the text. */
export function fingerprintOf(content: SchemaContent): string {
  const hash = createHash('md5').update(content.text)
  for (const { name, subject, version } of content.references) {
    const number = Buffer.alloc(4)
    number.writeInt32BE(version | 0)
    hash.update(name).update(subject).update(number)
  }
  const hex = hash.update(contractText(content)).digest('hex')
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-')
}

/** Lists of versions by a key. */
class VersionIndex<Key> {
  readonly lists = new Map<Key, StoredVersion[]>()

  get(key: Key): readonly StoredVersion[] {
    return this.lists.get(key) ?? []
  }

  /** Adds an entry, and keeps the list sorted by version. */
  add(key: Key, entry: StoredVersion): void {
    const list = this.lists.get(key)
    if (list === undefined) this.lists.set(key, [entry])
    else list.splice(list.findLastIndex(({ version }) => version <= entry.version) + 1, 0, entry)
  }

  remove(key: Key, entry: StoredVersion): void {
    const rest = this.get(key).filter((other) => other !== entry)
    if (rest.length === 0) this.lists.delete(key)
    else this.lists.set(key, rest)
  }
}

/** Subjects, versions, ids and settings. */
export class RegistryState {
  /** Whether another registry wrote the last record, and may therefore still be using the topic. */
  hasForeignOwner = false
  readonly #bySubject = new VersionIndex<string>()
  readonly #byId = new VersionIndex<number>()
  /** Indexed by both the GUID and the fingerprint. */
  readonly #byGuid = new VersionIndex<string>()
  readonly #settings = { CONFIG: new Map<string, Setting>(), MODE: new Map<string, Setting>() }
  /** The highest id that each context has ever had. It never decreases. */
  readonly highestIds = new Map<string, number>()

  /** Applies a record. Throws an error, and changes nothing, if the record is malformed. */
  apply(record: StoredRecord): void {
    const change = changeOf(record)
    if (change === undefined) return
    switch (change.kind) {
      case 'version':
        return this.#replace(this.version(change.subject, change.version), change.value, record.key)
      case 'CONFIG':
      case 'MODE': {
        const settings = this.#settings[change.kind]
        if (change.value === null) settings.delete(change.subject)
        else
          settings.set(change.subject, { value: change.value, keys: withKey(settings.get(change.subject), record.key) })
        return
      }
      case 'deleteSubject':
        for (const entry of this.versions(change.subject)) entry.deleted ||= entry.version <= change.upTo
        return
      case 'clearSubject':
        for (const entry of change.subject === '' ? this.all() : this.versions(change.subject))
          if (entry.deleted) this.#replace(entry, null, record.key)
        return
      case 'highestId':
        return this.#raiseHighestId(change.context, change.id)
    }
  }

  #replace(previous: StoredVersion | undefined, value: SubjectVersion | null, key: string): void {
    const fingerprint = value === null ? '' : fingerprintOf(value)
    if (previous !== undefined) this.#index('remove', previous)
    if (value === null) return
    const { subject, version, id, type, text, references, metadata, ruleSet, deleted, guid = fingerprint } = value
    const keys = withKey(previous, key)
    this.#index('add', {
      subject,
      version,
      id,
      type,
      text,
      references,
      metadata,
      ruleSet,
      deleted,
      guid,
      fingerprint,
      keys,
    })
    this.#raiseHighestId(contextOf(subject), id)
  }

  #index(action: 'add' | 'remove', entry: StoredVersion): void {
    this.#bySubject[action](entry.subject, entry)
    this.#byId[action](entry.id, entry)
    for (const guid of new Set([entry.guid, entry.fingerprint])) this.#byGuid[action](guid, entry)
  }

  #raiseHighestId(context: string, id: number): void {
    this.highestIds.set(context, Math.max(id, this.highestId(context)))
  }

  highestId(context: string): number {
    return this.highestIds.get(context) ?? 0
  }

  /** Returns all subjects in alphabetical order, including soft-deleted subjects. */
  subjects(): string[] {
    return [...this.#bySubject.lists.keys()].sort()
  }

  contexts(): string[] {
    return [...new Set([defaultContext, ...this.subjects().map(contextOf)])].sort()
  }

  /** Returns the versions of all subjects, including soft-deleted versions. */
  all(): StoredVersion[] {
    return [...this.#bySubject.lists.values()].flat()
  }

  /** Returns a subject's versions in ascending order, including soft-deleted versions. */
  versions(subject: string): readonly StoredVersion[] {
    return this.#bySubject.get(subject)
  }

  liveVersions(subject: string): StoredVersion[] {
    return this.versions(subject).filter(({ deleted }) => !deleted)
  }

  version(subject: string, version: number): StoredVersion | undefined {
    return this.versions(subject).findLast((entry) => entry.version === version)
  }

  /** Returns the versions that have an id, in all contexts. */
  withId(id: number): readonly StoredVersion[] {
    return this.#byId.get(id)
  }

  /** Returns the versions that have a GUID or a fingerprint, in all contexts. */
  withGuid(guid: string): readonly StoredVersion[] {
    return this.#byGuid.get(guid)
  }

  /** Returns a subject's own setting, or the global setting for an empty subject. */
  setting(kind: SettingKind, subject: string): Setting | undefined {
    return this.#settings[kind].get(subject)
  }
}

function withKey(previous: { readonly keys: readonly string[] } | undefined, key: string): readonly string[] {
  return previous === undefined ? [key] : [...new Set([...previous.keys, key])]
}
