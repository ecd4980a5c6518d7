/** Derives the options of a node's components from its static configs and from the dynamic configs in the metadata. */
import type { NodeId } from '../../common/ids.ts'
import type { Random } from '../../common/deps.ts'
import { brokerLayers, effectiveBrokerConfig, topicConfig } from '../../config/effective.ts'
import { groupValue } from '../../config/group-overrides.ts'
import type { ListenerAddress } from '../../config/listeners.ts'
import { type ListedVoter, parseServers, parseVoters } from '../../config/quorum-addresses.ts'
import { type BrokerConfig, dataDirOf, listenersOf, nodeIdOf } from '../../config/resolve.ts'
import { maxRecordBytesText, type TopicConfig } from '../../config/topic-configs.ts'
import type { CleanupOptions } from '../broker/cleanup/cleanup.ts'
import type { LogConfig } from '../broker/log-config.ts'
import type { ReplicationSettings } from '../broker/replication/replication-service.ts'
import type { GroupSettings } from '../coordinator/groups/shard-types.ts'
import type { TransactionSettings } from '../coordinator/transactions/shard-types.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { NodeLimits } from './types.ts'
import type { NodeBudget } from './budget.ts'
import { streamsSettings } from './streams-settings.ts'
import type { TimeSpan } from '../../common/data-age.ts'

/**
 * Returns a function that applies the dynamic configs to the node's config. The result is cached until the configs
 * change.
 */
export function effectiveConfig(
  nodeId: NodeId,
  node: BrokerConfig,
): (image: Pick<MetadataImage, 'configs'>) => BrokerConfig {
  let madeFor: MetadataImage['configs'] | undefined
  let config = node
  return ({ configs }) => {
    if (madeFor !== configs) config = effectiveBrokerConfig(brokerLayers(configs, nodeId, node))
    madeFor = configs
    return config
  }
}

/** The quorum settings that are derived from a node's configs. */
export interface QuorumSettings {
  readonly nodeId: NodeId
  /** The data directory as configured. A relative path stays valid when the working directory is renamed. */
  readonly dataDir: string
  readonly isBroker: boolean
  readonly isController: boolean
  /** The peer listener, or undefined for a single-node cluster. */
  readonly peerListener: ListenerAddress | undefined
  /** Other nodes to ask for the quorum, as host:port. */
  readonly bootstrap: readonly string[]
  /** controller.quorum.voters */
  readonly voters: readonly ListedVoter[]
}

/** Derives the quorum settings from configs that have already been validated. */
export function quorumSettings(config: BrokerConfig): QuorumSettings {
  const nodeId = nodeIdOf(config)
  const listed = parseVoters(config['controller.quorum.voters'])
  const voters = listed.problem === undefined ? listed.voters : []
  const servers = parseServers(config['controller.quorum.bootstrap.servers'])
  const isListedAlone = voters.length === 1 && voters[0]?.id === nodeId
  return {
    nodeId,
    dataDir: dataDirOf(config),
    isBroker: config['process.roles'].includes('broker'),
    isController: config['process.roles'].includes('controller'),
    peerListener: listenersOf(config).peer[0],
    bootstrap: [
      ...new Set([
        ...(servers.problem === undefined ? servers.servers : []),
        ...(isListedAlone ? [] : voters.map(({ address }) => address)),
      ]),
    ],
    voters,
  }
}

/**
 * Returns a function that looks up the log config of a topic. Results are cached until the configs change, and topics
 * with equal configs share one object.
 */
export function logSettings(
  nodeId: NodeId,
  config: BrokerConfig,
  periods: readonly TimeSpan[] = [],
): (topicName: string, image: MetadataImage) => LogConfig {
  const savedPeriods = periods.length === 0 ? undefined : periods
  const cache = new Map<string, LogConfig>()
  let madeFor: MetadataImage['configs'] | undefined
  return (topicName, { configs }) => {
    if (madeFor !== configs) cache.clear()
    madeFor = configs
    const own = configs.get(configKey('topic', topicName))
    const key = own === undefined ? '' : JSON.stringify([...own])
    let settings = cache.get(key)
    if (settings === undefined) {
      settings = { ...logConfig(topicConfig(own, brokerLayers(configs, nodeId, config)), config), savedPeriods }
      cache.set(key, settings)
    }
    return settings
  }
}

