/** Translates the options of the public clients into the options of their internal implementations. */
import type { GroupConsumerOptions } from '../consumer/group-options.ts'
import type { ProducerOptions as EngineOptions } from '../producer/producer.ts'
import { schemaLoading } from '../schemas/schema-reader.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import { omitUndefined } from './open-cluster.ts'
import type { ProducerOptions } from './producer-options.ts'

/** Returns the options for the internal producer. */
export function producerEngineOptions<Key, Value, Header>(
  options: ProducerOptions<Key, Value, Header>,
): Partial<EngineOptions> {
  const { acks, idempotence, compression, compressionLevel, lingerMs, batchSize, bufferMemory } = options
  const { maxRequestSize, maxInFlightRequests, deliveryTimeoutMs, requestTimeoutMs } = options
  return omitUndefined({
    acks: acks === 'all' ? -1 : acks,
    idempotent: idempotence,
    codec: compression,
    codecLevel: compressionLevel,
    lingerMs: lingerMs ?? 0,
    batchBytes: batchSize,
    maxBufferedBytes: bufferMemory,
    maxRequestBytes: maxRequestSize,
    maxInFlight: maxInFlightRequests,
    deliveryTimeoutMs,
    requestTimeoutMs,
  })
}

/** The protocol encodes the rebalance timeout as a signed 32-bit integer. */
const longestRebalanceMs = 0x7fffffff

/** Returns the options for the internal group consumer. */
export function consumerEngineOptions<Key, Value, Header>(
  options: ConsumerOptions<Key, Value, Header>,
): Omit<GroupConsumerOptions, 'groupId'> {
  const { autoCommit = true, autoCommitIntervalMs = 5000, isolation, groupId, groupProtocol, topics } = options
  const { fetchMinBytes, fetchMaxWaitMs, fetchMaxBytes, maxPartitionFetchBytes } = options
  const isMember = groupId !== undefined && topics !== undefined
  if (topics instanceof RegExp && !isMember) throw new TypeError('topics: a regular expression requires a groupId.')
  const { maxPollIntervalMs = 300_000 } = options
  return omitUndefined({
    topics: topics instanceof RegExp ? [] : (topics ?? []),
    topicRegex: topics instanceof RegExp ? toBrokerPattern(topics) : undefined,
    protocol: isMember ? (groupProtocol ?? 'newest') : 'manual',
    offsetReset: options.autoOffsetReset,
    commits: autoCommit ? 'automatic' : 'manual',
    autoCommitMs: autoCommit ? autoCommitIntervalMs : undefined,
    retainOffsets: options.retainOffsets,
    instanceId: options.groupInstanceId,
    assignor: options.groupRemoteAssignor,
    rackId: options.clientRack,
    sessionTimeoutMs: options.sessionTimeoutMs,
    heartbeatIntervalMs: options.heartbeatIntervalMs,
    maxPollIntervalMs: isMember ? maxPollIntervalMs : undefined,
    rebalanceTimeoutMs: options.rebalanceTimeoutMs ?? Math.min(maxPollIntervalMs, longestRebalanceMs),
    consumer: omitUndefined({
      isolation: isolation === 'read-committed' ? 'readCommitted' : undefined,
      minBytes: fetchMinBytes,
      maxWaitMs: fetchMaxWaitMs,
      maxBytes: fetchMaxBytes,
      partitionMaxBytes: maxPartitionFetchBytes,
      prepare: schemaLoading([
        { codec: options.key, part: 'key' },
        { codec: options.value, part: 'value' },
      ]),
    }),
  })
}

/** Converts a RegExp to an RE2 pattern. Brokers match the whole topic name, whereas a RegExp can match any part. */
function toBrokerPattern({ source, flags }: RegExp): string {
  return `${flags.includes('i') ? '(?i)' : ''}.*(?:${source}).*`
}
