/** The metadata and rules of a schema, which Confluent calls its data contract. */
import { formatExactJson, jsonOfValue, withSortedKeys } from '../../values/json-tree.ts'
import type { Attributes, SchemaContent } from './records.ts'

/** A schema's metadata and rules. */
export type Contract = Pick<SchemaContent, 'metadata' | 'ruleSet'>

/** The metadata property that holds the version's number. It gives each version its own id. */
const versionProperty = 'confluent:version'

function isAttributes(value: unknown): value is Attributes {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns the properties in a schema's metadata. */
export function propertiesOf({ metadata }: Contract): Attributes {
  const properties = metadata?.['properties']
  return isAttributes(properties) ? properties : {}
}

/** Merges metadata or rule sets. In lists, the items of `over` replace the items of `base` that have the same name. */
function merged(base: unknown, over: unknown): unknown {
  if (Array.isArray(base) && Array.isArray(over)) {
    const items = [...(base as unknown[]), ...(over as unknown[])]
    return [...new Map(items.map((item) => [isAttributes(item) ? item['name'] : item, item])).values()]
  }
  if (!isAttributes(base) || !isAttributes(over)) return over ?? base
  const keys = new Set([...Object.keys(base), ...Object.keys(over)])
  return Object.fromEntries([...keys].map((key) => [key, merged(base[key], over[key])]))
}

/** Returns the contract of a new version, with what it inherits from the latest version and from the config. */
export function inheritedContract(own: Contract, latest: Contract | undefined, config: Attributes): Contract {
  const combine = (name: string, specific: Attributes | undefined): Attributes | undefined =>
    merged(merged(config[`default${name}`], specific), config[`override${name}`]) as Attributes | undefined
  return {
    metadata: combine('Metadata', own.metadata ?? latest?.metadata),
    ruleSet: combine('RuleSet', own.ruleSet ?? latest?.ruleSet),
  }
}

/** Whether the metadata contains the number of its version. */
export function isNumbered(contract: Contract): boolean {
  return propertiesOf(contract)[versionProperty] !== undefined
}

/** Returns a contract whose metadata contains a version's number, or no number for undefined. */
export function numbered({ metadata, ruleSet }: Contract, version: number | undefined): Contract {
  const properties = { ...propertiesOf({ metadata, ruleSet }), [versionProperty]: version?.toString() }
  return { metadata: { ...metadata, properties }, ruleSet }
}

/**
 * Whether a request's contract describes a stored version. Empty parts are ignored. A version number in the request
 * must be that of the stored version, but the request may omit it.
 */
export function describesVersion(given: Contract, stored: Contract & { readonly version: number }): boolean {
  const [wanted, actual = String(stored.version)] = [given, stored].map((part) => propertiesOf(part)[versionProperty])
  return (
    (wanted === undefined || wanted === actual) &&
    isSameContract(numbered(given, undefined), numbered(stored, undefined))
  )
}

/** Whether two contracts are equal, ignoring the order of keys and empty parts. */
export function isSameContract(a: Contract, b: Contract): boolean {
  return comparableText(a) === comparableText(b)
}

function comparableText({ metadata, ruleSet }: Contract): string {
  const isEmpty = (part: unknown): boolean =>
    typeof part === 'object' && Object.values(part ?? {}).every((member) => member === undefined)
  const parts = [metadata, ruleSet].map(
    (all) => new Map(Object.entries(all ?? {}).filter(([, part]) => !isEmpty(part))),
  )
  return formatExactJson(withSortedKeys(jsonOfValue(parts)))
}
