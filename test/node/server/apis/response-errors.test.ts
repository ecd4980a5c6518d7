/**
 * The errors that clients get when the components behind the APIs fail, in every version of every API. Each response is
 * checked when it is decoded.
 */
import t from 'tap'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import { errorsIn } from '../../../support/response-errors.ts'
import { samples } from '../samples.ts'
import { NodeOfSeveral } from '../several-nodes.ts'

const topic = { name: 't', topicId: 'topicAAAAAAAAAAAAAAAAA' }

/** Errors that partitions, groups and the controller may return at any time. */
const failures: readonly (readonly [replicas: ErrorName, groups: ErrorName, controller: ErrorName])[] = [
  ['NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR', 'NOT_CONTROLLER'],
  ['KAFKA_STORAGE_ERROR', 'COORDINATOR_LOAD_IN_PROGRESS', 'REQUEST_TIMED_OUT'],
  ['UNKNOWN_TOPIC_OR_PARTITION', 'COORDINATOR_NOT_AVAILABLE', 'UNKNOWN_SERVER_ERROR'],
]

t.test('clients receive only error codes that Kafka returns for their request version', async (t) => {
  const seen = new Set<ErrorName>()
  for (const [replicas, groups, controller] of failures) {
    const node = new NodeOfSeveral()
    node.register([1, 2, 3])
    node.topic(topic.name, topic.topicId, '2 2,1/3,2,1')
    node.replay({ type: 'featureLevel', name: 'group.version', level: 1 })
    node.replay({ type: 'featureLevel', name: 'share.version', level: 2 })
    node.replicas.error = replicas
    node.groups.failure = groups
    node.quorum.failure = controller
    for (const { api, send } of samples)
      for (let version = api.versions.min; version <= api.versions.max; version++)
        for (const error of errorsIn(await send(node, version, topic))) seen.add(error)
    t.strictSame(node.bugs, [])
  }
  t.strictSame(
    failures.flat().filter((error) => !seen.has(error)),
    [],
    'each injected error has reached a client',
  )
})
