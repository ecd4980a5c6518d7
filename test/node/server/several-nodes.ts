/**
 * The APIs of one node in a simulated cluster. The test provides the metadata image and the quorum's responses.
 * Requests go through frames and the dispatcher, as if they came from a socket.
 */
import { ClientTable } from '../../../lib/node/server/monitoring/client-table.ts'
import { TopicUse } from '../../../lib/node/server/monitoring/topic-use.ts'
import { ApiError, type ErrorName } from '../../../lib/common/errors.ts'
import type { Millis } from '../../../lib/common/ids.ts'
import { Later, laterOf } from '../../../lib/io/later.ts'
import type { LocalGroupCoordinator } from '../../../lib/node/broker/groups/group-coordinator.ts'
import type { LocalShareGroups, SessionRequest } from '../../../lib/node/broker/share/types.ts'
import type { LocalTransactionCoordinator } from '../../../lib/node/broker/transactions/transaction-coordinator.ts'
import type { TransactionResponse } from '../../../lib/node/coordinator/transactions/requests.ts'
import type { Broker, FetchRequest, FetchResult, OffsetResult } from '../../../lib/node/broker/types.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import type { ControllerRequest, ControllerResponse } from '../../../lib/node/controller/requests.ts'
import type {
  GroupResponse,
  GroupRequest,
  ListedGroup,
  RequestKind,
} from '../../../lib/node/coordinator/groups/requests.ts'
import { emptyImage, type MetadataImage } from '../../../lib/node/metadata/image.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { EventHistory } from '../../../lib/node/events/event-history.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import type { Logger } from '../../../lib/common/deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { encodeRequest } from '../../../lib/protocol/frames.ts'
import type { ApiSchema, RequestInput, ResponseOf } from '../../../lib/protocol/schema.ts'
import type { HistoryEntry, LocalQuorumStatus, Quorum } from '../../../lib/node/quorum/types.ts'
import type { Services } from '../../../lib/node/server/handler.ts'
import { clientApis } from '../../../lib/node/server/apis/index.ts'
import { Dispatcher } from '../../../lib/node/server/network/dispatch.ts'
import { FetchSessions } from '../../../lib/node/server/apis/shared/fetch-sessions.ts'
import { GroupActivity } from '../../../lib/node/server/monitoring/group-activity.ts'
import { ThrottledClients } from '../../../lib/node/server/throttling/throttled-clients.ts'
import { decodeKnown } from '../../support/response-errors.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { brokerRecord } from '../metadata/plain-records.ts'

/** A request that was sent to the quorum, with its timeout. */
export interface AskedRequest {
  readonly request: ControllerRequest
  readonly timeoutMs: Millis | undefined
}

/** A quorum whose responses are scripted by the test. */
class ScriptedQuorum implements Quorum {
  image: MetadataImage = emptyImage
  leader: number | undefined = 1
  readonly epoch = 1
  readonly asked: AskedRequest[] = []
  /** The response for each kind of request. An ApiError is thrown instead of returned. */
  readonly answers = new Map<string, unknown>()
  /** The error for all other requests. */
  failure: ErrorName = 'NOT_CONTROLLER'

  async request<R extends ControllerRequest>(request: R, timeoutMs?: Millis): Promise<ControllerResponse<R>> {
    this.asked.push({ request, timeoutMs })
    const response = this.answers.get(request.kind)
    if (response === undefined) throw new ApiError(this.failure, `no response is scripted for ${request.kind}`)
    const said: unknown = await (typeof response === 'function'
      ? (response as (request: R) => unknown)(request)
      : response)
    if (said instanceof Error) throw said
    return said as ControllerResponse<R>
  }

  /** The voters, out of three, that this node cannot reach. */
  unreachable: readonly number[] = []

