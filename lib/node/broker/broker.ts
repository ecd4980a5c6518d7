/**
 * The broker of one node. It follows the metadata, hosts this node's partitions, and serves the APIs of
 * lib/node/server.
 */
import type { EpochId } from '../../common/epoch-ids.ts'
import type { BrokerEpoch, Millis, NodeId, Offset, TopicPartition } from '../../common/ids.ts'
import type { AgingClock, Clock, Logger } from '../../common/deps.ts'
import { Semaphore } from '../../io/concurrency.ts'
import type { Turns } from '../../io/turns.ts'
import { createShard } from '../coordinator/groups/shard.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { Payload } from '../rpc/types.ts'
import type { LogStore } from '../../../storage/types.ts'
import { Backups } from './backup/backups.ts'
import { restoreRecords } from './backup/restore-records.ts'
import { type CleanupOptions, startCleanup } from './cleanup/cleanup.ts'
import { CodecQueue, type CodecThread } from './codecs/codec-queue.ts'
import { concurrentDiskFetches, fetch, type FetchDeps } from './fetch/fetch.ts'
import { FetchWaits } from './fetch/fetch-wait.ts'
import { ReadAhead } from './fetch/read-ahead.ts'
import type { FindPartition } from './shards/coordinator-service.ts'
import { deleteRecords, endOffsetForEpoch, listOffset } from './fetch/offsets.ts'
import { consumerProtocol } from '../../protocol/consumer-protocol.ts'
import {
  type GroupCoordinatorDeps,
  GroupCoordinatorService,
  type GroupCoordinatorOptions,
} from './groups/group-coordinator-service.ts'
import { createMatchTopics } from './groups/match-topics.ts'
import type { HealthMonitor } from './health/health-monitor.ts'
import { type NodeStatements, respondToPoll } from './leadership/follower-polls.ts'
import { type BrokerLease, LeadershipChecks } from './leadership/leadership-checks.ts'
import { LocalReplicas } from './local-replicas.ts'
import type { LogConfig } from './log-config.ts'
import { inspectLogs } from './log-inspection.ts'
import type { MetadataQuorum } from './metadata-quorum.ts'
import type { PartitionDeps } from './partition.ts'
import { activeProducers } from './produce/active-producers.ts'
import { ProduceService } from './produce/produce.ts'
import { ProducerExpiry, type ProducerExpiryOptions } from './produce/producer-expiry.ts'
import { ProducerIds } from './produce/producer-ids.ts'
import { type LogConflictDeps, LogConflicts } from './divergence/log-conflicts.ts'
import { LogReporter } from './divergence/log-reporter.ts'
import { provenRemoved } from './divergence/quarantine.ts'
import type { RecoveryQuorum } from './divergence/recovery-quorum.ts'
import { type LogRepairDeps, LogRepairs } from './corruption/log-repairs.ts'
import { Resignations } from './corruption/resignations.ts'
import { FlushScheduler } from './replication/flush-scheduler.ts'
import { HighWatermarkCheckpoint } from './replication/high-watermark-checkpoint.ts'
import { IsrChanges } from './replication/isr-changes.ts'
import { defaultReplicationLimits, type ReplicationLimits } from './replication/replication-limits.ts'
import type { FindReplica, Replicator } from './replication/replicator.ts'
import { ReplicaTicks } from './replication/replica-ticks.ts'
import { StalledReplicas } from './replication/stalled-replicas.ts'
import { type ShareDeps, type ShareNodeDeps, type ShareOptions, ShareService } from './share/share-service.ts'
import { TransactionJoins } from './transactions/joins.ts'
import type { Participation, WriteMarkers } from './transactions/types.ts'
import type { AskNode, TransactionCoordinatorOptions } from './transactions/transaction-coordinator-service.ts'
import { TransactionCoordinatorService } from './transactions/transaction-coordinator-service.ts'
import { writeMarkers } from './transactions/write-markers.ts'
import type { Broker } from './types.ts'
import { OrphanedTransactions } from './inherited-state/orphaned-transactions.ts'
import { RepairQueries } from './inherited-state/repair-queries.ts'
import { forEachStep } from '../../common/steps.ts'
import { timestampOfAge } from '../../common/data-age.ts'

