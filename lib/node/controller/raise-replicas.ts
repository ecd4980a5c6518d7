/** Increases the replication factor of internal topics, by the rule in lib/config/internal-topics.ts. */
import { isManagedTopic } from '../../config/internal-topics.ts'
import { type BrokerImage, configKey, type MetadataImage, type TopicImage } from '../metadata/image.ts'
import { decideReassignments } from './alter-partition-reassignments.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import { addReplicas } from './placement.ts'
import { isReassigning, targetReplicas } from './reassignment.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import { brokerStateOf, isCordoned } from './broker-state.ts'
import type { Steps } from '../../common/steps.ts'

type Request = Extract<DecidedRequest, { kind: 'raiseReplicas' }>

/** The maximum number of concurrent reassignments per topic, so that reassignments do not slow down clients. */
const maxReassignments = 10

/**
 * Returns the partitions of an internal topic that need more replicas, or none if an operator has set the replication
 * factor.
 */
export function partitionsToRaise(
  image: MetadataImage,
  { name, partitions }: TopicImage,
  replicationFactor: number,
): readonly number[] {
  if (!isManagedTopic(name) || image.configs.get(configKey('topic', name))?.get('samsa.raise.replicas') === 'false')
    return []
  return partitions
    .filter(
      (candidate) =>
        candidate.replicas.length < replicationFactor && candidate.leader !== -1 && !isReassigning(candidate),
    )
    .map(({ partition }) => partition)
}

/** Counts the brokers that can be assigned new replicas. */
export function countActiveBrokers(image: MetadataImage): number {
  return [...image.brokers.values()].filter((broker) => acceptsReplicas(image, broker)).length
}

function acceptsReplicas(image: MetadataImage, broker: BrokerImage): boolean {
  return brokerStateOf(broker) === 'active' && !isCordoned(image, broker.brokerId)
}

/** Starts the next reassignments that add replicas, if there are enough active brokers. */
export function* raiseReplicas(
  image: MetadataImage,
  { topic: name, replicationFactor }: Request,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['raiseReplicas']>> {
  const topic = image.topicsByName.get(name)
  if (topic === undefined || countActiveBrokers(image) < replicationFactor)
    return { records: [], atomic: false, response: {} }
  const candidates = [...image.brokers.values()].map((broker) => ({
    ...broker,
    fenced: !acceptsReplicas(image, broker),
  }))
  const assignments = addReplicas(candidates, topic.partitions.map(targetReplicas), replicationFactor)
  const room = maxReassignments - topic.partitions.filter(isReassigning).length
  const reassignments = partitionsToRaise(image, topic, replicationFactor)
    .slice(0, Math.max(0, room))
    .map((partition) => ({ topic: name, partition, replicas: assignments[partition] ?? null }))
  return { ...(yield* decideReassignments(image, reassignments, true, inputs)), response: {} }
}
