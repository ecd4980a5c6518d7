/** The `topic.creation.*` settings, which configure the topics that a source creates (KIP-158). */
import type { NewTopic } from '../../client/admin/topics.ts'
import { splitList } from '../../config/define.ts'
import type { ResolvedConfig } from './settings.ts'
import { wholeMatch } from './transforms/records.ts'

const groupsKey = 'topic.creation.groups'

/** Returns the valid settings of a group. Invalid ones are left out, and are thus reported as having no effect. */
function settingsOf(texts: ResolvedConfig, group: string): Readonly<Record<string, string>> {
  const prefix = `topic.creation.${group}.`
  const own = [...texts].flatMap(([key, value]) =>
    key.startsWith(prefix) ? [[key.slice(prefix.length), value.trim()] as const] : [],
  )
  return Object.fromEntries(
    own.filter(([key, value]) => {
      if (key === 'partitions' || key === 'replication.factor') return /^[+-]?\d+$/.test(value)
      return (key !== 'include' && key !== 'exclude') || patternOf(value) !== undefined
    }),
  )
}

function patternOf(list = ''): RegExp | undefined {
  try {
    return wholeMatch(groupsKey, splitList(list).join('|'))
  } catch {
    return undefined
  }
}

/** Returns the keys that `newTopic` reads. */
export function topicCreationKeys(texts: ResolvedConfig): readonly string[] {
  const groups = ['default', ...splitList(texts.get(groupsKey) ?? '')]
  return [
    groupsKey,
    ...groups.flatMap((group) => Object.keys(settingsOf(texts, group)).map((key) => `topic.creation.${group}.${key}`)),
  ]
}

/** Describes a new topic. The first group that matches its name overrides the default group. */
export function newTopic(texts: ResolvedConfig, name: string): NewTopic {
  const group = splitList(texts.get(groupsKey) ?? '')
    .map((alias) => settingsOf(texts, alias))
    .find(({ include, exclude }) => patternOf(include)?.test(name) === true && patternOf(exclude)?.test(name) !== true)
  const {
    partitions = -1,
    'replication.factor': factor = -1,
    include: _,
    exclude: __,
    ...configs
  } = { ...settingsOf(texts, 'default'), ...group }
  return { name, partitions: Number(partitions), replicationFactor: Number(factor), configs }
}
