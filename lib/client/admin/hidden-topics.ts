/** Finds out what ACLs hide from a user, because brokers omit such topics silently. */
import { operationCodes, type AclFilter } from '../../common/acls.ts'
import type { PartitionFacts } from '../../common/health/facts.ts'
import type { Millis } from '../../common/ids.ts'
import { describeCluster } from '../../protocol/schemas/60-describe-cluster.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, KafkaError } from '../errors.ts'
import { listAcls } from './acls.ts'

/** The topics that the user may not describe. */
export interface HiddenTopics {
  /** Unless the topics were `counted`, the other fields are empty, and any number of topics may be hidden. */
  readonly knowledge: 'counted' | 'denied' | 'unsupported'
  readonly topics: number
  /** The number of hidden topics that are not internal. */
  readonly userTopics: number
  /** The hidden partitions. Their topic is the empty string, unless it is internal. */
  readonly partitions: readonly PartitionFacts[]
  /** The `min.insync.replicas` of the visible topics whose configs are hidden. */
  readonly minInsyncReplicas: ReadonlyMap<string, number>
}

const clusterAcls: AclFilter = {
  resourceType: 'cluster',
  patternType: undefined,
  resourceName: undefined,
  principal: undefined,
  host: undefined,
  operation: undefined,
  permission: undefined,
}

const empty = { topics: 0, userTopics: 0, partitions: [], minInsyncReplicas: new Map<string, number>() }

/** Counts the hidden topics, as far as the cluster allows. Throws ResponseError and ClientError. */
export function describeHidden(cluster: Cluster, timeoutMs: Millis): Promise<HiddenTopics> {
  return cluster.retry(timeoutMs, async (): Promise<HiddenTopics> => {
    const connection = await cluster.anyBroker()
    if (!connection.supports(describeCluster)) return withoutCount(cluster)
    const request = { includeClusterAuthorizedOperations: true, includeHidden: true }
    const response = await connection.request(describeCluster, request)
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
    const [hidden] = response.hidden
    if (hidden === undefined) {
      const mayDescribe = (response.clusterAuthorizedOperations & (1 << operationCodes.describe)) !== 0
      return mayDescribe ? withoutCount(cluster) : { ...empty, knowledge: 'denied' }
    }
    const { topics, userTopics, partitions, settings } = hidden
    return {
      knowledge: 'counted',
      topics,
      userTopics,
      partitions: partitions.flatMap(({ count, ...state }) => Array.from({ length: count }, () => state)),
      minInsyncReplicas: new Map(settings.map(({ topic, minInsyncReplicas }) => [topic, minInsyncReplicas])),
    }
  })
}

/** Apache Kafka and earlier releases do not count, but a cluster without an authorizer hides nothing. */
async function withoutCount(cluster: Cluster): Promise<HiddenTopics> {
  try {
    await listAcls(cluster, clusterAcls, 0)
  } catch (error) {
    if (!(error instanceof KafkaError) || error.retriable) throw error
    if (error.code === 'SECURITY_DISABLED') return { ...empty, knowledge: 'counted' }
  }
  return { ...empty, knowledge: 'unsupported' }
}