  status(): LocalQuorumStatus {
    const voters = [1, 2, 3].map((id) => ({
      id,
      directoryId: `directory-${id}`,
      address: `127.0.0.1:${19_092 + id}`,
      reachable: !this.unreachable.includes(id),
    }))
    return { role: 'follower', isVoter: true, highWatermark: 0, logEndOffset: 0, voters }
  }

  subscribe(): () => void {
    return () => undefined
  }

  /** The entries that have been replayed. */
  readonly log: HistoryEntry[] = []
  /** Reads of the log wait for this promise first. */
  mayRead: Promise<void> = Promise.resolve()

  async *history(from: number): AsyncIterable<HistoryEntry> {
    await this.mayRead
    yield* this.log.slice(from)
  }

  async close(): Promise<void> {}
}

/** Stands in for the broker's partitions: records read requests and returns scripted results. */
class ScriptedReplicas {
  readonly fetches: FetchRequest[] = []
  /** For each offset lookup, whether a follower was allowed to serve it. */
  readonly lookups: boolean[] = []
  /** The error for every partition without a scripted result. */
  error: ErrorName = 'NOT_LEADER_OR_FOLLOWER'
  fetched: Partial<FetchResult> = {}
  offset: OffsetResult | undefined

  async fetch(request: FetchRequest): Promise<readonly FetchResult[]> {
    this.fetches.push(request)
    return request.partitions.map(({ topicPartition }) => ({
      topicPartition,
      error: this.error,
      highWatermark: -1,
      lastStableOffset: -1,
      logStartOffset: -1,
      abortedTransactions: undefined,
      divergingEpoch: undefined,
      preferredReadReplica: -1,
      records: [],
      ...this.fetched,
    }))
  }

  async lookUp(fromFollower = false): Promise<OffsetResult> {
    this.lookups.push(fromFollower)
    return this.offset ?? { error: this.error, offset: -1, timestamp: -1, leaderEpoch: -1 }
  }
}

/** A group coordinator whose responses are scripted by the test. */
class ScriptedGroups implements LocalGroupCoordinator {
  readonly asked: GroupRequest[] = []
  /** The response for each kind of request. An Error is thrown instead of returned. */
  readonly answers = new Map<RequestKind, GroupResponse | Error>()
  /** The error for all other requests. */
  failure: ErrorName = 'NOT_COORDINATOR'
  listed: readonly ListedGroup[] = []
  /** The coordinator of each group. */
  readonly coordinators = new Map<string, number>()

  async handle<K extends RequestKind>(kind: K, request: GroupRequest<K>): Promise<GroupResponse<K>> {
    this.asked.push(request)
    const response = this.answers.get(kind) ?? new ApiError(this.failure)
    if (response instanceof Error) throw response
    return response
  }

  async list() {
    return { error: 'NONE' as const, groups: this.listed }
  }

  partitionOf(): undefined {
    return undefined
  }

  coordinatorOf(groupId: string) {
    const nodeId = this.coordinators.get(groupId)
    return nodeId === undefined
      ? { error: 'COORDINATOR_NOT_AVAILABLE' as const, nodeId: -1 }
      : { error: 'NONE' as const, nodeId }
  }
}

/** Another node coordinates all transactions. */
class NoTransactions implements LocalTransactionCoordinator {
  /** Whether all brokers support transactions. */
  isKnown = true

  handle(): Promise<TransactionResponse> {
    return Promise.reject(new ApiError('NOT_COORDINATOR'))
  }

  list() {
    return { error: 'NONE' as const, listed: [] }
  }

  coordinatorOf() {
    return { error: 'COORDINATOR_NOT_AVAILABLE' as const, nodeId: -1 }
  }

  async isKnownEverywhere(): Promise<boolean> {
    return this.isKnown
  }

  async join() {
    return []
  }
}