/** Options that are fixed at startup. */
export interface BrokerOptions extends ProducerExpiryOptions {
  readonly nodeId: NodeId
  /** Broker epoch of this process. */
  readonly brokerEpoch: BrokerEpoch
  /** The random id with which this process marks the leader epochs that it leads. */
  readonly epochId: EpochId
  /** See `DirectoryCheck.removalsTrustedFrom`. */
  readonly removalsTrustedFrom?: Offset
  /** The maximum size of a Fetch response: the smaller of `fetch.max.bytes` and `samsa.fetch.response.bytes`. */
  readonly fetchMaxBytes: number
  /** `replica.lag.time.max.ms` */
  readonly replicaLagMs: Millis
  /** `samsa.slow.broker.handling.enable`. The default is false. */
  readonly avoidsSlowBrokers?: boolean
  /** `replica.high.watermark.checkpoint.interval.ms` */
  readonly highWatermarkSaveMs: Millis
  /**
   * True if `replica.selector.class` is the rack-aware selector, which redirects consumers to a replica in their rack.
   */
  readonly rackAware: boolean
  /** Returns `transaction.partition.verification.enable`. The default is true. */
  readonly verifiesTransactions?: () => boolean
  /** Returns the effective configs of a topic. It is called again whenever configs change. */
  readonly configOf: (topicName: string, image: MetadataImage) => LogConfig
  readonly groups: GroupCoordinatorOptions
  readonly transactions: TransactionCoordinatorOptions
  readonly share: ShareOptions
  /** The options for retention and compaction. If undefined, neither runs. */
  readonly cleanup?: CleanupOptions | undefined
  /**
   * The maximum decompressed size of a batch's records, unless the topic's `max.message.bytes` is higher. The default
   * is 8 MiB, which takes the slowest codec about 35 ms.
   */
  readonly maxSectionBytes?: number
  readonly replicationLimits?: ReplicationLimits | undefined
}

/** Dependencies of a broker. `loadCodecs()` must have resolved, and the quorum's image must be up to date. */
export interface BrokerDeps extends Pick<LogRepairDeps, 'askForBatches' | 'hasRoomFor' | 'onCorruptLogs'> {
  readonly quorum: MetadataQuorum
  readonly recovery: RecoveryQuorum
  readonly logs: LogStore
  /** The real clock. */
  readonly clock: Clock
  /** The clock for the lag of followers and the sessions of group members. The default is `clock`. */
  readonly runningClock?: Clock | undefined
  readonly turns: Turns
  /** The clock for retention, compaction and producer expiration. The default is `clock`. */
  readonly agingClock?: AgingClock | undefined
  readonly logger: Logger
  /** Called when the state of a replica is in doubt. Nothing may be acknowledged afterwards, and the node must exit. */
  readonly onFailure: (error: Error) => void
  readonly onFork: PartitionDeps['onFork']
  /** Sends requests about transactions to other brokers; undefined for a single broker. */
  readonly askNode?: AskNode | undefined
  readonly share: ShareNodeDeps
  /** The thread for large codec jobs. By default, they run on the event loop. */
  readonly codecThread?: CodecThread | undefined
  /** Creates the service that replicates with other brokers. It is undefined for a single broker. */
  readonly createReplicator?: ((findReplica: FindReplica) => Replicator) | undefined
  /** Polls the followers on other brokers; undefined for a single broker. */
  readonly askFollowers?: AskNode | undefined
  /** Sends the queries that follow `samsa quorum recover`; undefined for a single broker. */
  readonly askForRepair?: AskNode | undefined
  /** The verdicts about this broker and its peers; undefined for a single broker. */
  readonly health?: HealthMonitor | undefined
  /** The broker's lease. By default, it never expires. */
  readonly lease?: BrokerLease | undefined
  /** Adds partitions to transactions. By default, it calls the transaction coordinators of this cluster. */
  readonly participation?: Participation | undefined
}

/** The backoff before retrying an ISR change that was rejected or got no response. */
const isrRetryMs: Millis = 200
/** The number of checks for lagging followers per `replica.lag.time.max.ms`. */
const ticksPerLag = 4
const defaultMaxSectionBytes = 8 * 1024 * 1024

const nothing = (): void => undefined
const noReplicator: Replicator = {
  scheduleFetch: nothing,
  wakeFollowers: nothing,
  push: nothing,
  endStreams: nothing,
  sendStateOf: () => undefined,
  remove: nothing,
}

