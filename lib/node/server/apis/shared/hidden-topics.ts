/** Summarizes the topics that ACLs hide from a client, without their names. */
import { forEachStep, type Steps } from '../../../../common/steps.ts'
import { isHiddenTopic } from '../../../../common/topic-names.ts'
import { isInternalTopic } from '../../../../config/internal-topics.ts'
import type { ResponseInput } from '../../../../protocol/schema.ts'
import type { describeCluster } from '../../../../protocol/schemas/60-describe-cluster.ts'
import { leaderRules } from '../../../controller/leader-rules.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { authorize } from '../../security/authorization.ts'

type Hidden = NonNullable<ResponseInput<typeof describeCluster>['hidden']>[number]

/** Returns the field `hidden` of a DescribeCluster response. */
export function* summarizeHidden({ quorum: { image }, config }: Services, context: RequestContext): Steps<Hidden> {
  const { minInSync } = leaderRules(image, config)
  const states = new Map<string, Hidden['partitions'][number]>()
  const settings: Hidden['settings'][number][] = []
  let [topics, userTopics] = [0, 0]
  for (const { name, partitions } of context.authorizer === undefined ? [] : image.topicsByName.values()) {
    yield
    const minInsyncReplicas = minInSync(name)
    if (authorize(context, 'describe', { type: 'topic', name })) {
      if (!authorize(context, 'describeConfigs', { type: 'topic', name }))
        settings.push({ topic: name, minInsyncReplicas })
      continue
    }
    const internal = isInternalTopic(name)
    topics++
    if (!isHiddenTopic({ name, internal })) userTopics++
    yield* forEachStep(partitions, ({ leader, replicas, isr, addingReplicas: adding, removingReplicas: removing }) => {
      const state = { topic: internal ? name : '', leader, replicas, isr, adding, removing, minInsyncReplicas }
      const key = JSON.stringify(state)
      states.set(key, { ...state, count: (states.get(key)?.count ?? 0) + 1 })
    })
  }
  return { topics, userTopics, partitions: [...states.values()], settings }
}
