/**
 * Converts between ACLs or quotas and their entries in a topics file. An entry is a line of `samsa acl list` or
 * `samsa quota list`, or the object that those commands print with `--json`, which can express every name.
 */
import type { EntityQuotas } from '../../client/admin/quotas.ts'
import {
  type Acl,
  aclKey,
  type AclPermission,
  anyName,
  operationCodes,
  patternTypeCodes,
  permissionCodes,
  resourceTypeCodes,
} from '../../common/acls.ts'
import { enumeration } from '../../common/enumeration.ts'
import { describeAcl, parseAcls } from '../access/acl-syntax.ts'
import { describeQuotas, entityKey, parseQuotas, quotasJson } from '../access/quota-syntax.ts'
import { Failure, usageFailure } from '../common/failure.ts'
import type { YamlMap, YamlValue } from './yaml-tree.ts'

/** Splits a line at white space, except within quotes. */
function wordsOf(line: string): readonly string[] {
  return Array.from(
    line.matchAll(/"([^"]*)"(?!\S)|'([^']*)'(?!\S)|\S+/g),
    ([word, double, single]) => double ?? single ?? word,
  )
}

/** Splits an ACL's line into its permission and the arguments of `samsa acl allow`. Throws Failure. */
export function aclWords(line: string): { readonly permission: AclPermission; readonly words: readonly string[] } {
  const [permission, ...words] = wordsOf(line)
  if (permission === 'allow' || permission === 'deny') return { permission, words }
  throw usageFailure('an ACL begins with "allow" or "deny".', 'Example: "allow app to write orders".')
}

/** Parses an entry of `acls` that is not a role. Throws Failure. */
export function aclsOfEntry(entry: YamlValue): readonly Acl[] {
  if (entry.kind === 'map') return [aclOfMap(entry)]
  const { permission, words } = aclWords(entry.kind === 'text' ? entry.text : '')
  return parseAcls(words).map((acl) => ({ ...acl, permission }))
}

function aclOfMap({ entries }: YamlMap): Acl {
  const text = (key: keyof Acl, otherwise?: string): string => {
    const value = entries.get(key)?.value
    if (value?.kind === 'text') return value.text
    if (value === undefined && otherwise !== undefined) return otherwise
    throw usageFailure(`this ACL has no "${key}".`, 'Write a line such as "allow app to write orders".')
  }
  const among = <Name extends string>(key: keyof Acl, codes: Record<Name, number>, otherwise?: Name): Name => {
    const value = text(key, otherwise)
    if (Object.hasOwn(codes, value)) return value as Name
    throw usageFailure(`"${value}" is not a valid ${key}.`, `The values are ${enumeration(Object.keys(codes))}.`)
  }
  const acl = {
    permission: among('permission', permissionCodes),
    principal: text('principal'),
    host: text('host', anyName),
    operation: among('operation', operationCodes),
    resourceType: among('resourceType', resourceTypeCodes),
    patternType: among('patternType', patternTypeCodes, 'literal'),
    resourceName: text('resourceName'),
  }
  rejectOtherKeys(entries, Object.keys(acl))
  return acl
}

/** Parses an entry of `quotas`. Throws Failure. */
export function quotasOfEntry(entry: YamlValue): EntityQuotas {
  if (entry.kind !== 'map') return parseQuotas(wordsOf(entry.kind === 'text' ? entry.text : ''))
  const pairs = (key: string): readonly (readonly [string, string | null])[] => {
    const value = entry.entries.get(key)?.value
    const all = value?.kind === 'map' ? [...value.entries] : []
    if (
      all.length === 0 ||
      all.some(
        ([
          ,
          {
            value: { kind },
          },
        ]) => kind === 'map' || kind === 'list',
      )
    )
      throw usageFailure(`this quota has no valid "${key}".`, 'Write a line such as "user app write 10MB".')
    return all.map(([name, { value: part }]) => [name, part.kind === 'text' ? part.text : null])
  }
  const entity = pairs('entity').map(([entityType, entityName]) => ({ entityType, entityName }))
  const values = pairs('values').map(([key, text]) => {
    if (Number(text) > 0) return { key, value: Number(text) }
    throw usageFailure(`${key} must be a number greater than 0.`)
  })
  rejectOtherKeys(entry.entries, ['entity', 'values'])
  return { entity, values }
}

function rejectOtherKeys(entries: YamlMap['entries'], allowed: readonly string[]): void {
  const other = [...entries.keys()].find((key) => !allowed.includes(key))
  if (other !== undefined) throw usageFailure(`unknown key "${other}".`, `The keys are ${enumeration(allowed)}.`)
}

/** Returns the entry of an ACL. */
export function entryOfAcl(acl: Acl): string | object {
  return lineIfExact(describeAcl(acl), (entry) => aclsOfEntry(entry).map(aclKey).join() === aclKey(acl)) ?? acl
}

/** Returns the entry of an entity's quotas. */
export function entryOfQuotas(quotas: EntityQuotas): string | object {
  const keyOf = ({ entity, values }: EntityQuotas): string =>
    JSON.stringify([entityKey(entity), values.map(({ key, value }) => [key, value])])
  return (
    lineIfExact(describeQuotas(quotas), (entry) => keyOf(quotasOfEntry(entry)) === keyOf(quotas)) ?? quotasJson(quotas)
  )
}

function lineIfExact(text: string, isExact: (entry: YamlValue) => boolean): string | undefined {
  try {
    return isExact({ kind: 'text', line: 1, text }) ? text : undefined
  } catch (error) {
    if (error instanceof Failure) return undefined
    throw error
  }
}
