/** Resolves the regular expressions that members of a consumer group subscribe with. */
import type { Millis } from '../../../../common/ids.ts'
import type { Operation } from '../operation.ts'
import { maybeBumpEpoch } from './group-epoch.ts'
import type { ConsumerGroup } from './group.ts'

/** After topics have changed, a group's expressions are resolved again at most this often. */
const refreshIntervalMs: Millis = 1000

/** Limits the work per step, because resolving one expression may take several milliseconds. */
const maxRegexesPerStep = 4

/**
 * Resolves new expressions, and all of them if topics have changed; drops unused ones. Returns whether any result has
 * changed. Long work continues in later operations, which bump the group epoch themselves; until then an expression
 * keeps its old result, or matches nothing.
 */
export function refreshRegexes(op: Operation, group: ConsumerGroup): boolean {
  const { groupId } = group
  const used = new Set<string>()
  for (const { subscribedTopicRegex } of group.members.values())
    if (subscribedTopicRegex !== null) used.add(subscribedTopicRegex)
  for (const regex of [...group.regexes.keys()])
    if (!used.has(regex)) op.apply({ kind: 'consumerRegex', groupId, regex, value: null })
  for (const regex of group.resolving.keys()) if (!used.has(regex)) group.resolving.delete(regex)
  expireResults(op, group)
  const { version } = op.topics
  const isDue =
    version !== group.resolvedVersion && op.now.monotonicMs >= (group.resolvedAtMs ?? -Infinity) + refreshIntervalMs
  let hasChanged = false
  let resolved = 0
  for (const regex of used) {
    const previous = group.regexes.get(regex)
    if (previous && (!isDue || isResolved(group, regex, version))) continue
    const topics = resolved++ < maxRegexesPerStep ? resolve(op, group, regex) : undefined
    if (!topics) {
      continueLater(op, group)
      return hasChanged
    }
    if (
      previous &&
      topics.length === previous.topics.length &&
      topics.every((name, index) => name === previous.topics[index])
    )
      continue
    op.apply({ kind: 'consumerRegex', groupId, regex, value: { topics, version, timestamp: op.now.wallMs } })
    hasChanged ||= previous !== undefined || topics.length > 0
  }
  if (isDue && used.size > 0) {
    group.resolvedVersion = version
    group.resolvedAtMs = op.now.monotonicMs
  }
  return hasChanged
}

/** Makes old results due for a refresh, because ACLs change the visible topics without changing their version. */
function expireResults(op: Operation, group: ConsumerGroup): void {
  if (group.resolvedAtMs === undefined || group.resolvedVersion !== op.topics.version) return
  if (op.now.monotonicMs < group.resolvedAtMs + op.settingsOf(group.groupId).consumerRegexRefreshIntervalMs) return
  group.resolvedVersion = undefined
  group.resolving.clear()
}

function isResolved(group: ConsumerGroup, regex: string, version: number): boolean {
  const progress = group.resolving.get(regex)
  return progress?.version === version && progress.next === undefined
}

/** Matches more topic names. Returns the sorted matches once all names are checked, and undefined until then. */
function resolve(op: Operation, group: ConsumerGroup, regex: string): readonly string[] | undefined {
  const { version } = op.topics
  const progress = group.resolving.get(regex)
  const continues = progress?.version === version && progress.next !== undefined
  const matched = op.deps.matchTopics(regex, op.topics.names(), continues ? progress.next : 0)
  const { topics, next } = 'topics' in matched ? { next: undefined, ...matched } : { topics: [], next: undefined }
  const { mayDescribe } = group
  const visible = mayDescribe === undefined ? topics : topics.filter(mayDescribe)
  const all = continues ? [...progress.topics, ...visible] : [...visible]
  group.resolving.set(regex, { version, topics: next === undefined ? [] : all, next })
  return next === undefined ? all.sort() : undefined
}

function continueLater(op: Operation, group: ConsumerGroup): void {
  group.resolveTimer ??= op.timers.start(op.now.monotonicMs, (later) => {
    group.resolveTimer = undefined
    if (later.groups.get(group.groupId) === group) maybeBumpEpoch(later, group, refreshRegexes(later, group))
  })
}
