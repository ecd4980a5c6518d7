/** Validation of topic names, with Kafka's rules and messages. */

/** The longest valid topic name. Kafka's limit keeps the name of a partition's directory within file system limits. */
export const maxTopicNameLength = 249

/** Validates a topic name. Returns an error message, or undefined if the name is valid. */
export function topicNameProblem(name: string): string | undefined {
  if (name === '') return 'Topic name is invalid: the empty string is not allowed'
  if (name === '.' || name === '..') return `Topic name is invalid: '${name}' is not allowed`
  if (name.length > maxTopicNameLength)
    return `Topic name is invalid: the length of '${name}' is longer than the max allowed length ${maxTopicNameLength}`
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    return `Topic name is invalid: '${name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`
  }
  return undefined
}

/** Metric names replace dots with underscores, so topic names that differ only in those characters collide. */
const flattened = (name: string): string => name.replaceAll('.', '_')

/** The existing topic names, as a set or as the keys of a map. */
interface TakenNames {
  readonly size: number
  has(name: string): boolean
  keys(): Iterable<string>
}

/** The existing name that `name` collides with. An identical name is not a collision. */
export function collidingTopic(taken: TakenNames, name: string): string | undefined {
  const separators = name.match(/[._]/g)?.length ?? 0
  // Trying all variants is faster than comparing all topics, unless the name has very many separators.
  if (2 ** separators <= taken.size) {
    for (const other of separators === 0 ? [] : variants(name)) if (other !== name && taken.has(other)) return other
    return undefined
  }
  const flat = flattened(name)
  for (const other of taken.keys())
    if (other.length === name.length && other !== name && flattened(other) === flat) return other
  return undefined
}

/** All variants of the name with a dot or an underscore as each separator. */
function variants(name: string): string[] {
  const [first = '', ...rest] = name.split(/[._]/)
  return rest.reduce((starts, part) => starts.flatMap((start) => [`${start}.${part}`, `${start}_${part}`]), [first])
}

/** The topic that stores the schema registry. */
export const schemasTopic = '_schemas'

/**
 * Whether topic lists and patterns omit a topic. `_schemas` is matched by name because, as in Kafka, Metadata responses
 * do not mark it as internal.
 */
export function isHiddenTopic({ name, internal }: { readonly name: string; readonly internal: boolean }): boolean {
  return internal || name === schemasTopic
}

/** The consequence of deleting `_schemas` or its records, which the user must confirm. */
export const schemaLossWarning = `The topic "${schemasTopic}" holds the schema registry. Without it, records that have a schema cannot be decoded, and are decoded wrongly once their schema ids are assigned again.`