/** Share groups that fail with the scripted errors of the partitions and of the group coordinator. */
function shareGroupsElsewhere(replicas: ScriptedReplicas, groups: ScriptedGroups): LocalShareGroups {
  const fail = () => Promise.reject(new ApiError(groups.failure))
  const respond = async ({ acknowledgements }: SessionRequest, added: readonly TopicPartition[] = []) => ({
    lockDurationMs: 30_000,
    fetched: added.map((topicPartition) => ({ topicPartition, error: replicas.error, records: [], acquired: [] })),
    acknowledged: acknowledgements.map(({ topicPartition }) => ({
      topicPartition,
      refusal: { error: replicas.error, message: 'The test has injected this error.' },
    })),
  })
  return {
    groups: { heartbeat: fail, partitionsOf: fail, describeOffsets: fail, alterOffsets: fail, deleteOffsets: fail },
    fetch: (request) => respond(request, request.added),
    acknowledge: (request) => respond(request),
    handleState: fail,
    coordinatorOf: (key) => groups.coordinatorOf(key),
  }
}

/** The results for a node that leads no partition. */
const elsewhere = (
  replicas: ScriptedReplicas,
  groups: ScriptedGroups,
  transactions: LocalTransactionCoordinator,
): Broker => ({
  nodeId: 1,
  groups,
  share: shareGroupsElsewhere(replicas, groups),
  transactions,
  produce: ({ partitions }) =>
    Later.of(
      partitions.map(({ topicPartition }) => ({
        topicPartition,
        error: replicas.error,
        message: null,
        baseOffset: -1,
        logAppendTimeMs: -1,
        logStartOffset: -1,
        recordErrors: [],
      })),
    ),
  fetch: (request) => laterOf(replicas.fetch(request)),
  listOffset: (_partition, _timestamp, _epoch, _isolation, fromFollower) => replicas.lookUp(fromFollower),
  endOffsetForEpoch: () => ({ error: replicas.error, leaderEpoch: -1, endOffset: -1 }),
  activeProducers: () => ({ error: replicas.error, producers: [] }),
  deleteRecords: async () => ({ error: replicas.error, logStartOffset: -1 }),
  nextProducerId: async () => 1,
  writeMarkers: async ({ partitions }) =>
    partitions.map((topicPartition) => ({ topicPartition, error: replicas.error })),
  replicaSizes: () => [],
  inspection: {
    quarantined: async () => [],
    read: async () => ({ error: replicas.error, message: null }),
    verify: async () => ({ error: replicas.error, message: null }),
  },
  close: async () => {},
})

/** Node 1 of a cluster. */
export class NodeOfSeveral {
  readonly quorum = new ScriptedQuorum()
  readonly replicas = new ScriptedReplicas()
  readonly groups = new ScriptedGroups()
  readonly transactions = new NoTransactions()
  /** Requests that failed unexpectedly. */
  readonly bugs: object[] = []
  readonly #logger: Logger = { ...silentLogger, error: (fields) => void this.bugs.push(fields) }
  readonly #dispatcher: Dispatcher
  #correlationId = 0
  #uuids = 0