/** A broker, extended with the methods that its node calls. */
export interface NodeBroker extends Broker {
  readonly leadership: Pick<
    LeadershipChecks,
    'contactChanged' | 'heartbeatOverdue' | 'isFollowed' | 'followedUntil' | 'countLeaders'
  >
  /** See `Partition.hasLed`. */
  hasLed(topicPartition: TopicPartition): boolean
  /** Makes all leaders check their followers, including the leaders of idle partitions. */
  verdictsChanged(): void
  /** Responds to a leader that asks whether the local replicas still follow it. Throws if the request is invalid. */
  respondToPoll(payload: Payload, statements?: NodeStatements): Payload
  /**
   * Stops coordinating groups and transactions, and serving share sessions. Waiting clients are redirected to the new
   * coordinator.
   */
  stopCoordinating(): void
  /** Handles a transaction request from another broker. Rejects if the request is invalid. */
  handlePeerRequest(payload: Payload): Promise<Payload>
  readonly share: ShareService
  readonly repair: Pick<RepairQueries, 'respond'>
  readonly logRepairs: Pick<LogRepairs, 'respond' | 'corrupt'>
  readonly partitions: LocalReplicas['all']
}

/** Opens the logs of this node's replicas, deletes the logs of removed replicas, and follows metadata changes. */
export async function createBroker(options: BrokerOptions, deps: BrokerDeps): Promise<NodeBroker> {
  const { quorum, logs, clock, logger } = deps
  const agingClock = deps.agingClock ?? agingBy(clock)
  const contact = leadershipChecks(options, deps, { replicas: () => replicas, coordinators: () => coordinators })
  const shared = replicaDeps(options, deps, contact, (topicPartition) => replicas.get(topicPartition))
  const replicas: LocalReplicas = localReplicas(options, deps, shared)
  const reporter = new LogReporter({ ...recoveryDeps(options, deps), partitions: () => replicas.all() })
  let closed = false
  logs.onFull((full) => {
    if (full || closed) return
    replicas.storeOpened()
    shared.flushes.resume()
  })
  const participation: Participation = deps.participation ?? { join: (...request) => transactions.join(...request) }
  const { verifiesTransactions: verifies = () => true } = options
  const joins = new TransactionJoins({ replicas, clock, participation, verifies })
  const repair: RepairQueries = repairQueries(options, deps, replicas, () => transactions)
  const groups = groupCoordinator(options, deps, replicas, { joins, leadership: contact, repair })
  const codecs = new CodecQueue(deps)
  const { readAhead, ...requests } = clientRequests(options, deps, replicas, joins, codecs)
  const write: WriteMarkers = (markers) => writeMarkers({ replicas, logs, groups }, markers)
  const transactions = transactionCoordinator(options, deps, replicas, requests.nextProducerId, write)
  const share = shareService(options, deps, { replicas, codecs, groups, repair, produce: requests.produce })
  const checks = [reporter, new OrphanedTransactions({ ...deps, replicas, queries: repair, writeMarkers: write })]
  const coordinators = [groups, transactions, share]
  const stopCoordinating = (): void => coordinators.forEach((coordinator) => coordinator.close())
  const unsubscribe = quorum.subscribe((delta, image) =>
    replicas.apply(delta, image, () => {
      if (delta.topics.size > 0) for (const check of checks) check.schedule()
      for (const coordinator of coordinators) coordinator.apply(delta, image)
    }),
  )
  await replicas.start()
  await shared.repairs.start()
  for (const check of checks) check.schedule()
  for (const coordinator of coordinators) coordinator.start()
  const expiry = new ProducerExpiry(replicas, agingClock, options)
  const backups = new Backups({ replicas, groups, transactions, leadership: contact, logs, clock, turns: deps.turns })
  const cleanupDeps = { partitions: replicas, backups, codecs, clock: agingClock, logger, turns: deps.turns }
  const cleanup = options.cleanup && startCleanup(options.cleanup, cleanupDeps)
  return {
    ...requests,
    writeMarkers: write,
    groups,
    transactions,
    share,
    repair,
    logRepairs: shared.repairs,
    inspection: inspectLogs(replicas, logs, shared.stalls),
    backups,
    leadership: contact,
    ...peerEvents(deps, replicas, shared.ticks),
    stopCoordinating,
    handlePeerRequest: (payload) => transactions.handlePeerRequest(payload),
    close: async () => {
      closed = true
      unsubscribe()
      stopCoordinating()
      shared.repairs.close()
      for (const part of [backups, contact, expiry, ...checks, shared.isrChanges, shared.ticks, shared.stalls])
        part.close()
      await cleanup?.close()
      await replicas.close()
      for (const part of [readAhead, shared.resignations, shared.flushes]) part.close()
      await shared.highWatermarks.close()
    },
  }
}

