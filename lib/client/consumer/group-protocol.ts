/** Chooses between the classic group protocol and the consumer protocol (KIP-848). */
import { consumerGroupHeartbeat } from '../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { describeFeatures } from '../admin/brokers.ts'
import type { Cluster } from '../cluster.ts'
import { ClientError } from '../errors.ts'
import { ClassicMember } from './classic-member.ts'
import { ConsumerMember } from './consumer-member.ts'
import type { GroupOptions } from './group-options.ts'

/**
 * Returns the member class for the configured protocol, or for the newest one that the cluster supports. Throws
 * ClientError `unsupported` if the cluster cannot satisfy the options, and other errors if no broker responds.
 */
export async function groupProtocol(
  cluster: Cluster,
  options: GroupOptions,
): Promise<typeof ConsumerMember | typeof ClassicMember> {
  const Member = options.protocol === 'classic' ? ClassicMember : await newestProtocol(cluster, options)
  if (Member === ClassicMember && options.topicRegex !== undefined)
    throw new ClientError('unsupported', 'Regular expressions need the consumer protocol (KIP-848).')
  return Member
}

async function newestProtocol(cluster: Cluster, { protocol, commitTimeoutMs }: GroupOptions) {
  const connection = await cluster.anyBroker()
  const features = await describeFeatures(cluster, commitTimeoutMs)
  const isOff = features.some(({ name, level }) => name === 'group.version' && level < 1)
  if (connection.supports(consumerGroupHeartbeat, 1) && !isOff) return ConsumerMember
  if (protocol !== 'consumer') return ClassicMember
  throw new ClientError(
    'unsupported',
    isOff
      ? 'The consumer protocol (KIP-848) is disabled in this cluster: group.version is 0.'
      : `Broker ${connection.address} does not support the consumer protocol (KIP-848).`,
  )
}