  constructor(configs: Partial<Record<BrokerConfigName, string>> = {}) {
    const services: Services = {
      nodeId: 1,
      clusterId: 'cluster-AAAAAAAAAAAAAA',
      config: configOf({ listeners: 'PLAINTEXT://127.0.0.1:9092', ...configs }),
      quorum: this.quorum,
      metadataEvents: new EventHistory(
        { ms: Infinity, bytes: Infinity },
        { log: this.quorum, pages: { list: async () => [] }, turns: new Turns(systemClock), logger: this.#logger },
        emptyImage,
      ),
      confirmMetadata: () => this.quorum.request({ kind: 'deleteTopics', topicIds: [] }).then(() => true),
      broker: elsewhere(this.replicas, this.groups, this.transactions),
      fetchSessions: new FetchSessions(100, 1000, { below: () => 7, uuid: () => this.#uuid() }),
      groupActivity: new GroupActivity(systemClock, silentLogger),
      clients: new ClientTable(systemClock),
      topicUse: new TopicUse(systemClock, emptyImage),
      throttledClients: new ThrottledClients(systemClock),
      clock: systemClock,
      turns: new Turns(systemClock),
      random: { below: () => 0, uuid: () => this.#uuid() },
      logger: silentLogger,
      dataDir: '/data',
      diskSpace: async () => ({ totalBytes: 1, usableBytes: 1 }),
      metadataEpochs: () => [],
    }
    this.#dispatcher = new Dispatcher(clientApis(services), { logger: this.#logger, turns: services.turns })
  }

  /** Replays records as one committed group. */
  replay(...records: readonly MetadataRecord[]): void {
    const { quorum } = this
    quorum.log.push({ offset: quorum.image.endOffset, epoch: 1, timestamp: 1000 * quorum.image.endOffset, records })
    quorum.image = replay(quorum.image, [{ epoch: 1, records }]).image
  }

  /** Registers brokers at 127.0.0.1:9091 + id. The brokers in `fenced` stay fenced. */
  register(ids: readonly number[], fenced: readonly number[] = []): void {
    for (const brokerId of ids) {
      const endpoints = [{ listener: 'PLAINTEXT', host: '127.0.0.1', port: 9091 + brokerId }]
      const rack = brokerId === 1 ? 'r1' : undefined
      this.replay(brokerRecord(brokerId, { endpoints, rack, fenced: fenced.includes(brokerId) }))
    }
  }

  /**
   * Creates a topic with one partition per string. The format is `leader isr/replicas elr/lastKnownElr`, for example `1
   * 1,2/1,2,3` or `-1 /1,2,3 2/1`.
   */
  topic(name: string, topicId: string, ...partitions: readonly string[]): void {
    this.replay(
      { type: 'topic', topicId, name },
      ...partitions.map((text, partition): MetadataRecord => {
        const [leader = '', isr = '', replicas = '', elr = '', lastKnown = ''] = text.split(/[ /]/)
        const ids = (list: string): number[] =>
          list
            .split(',')
            .filter((id) => id !== '')
            .map(Number)
        return {
          type: 'partition',
          topicId,
          partition,
          leader: Number(leader),
          isr: ids(isr),
          replicas: ids(replicas),
          leaderEpoch: 4,
          partitionEpoch: 5,
          elr: ids(elr),
          lastKnownElr: ids(lastKnown),
          addingReplicas: [],
          removingReplicas: [],
        }
      }),
    )
  }

  /** Sends one request as if it had arrived on the PLAINTEXT listener. */
  async request<A extends ApiSchema>(api: A, version: number, value: RequestInput<A>): Promise<ResponseOf<A>> {
    const frame = Buffer.concat(encodeRequest(api, version, this.#correlationId++, 'test', value)).subarray(4)
    const context = {
      principal: 'User:ANONYMOUS',
      host: '127.0.0.1',
      listener: 'PLAINTEXT',
      remote: 'test',
      signal: new AbortController().signal,
      pause: () => undefined,
    }
    const reply = await this.#dispatcher.dispatch(frame, context)
    if (reply === 'none' || reply === 'close') throw new Error(`${api.name} ${version}: ${reply}`)
    return decodeKnown(api, version, Buffer.concat(reply).subarray(4))
  }

  #uuid(): string {
    return `uuid${String(++this.#uuids).padStart(17, '0')}A`
  }
}

/** The topic of `damagedCluster`. */
export const topicId = 'topicAAAAAAAAAAAAAAAAA'
/** The data directory of a voter. */
export const directoryId = 'directoryAAAAAAAAAAAAA'
/** Brokers 1 to 3, of which 3 is fenced. Broker 2 leads partition 0; partition 1 has no leader. */
export function damagedCluster(configs: ConstructorParameters<typeof NodeOfSeveral>[0] = {}): NodeOfSeveral {
  const node = new NodeOfSeveral(configs)
  node.register([1, 2, 3], [3])
  node.topic('t', topicId, '2 2,1/3,2,1', '-1 3/3,4')
  return node
}