function logConfig(config: TopicConfig, broker: BrokerConfig): LogConfig {
  const compression = codecOf(config)
  return {
    maxMessageBytes: config['max.message.bytes'],
    maxRecordBytes:
      config['max.decompressed.message.bytes'] === Number(maxRecordBytesText)
        ? Infinity
        : config['max.decompressed.message.bytes'],
    timestamps: config['message.timestamp.type'] === 'LogAppendTime' ? 'LogAppendTime' : 'CreateTime',
    timestampBeforeMaxMs: config['message.timestamp.before.max.ms'],
    timestampAfterMaxMs: config['message.timestamp.after.max.ms'],
    codec: compression.codec,
    codecLevel: compression.level,
    compacted: config['cleanup.policy'].includes('compact'),
    deletes: config['cleanup.policy'].includes('delete'),
    minInSyncReplicas: config['min.insync.replicas'],
    ...flushing(config, broker),
    retentionMs: config['retention.ms'],
    retentionBytes: config['retention.bytes'],
    segmentBytes: config['segment.bytes'],
    segmentMs: config['segment.ms'],
    minCompactionLagMs: config['min.compaction.lag.ms'],
    maxCompactionLagMs: config['max.compaction.lag.ms'],
    minCleanableDirtyRatio: config['min.cleanable.dirty.ratio'],
    deleteRetentionMs: config['delete.retention.ms'],
    restoreId: config['samsa.restoring'] || undefined,
  }
}

/** Converts Kafka's Long.MAX_VALUE, which means "never" or "no limit" and is not a safe integer, to Infinity. */
const orNever = (value: number): number => (Number.isSafeInteger(value) ? value : Infinity)

function flushing(config: TopicConfig, broker: BrokerConfig): Pick<LogConfig, 'flushMessages' | 'flushMs'> {
  if (broker['log.flush.before.ack']) return { flushMessages: 1, flushMs: Infinity }
  const intervalMs = orNever(broker['log.flush.scheduler.interval.ms'])
  // Kafka checks for unflushed records once per scheduler interval, and never if the interval is not set. Samsa honors
  // `flush.ms` even then, and flushes at most once per interval.
  const flushMs = Math.max(orNever(config['flush.ms']), intervalMs === Infinity ? 0 : intervalMs)
  return { flushMessages: orNever(config['flush.messages']), flushMs }
}

function codecOf(config: TopicConfig): { readonly codec: LogConfig['codec']; readonly level: number | undefined } {
  const type = config['compression.type']
  switch (type) {
    case 'uncompressed':
      return { codec: 'none', level: undefined }
    case 'gzip':
      return {
        codec: 'gzip',
        level: config['compression.gzip.level'] === -1 ? undefined : config['compression.gzip.level'],
      }
    case 'zstd':
      return { codec: 'zstd', level: config['compression.zstd.level'] }
    case 'snappy':
    case 'lz4':
      return { codec: type, level: undefined }
    default:
      return { codec: undefined, level: undefined }
  }
}

/** Returns the cleanup options. Dynamic configs are read from the current metadata on every use. */
export function cleanupSettings(
  nodeId: NodeId,
  node: BrokerConfig,
  metadata: { readonly image: MetadataImage },
  random: Random,
  budget: Pick<NodeBudget, 'shares' | 'compaction'>,
): CleanupOptions {
  const configOf = effectiveConfig(nodeId, node)
  return {
    maxFirstCheckMs: node['log.initial.task.delay.ms'],
    retentionCheckMs: node['log.retention.check.interval.ms'],
    compacts: node['log.cleaner.enable'],
    cleanerSettings: () => {
      const config = configOf(metadata.image)
      const { perBroker, clusterDefault } = brokerLayers(metadata.image.configs, nodeId, node)
      const isMapSet = [perBroker, clusterDefault].some((layer) => layer?.has('log.cleaner.dedupe.buffer.size'))
      return {
        backoffMs: config['log.cleaner.backoff.ms'],
        bytesPerSecond: config['log.cleaner.io.max.bytes.per.second'],
        mapBytes: isMapSet ? config['log.cleaner.dedupe.buffer.size'] : budget.shares.compaction,
      }
    },
    random,
    memory: budget.compaction,
  }
}

/**
 * Returns a function that derives the replication settings from an image, because throttle rates are dynamic configs.
 */
export function replicaSettings(nodeId: NodeId, node: BrokerConfig): (image: MetadataImage) => ReplicationSettings {
  const configOf = effectiveConfig(nodeId, node)
  return (image) => {
    const config = configOf(image)
    return {
      maxWaitMs: Math.max(0, config['replica.fetch.wait.max.ms']),
      maxBytes: config['replica.fetch.response.max.bytes'],
      maxPartitionBytes: config['replica.fetch.max.bytes'],
      maxBackoffMs: config['replica.fetch.backoff.ms'],
      maxTimeoutMs: config['replica.socket.timeout.ms'],
      leaderRate: orNever(config['leader.replication.throttled.rate']),
      followerRate: orNever(config['follower.replication.throttled.rate']),
      throttleWindowMs: config['replication.quota.window.size.seconds'] * 1000,
    }
  }
}