function peerEvents(
  { health }: BrokerDeps,
  replicas: LocalReplicas,
  ticks: ReplicaTicks,
): Pick<NodeBroker, 'partitions' | 'hasLed' | 'respondToPoll' | 'verdictsChanged'> {
  return {
    partitions: () => replicas.all(),
    hasLed: (topicPartition) => replicas.get(topicPartition)?.hasLed === true,
    respondToPoll: (poll, statements) =>
      respondToPoll(poll, (id) => replicas.get(id)?.replica?.role, health, statements),
    verdictsChanged() {
      for (const { replica } of replicas.all()) if (replica?.role.kind === 'leader') ticks.add(replica)
    },
  }
}

function localReplicas(
  { nodeId, brokerEpoch: ownBrokerEpoch, configOf, rackAware, removalsTrustedFrom = 0 }: BrokerOptions,
  { quorum, recovery, logs, turns, logger }: BrokerDeps,
  deps: PartitionDeps,
): LocalReplicas {
  const options = { nodeId, ownBrokerEpoch, logs, turns, logger, configOf, rackAware, deps }
  const replicas = new LocalReplicas(
    {
      ...options,
      provenRemoved: (strays, scope) =>
        provenRemoved(recovery, nodeId, strays, { ...scope, from: Math.max(scope.from, removalsTrustedFrom) }),
    },
    quorum.image,
  )
  deps.logs.onUnreadable((log, error) => replicas.get(log)?.report(error, 'could not read a batch'))
  return replicas
}

function repairQueries(
  { nodeId }: BrokerOptions,
  { quorum, askForRepair: askNode }: BrokerDeps,
  replicas: LocalReplicas,
  transactions: () => TransactionCoordinatorService,
): RepairQueries {
  const openProducers = (partition: number) => transactions().openProducers(partition)
  return new RepairQueries({ nodeId, image: () => quorum.image, replicas, openProducers, askNode })
}

function agingBy(clock: Clock): AgingClock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    after: (delayMs, callback) => clock.after(delayMs, callback),
    past: (ageMs, savedPeriods) => timestampOfAge(clock.now(), ageMs, savedPeriods),
  }
}

/** The parts of a broker that are created after its leadership checks. */
interface LaterParts {
  readonly replicas: () => LocalReplicas
  readonly coordinators: () => readonly { leadershipMayHaveChanged(): void }[]
}

function leadershipChecks(
  { nodeId }: BrokerOptions,
  { clock, turns, lease, health, askFollowers: askNode }: BrokerDeps,
  { replicas, coordinators }: LaterParts,
): LeadershipChecks {
  const onChange = (): void => {
    void turns.hurry(
      'redirecting waiting clients',
      forEachStep(replicas().all(), (partition) => partition.contactLost()),
    )
    for (const coordinator of coordinators()) coordinator.leadershipMayHaveChanged()
  }
  const partitions = () => replicas().all()
  return new LeadershipChecks({ nodeId, clock, turns, lease, health, askNode, partitions, onChange })
}

/** Creates the dependencies that all replicas of the broker share. */
function replicaDeps(
  options: BrokerOptions,
  deps: BrokerDeps,
  controllerContact: LeadershipChecks,
  find: FindPartition,
): PartitionDeps & {
  readonly isrChanges: IsrChanges
  readonly resignations: Resignations
  readonly repairs: LogRepairs
} {
  const { nodeId, brokerEpoch, replicaLagMs: lagMs, highWatermarkSaveMs } = options
  const { quorum, logs, runningClock: clock = deps.clock, logger, onFailure, createReplicator } = deps
  const replicator = createReplicator?.((topicPartition) => find(topicPartition)?.replica) ?? noReplicator
  const verdicts = options.avoidsSlowBrokers ? deps.health : undefined
  return {
    nodeId,
    logs,
    clock,
    logger,
    onFailure,
    epochId: options.epochId,
    onFork: deps.onFork,
    limits: options.replicationLimits ?? defaultReplicationLimits,
    controllerContact,
    flushes: new FlushScheduler(logs, clock),
    ticks: new ReplicaTicks(clock, deps.turns, Math.max(1, Math.min(lagMs / ticksPerLag, isrRetryMs))),
    highWatermarks: new HighWatermarkCheckpoint(highWatermarkSaveMs, { logs, clock, logger }),
    isrChanges: new IsrChanges(nodeId, brokerEpoch, { quorum, clock, logger }),
    replicator,
    stalls: new StalledReplicas({ clock, logger, replicator }),
    health: deps.health,
    replication: { lagMs, isrRetryMs, standingOf: verdicts?.standingOf, isRecovered: verdicts?.isRecovered },
    resignations: new Resignations(recoveryDeps(options, deps)),
    repairs: new LogRepairs({ ...deps, nodeId, find }),
    resolveConflict: new LogConflicts(recoveryDeps(options, deps)).resolve,
  }
}

