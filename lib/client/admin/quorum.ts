/**
 * The metadata quorum: describe it, add and remove voters, transfer leadership. All functions throw ResponseError and
 * ClientError.
 */
import type { DirectoryId, Epoch, Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import { describeQuorum as describeQuorumApi } from '../../protocol/schemas/55-describe-quorum.ts'
import { describeCluster as describeClusterApi } from '../../protocol/schemas/60-describe-cluster.ts'
import { addRaftVoter as addRaftVoterApi } from '../../protocol/schemas/80-add-raft-voter.ts'
import { removeRaftVoter as removeRaftVoterApi } from '../../protocol/schemas/81-remove-raft-voter.ts'
import { transferLeadership as transferLeadershipApi } from '../../protocol/schemas/10000-transfer-leadership.ts'
import { retryChange, responseTimeout } from './changes.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, checkCode, ClientError } from '../errors.ts'
import { type Address, formatAddress } from '../../common/address.ts'

/** A voter or observer, as reported by the leader. */
export interface QuorumReplica {
  readonly id: NodeId
  /** The replica's directory id. Brokers older than Kafka 3.9 return the zero UUID. */
  readonly directoryId: DirectoryId
  /** The log end offset, or -1 if it is not known yet. */
  readonly logEndOffset: Offset
  /** Wall-clock time of the last fetch, or -1 if there was none or it is not reported. */
  readonly lastFetchTimestamp: Timestamp
  readonly lastCaughtUpTimestamp: Timestamp
  /** The `host:port` of the peer listener, or null for observers and if it is not reported. */
  readonly address: string | null
}

export interface QuorumDescription {
  readonly leaderId: NodeId
  readonly leaderEpoch: Epoch
  readonly highWatermark: Offset
  readonly voters: readonly QuorumReplica[]
  readonly observers: readonly QuorumReplica[]
  /** Name of the peer listener. */
  readonly listener: string | null
  /** Address of the broker that responded. */
  readonly answeredBy: string
}

/** A voter to add, identified by its node id and data directory. `address` is its peer listener. */
export interface NewVoter {
  readonly id: NodeId
  readonly directoryId: DirectoryId
  readonly address: Address
}

const metadataTopic = '__cluster_metadata'
const controllerEndpoints = 2

/** Describes the quorum, with voters and observers sorted by id. */
export async function describeQuorum(cluster: Cluster, timeoutMs: Millis): Promise<QuorumDescription> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const topics = [{ topicName: metadataTopic, partitions: [{ partitionIndex: 0 }] }]
    const response = await connection.request(describeQuorumApi, { topics })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
    const quorum = response.topics[0]?.partitions[0]
    if (quorum === undefined)
      throw new ClientError('corrupt', `Broker ${connection.address} did not describe the quorum.`)
    checkCode(quorum.errorCode, connection.address, quorum.errorMessage, { operation: 'describe' })
    const addresses = new Map(
      response.nodes.flatMap(({ nodeId, listeners }) =>
        listeners.slice(0, 1).map((listener) => [nodeId, formatAddress(listener)] as const),
      ),
    )
    const replica = (state: (typeof quorum.currentVoters)[number]): QuorumReplica => ({
      id: state.replicaId,
      directoryId: state.replicaDirectoryId,
      logEndOffset: state.logEndOffset,
      lastFetchTimestamp: state.lastFetchTimestamp,
      lastCaughtUpTimestamp: state.lastCaughtUpTimestamp,
      address: addresses.get(state.replicaId) ?? null,
    })
    return {
      leaderId: quorum.leaderId,
      leaderEpoch: quorum.leaderEpoch,
      highWatermark: quorum.highWatermark,
      voters: quorum.currentVoters.map(replica).sort(byId),
      observers: quorum.observers.map((observer) => ({ ...replica(observer), address: null })).sort(byId),
      listener: response.nodes[0]?.listeners[0]?.name ?? null,
      answeredBy: connection.address,
    }
  })
}

/** Asks a controller for the address of the active controller (KIP-919). Returns undefined if there is none. */
export async function activeControllerAddress(controllers: Cluster): Promise<Address | undefined> {
  const connection = await controllers.anyBroker()
  const request = { includeClusterAuthorizedOperations: false, endpointType: controllerEndpoints }
  const { errorCode, errorMessage, controllerId, brokers } = await connection.request(describeClusterApi, request)
  checkCode(errorCode, connection.address, errorMessage, { operation: 'describe' })
  return brokers.find(({ brokerId }) => brokerId === controllerId)
}

function byId(a: QuorumReplica, b: QuorumReplica): number {
  return a.id - b.id
}

/** Promotes an observer to voter, and waits for the commit. Throws DUPLICATE_VOTER if it is already a voter. */
export async function addRaftVoter(cluster: Cluster, voter: NewVoter, timeoutMs: Millis): Promise<void> {
  const { listener } = await describeQuorum(cluster, timeoutMs)
  await retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const listeners = [{ name: listener ?? 'CONTROLLER', ...voter.address }]
    const input = {
      clusterId: null,
      timeoutMs: attempt.timeoutMs,
      voterId: voter.id,
      voterDirectoryId: voter.directoryId,
      listeners,
    }
    const response = await connection.request(addRaftVoterApi, input, responseTimeout(attempt))
    checkUnlessDone(response, connection.address, attempt.mayBeDone ? 'DUPLICATE_VOTER' : undefined)
  })
}

/** Demotes a voter to observer, and waits for the commit. Throws VOTER_NOT_FOUND if it is not a voter. */
export async function removeRaftVoter(
  cluster: Cluster,
  id: NodeId,
  directoryId: DirectoryId,
  timeoutMs: Millis,
): Promise<void> {
  await retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const response = await connection.request(
      removeRaftVoterApi,
      { clusterId: null, voterId: id, voterDirectoryId: directoryId },
      responseTimeout(attempt),
    )
    checkUnlessDone(response, connection.address, attempt.mayBeDone ? 'VOTER_NOT_FOUND' : undefined)
  })
}

interface ErrorFields {
  readonly errorCode: number
  readonly errorMessage: string | null
}

function checkUnlessDone(
  { errorCode, errorMessage }: ErrorFields,
  broker: string,
  doneBefore: ResponseError['error'] | undefined,
): void {
  try {
    checkCode(errorCode, broker, errorMessage, { operation: 'alter' })
  } catch (error) {
    if (!(error instanceof ResponseError) || error.error !== doneBefore) throw error
  }
}

/** Transfers the leadership of the quorum to a voter; resolves with the new leader. Only Samsa supports this. */
export async function transferLeadership(
  cluster: Cluster,
  id: NodeId,
  timeoutMs: Millis,
): Promise<{ readonly leaderId: NodeId; readonly leaderEpoch: Epoch }> {
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    // Apache Kafka does not support this API and closes the connection.
    const settings = { ...responseTimeout(attempt), unadvertised: true } as const
    const response = await connection.request(
      transferLeadershipApi,
      { timeoutMs: attempt.timeoutMs, voterId: id },
      settings,
    )
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'alter' })
    return { leaderId: response.leaderId, leaderEpoch: response.leaderEpoch }
  })
}