const msPerMinute = 60_000

/**
 * Returns a function that looks up the settings of a group. Groups without overrides share one object until the configs
 * change.
 */
export function groupSettings(
  nodeId: NodeId,
  node: BrokerConfig,
  { expiringGroups }: NodeLimits = {},
): (groupId: string, image: MetadataImage) => GroupSettings {
  const configOf = effectiveConfig(nodeId, node)
  let madeFor = node
  let plain = settingsOf(node)
  return (groupId, image) => {
    const broker = configOf(image)
    if (madeFor !== broker) plain = settingsOf(broker)
    madeFor = broker
    const own = image.configs.get(configKey('group', groupId))
    if (expiringGroups !== undefined && groupId.startsWith(expiringGroups.prefix))
      return { ...plain, offsetsRetentionMs: expiringGroups.retentionMs }
    if (own === undefined) return plain
    return {
      ...plain,
      consumerSessionTimeoutMs: groupValue('consumer.session.timeout.ms', own, broker),
      consumerHeartbeatIntervalMs: groupValue('consumer.heartbeat.interval.ms', own, broker),
      consumerAssignmentIntervalMs: groupValue('consumer.assignment.interval.ms', own, broker),
      shareSessionTimeoutMs: groupValue('share.session.timeout.ms', own, broker),
      shareHeartbeatIntervalMs: groupValue('share.heartbeat.interval.ms', own, broker),
      shareAssignmentIntervalMs: groupValue('share.assignment.interval.ms', own, broker),
      streams: streamsSettings(broker, own),
    }
  }
}

function settingsOf(config: BrokerConfig): GroupSettings {
  return {
    minSessionTimeoutMs: config['group.min.session.timeout.ms'],
    maxSessionTimeoutMs: config['group.max.session.timeout.ms'],
    initialRebalanceDelayMs: config['group.initial.rebalance.delay.ms'],
    maxSize: config['group.max.size'],
    consumerSessionTimeoutMs: config['group.consumer.session.timeout.ms'],
    consumerHeartbeatIntervalMs: config['group.consumer.heartbeat.interval.ms'],
    consumerAssignmentIntervalMs: config['group.consumer.assignment.interval.ms'],
    consumerMaxSize: config['group.consumer.max.size'],
    consumerAssignors: config['group.consumer.assignors'],
    consumerRegexRefreshIntervalMs: config['group.consumer.regex.refresh.interval.ms'],
    consumerMigrationPolicy: migrationPolicy(config['group.consumer.migration.policy']),
    shareSessionTimeoutMs: config['group.share.session.timeout.ms'],
    shareHeartbeatIntervalMs: config['group.share.heartbeat.interval.ms'],
    shareAssignmentIntervalMs: config['group.share.assignment.interval.ms'],
    shareMaxSize: config['group.share.max.size'],
    streams: streamsSettings(config),
    offsetMetadataMaxBytes: config['offset.metadata.max.bytes'],
    offsetsRetentionMs: config['offsets.retention.minutes'] * msPerMinute,
    offsetsRetentionCheckIntervalMs: config['offsets.retention.check.interval.ms'],
    protocols: config['group.coordinator.rebalance.protocols'],
  }
}

function migrationPolicy(text: string): GroupSettings['consumerMigrationPolicy'] {
  switch (text) {
    case 'disabled':
    case 'upgrade':
    case 'downgrade':
    case 'bidirectional':
      return text
    default:
      throw new RangeError(`group.consumer.migration.policy cannot be ${text}`)
  }
}

/** Returns a function that derives the transaction settings from an image. */
export function transactionSettings(nodeId: NodeId, node: BrokerConfig): (image: MetadataImage) => TransactionSettings {
  const configOf = effectiveConfig(nodeId, node)
  return (image) => {
    const config = configOf(image)
    return {
      version: image.features.get('transaction.version') ?? 0,
      idExpirationMs: config['transactional.id.expiration.ms'],
      timeoutCheckMs: config['transaction.abort.timed.out.transaction.cleanup.interval.ms'],
      expirationCheckMs: config['transaction.remove.expired.transaction.cleanup.interval.ms'],
    }
  }
}
