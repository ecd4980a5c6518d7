/** The rule for a streams group whose topics do not fit its topology. */
import { plural } from '../../../common/quantities.ts'
import { partitionsOf, type Rule } from './rule.ts'
import { noSuchTopic } from './waiting.ts'

const maxListed = 10

/** Detects a streams group to which the coordinator assigns no tasks. That explains all its partitions. */
export const notReady: Rule = (group) => {
  const { state, topologyTopics = [] } = group.group
  if (state !== 'NotReady') return undefined
  const partitions = partitionsOf(group.open)
  const absent = topologyTopics.filter((topic) => topic.partitions === 0)
  const missingTopics = absent.filter(({ role }) => role === 'source').map(({ topic }) => topic)
  const withoutSource = noSuchTopic({ ...group, missingTopics })
  if (withoutSource !== undefined) return { ...withoutSource, partitions }
  const counts = topologyTopics
    .slice(0, maxListed)
    .map(
      ({ topic, partitions: count }) =>
        `"${topic}" ${count === 0 ? 'does not exist' : `has ${plural(count, 'partition')}`}`,
    )
  const others = topologyTopics.length - counts.length
  return {
    cause: 'topology not ready',
    health: 'unhealthy',
    // The broker may be creating the internal topics right now.
    isProvisional: absent.length > 0,
    sentences: [`${group.name} has no tasks, because its topics do not fit its topology.`],
    observations: [`Topic ${counts.join(', ')}.${others > 0 ? ` It has ${plural(others, 'more topic')}.` : ''}`],
    possibleCauses: [
      ...(absent.length > 0
        ? ['The application may not create its internal topics, or they need more brokers. Its log has the reason.']
        : []),
      'Joined topics have different partition counts, or a source topic has grown since the internal topics were created.',
    ],
    partitions,
  }
}

/** Skips a rule that would only describe an effect of `notReady`. */
export function onceReady(rule: Rule): Rule {
  return (group) => (group.group.state === 'NotReady' ? undefined : rule(group))
}