function recoveryDeps(
  { nodeId, brokerEpoch }: BrokerOptions,
  { recovery, logs, clock, logger }: BrokerDeps,
): LogConflictDeps & { readonly clock: Clock } {
  return { brokerId: nodeId, brokerEpoch, quorum: recovery, logs, clock, logger }
}

type ClientRequests = Omit<
  Broker,
  'writeMarkers' | 'groups' | 'transactions' | 'share' | 'inspection' | 'backups' | 'close'
>

function clientRequests(
  options: BrokerOptions,
  deps: BrokerDeps,
  replicas: LocalReplicas,
  joins: TransactionJoins,
  codecs: CodecQueue,
): ClientRequests & Pick<FetchDeps, 'readAhead'> {
  const { nodeId, fetchMaxBytes, maxSectionBytes = defaultMaxSectionBytes } = options
  const { quorum, logs, clock, turns } = deps
  const producerIds = new ProducerIds(quorum, nodeId)
  const produces = new ProduceService({ nodeId, replicas, logs, clock, turns, maxSectionBytes, joins, codecs })
  const fetchDeps: FetchDeps = {
    replicas,
    clock,
    turns,
    waits: new FetchWaits(clock),
    readAhead: new ReadAhead(clock),
    diskSlots: new Semaphore(concurrentDiskFetches),
    maxBytes: fetchMaxBytes,
  }
  return {
    nodeId,
    readAhead: fetchDeps.readAhead,
    produce: produces.produce.bind(produces),
    fetch: (request, abandoned) => fetch(fetchDeps, request, abandoned),
    listOffset: (topicPartition, timestamp, currentLeaderEpoch, isolation, fromFollower, connection) =>
      listOffset(
        { replicas, codecs, connection },
        topicPartition,
        timestamp,
        currentLeaderEpoch,
        isolation,
        fromFollower,
      ),
    activeProducers: (topicPartition) => activeProducers(replicas, topicPartition),
    endOffsetForEpoch: (topicPartition, leaderEpoch, currentLeaderEpoch) =>
      endOffsetForEpoch(replicas, topicPartition, leaderEpoch, currentLeaderEpoch),
    deleteRecords: (topicPartition, offset, timeoutMs) => deleteRecords(replicas, topicPartition, offset, timeoutMs),
    restoreRecords: (request) => restoreRecords({ replicas, logs }, request),
    nextProducerId: () => producerIds.next(),
    *replicaSizes() {
      for (const { topicPartition, sizeBytes, offsetLag } of replicas.all())
        yield { topicPartition, sizeBytes, offsetLag }
    },
  }
}

function shareService(
  options: BrokerOptions,
  deps: BrokerDeps,
  services: Pick<ShareDeps, 'replicas' | 'codecs' | 'groups' | 'repair' | 'produce'>,
): ShareService {
  const clock = deps.runningClock ?? deps.clock
  return new ShareService(options.share, { ...options, ...deps, ...deps.share, ...services, clock }, deps.quorum.image)
}

function groupCoordinator(
  { groups }: BrokerOptions,
  { quorum, logs, clock, runningClock = clock, turns, logger }: BrokerDeps,
  replicas: LocalReplicas,
  services: Pick<GroupCoordinatorDeps, 'joins' | 'leadership' | 'repair'>,
): GroupCoordinatorService {
  const core = { protocol: consumerProtocol, matchTopics: createMatchTopics(() => clock.monotonic()) }
  const find: FindPartition = (topicPartition) => replicas.get(topicPartition)
  return new GroupCoordinatorService(
    groups,
    { logs, clock: runningClock, turns, logger, find, ...services, makeShard: () => createShard(core) },
    quorum.image,
  )
}

function transactionCoordinator(
  { nodeId, transactions }: BrokerOptions,
  { quorum, logs, clock, runningClock = clock, turns, logger, askNode }: BrokerDeps,
  replicas: LocalReplicas,
  nextProducerId: Broker['nextProducerId'],
  write: WriteMarkers,
): TransactionCoordinatorService {
  const find: FindPartition = (topicPartition) => replicas.get(topicPartition)
  const firstIdAfterLoss = () => quorum.image.firstIdAfterLoss
  return new TransactionCoordinatorService(
    transactions,
    {
      nodeId,
      logs,
      clock: runningClock,
      turns,
      logger,
      find,
      nextProducerId,
      firstIdAfterLoss,
      writeMarkers: write,
      askNode,
    },
    quorum.image,
  )
}
