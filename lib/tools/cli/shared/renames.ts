/** `--rename OLD=NEW`: renames topics while they are copied. */
import { addTo } from '../../../common/lists.ts'
import { similarName, usageFailure } from '../../common/failure.ts'

/** Old and new names. */
type Renames = readonly (readonly [string, string])[]

/**
 * Returns a function that renames a topic. The old name `*` matches all remaining topics, and a `*` in the new name is
 * then replaced with the original name.
 */
export function renaming(pairs: Renames = []): (topic: string) => string {
  const names = new Map(pairs)
  return (topic) => names.get(topic) ?? names.get('*')?.replace('*', () => topic) ?? topic
}

/** Throws if an old name matches no topic, which means that it is misspelled or was meant as a pattern. */
export function requireRenamed(pairs: Renames = [], topics: readonly string[]): void {
  const unknown = pairs.find(([old]) => old !== '*' && !topics.includes(old))
  if (unknown === undefined) return
  const [old, name] = unknown
  throw usageFailure(
    `--rename ${old}=${name} matches no topic.`,
    similarName(old, topics) ?? 'The part before "=" must be a full topic name, or "*" for all remaining topics.',
  )
}

/** Returns each new name to which several topics are renamed, together with those topics. */
export function joinedTopics(topics: readonly string[], rename: (topic: string) => string) {
  const byName = new Map<string, string[]>()
  for (const topic of topics) addTo(byName, rename(topic), topic)
  return [...byName].filter(([, olds]) => olds.length > 1)
}
