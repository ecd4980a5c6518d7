/**
 * Rejects options that a client would otherwise ignore: misspelled names, values of the wrong type, and conflicting
 * settings. TypeScript catches most of these at compile time, but JavaScript callers need a run-time check.
 */
import { nearest } from '../../common/nearest.ts'
import type { AdminOptions } from './client-options.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import type { ProducerOptions } from './producer-options.ts'

/** The expected `typeof` result of an option, or the list of its allowed values. */
type Kind = 'string' | 'number' | 'boolean' | 'function' | 'any' | readonly (string | number)[]

type AnyOptions = AdminOptions & ProducerOptions<unknown, unknown, unknown> & ConsumerOptions<unknown, unknown, unknown>

/** Each client accepts the options of all clients, so that they can share one options object. */
const kinds: Readonly<Record<keyof AnyOptions, Kind>> = {
  bootstrapServers: 'any',
  ssl: 'any',
  sasl: 'any',
  signal: 'any',
  key: 'any',
  value: 'any',
  headers: 'any',
  topics: 'any',
  clientId: 'string',
  connectTimeoutMs: 'number',
  requestTimeoutMs: 'number',
  retryBackoffMs: 'number',
  retryBackoffMaxMs: 'number',
  metadataMaxAgeMs: 'number',
  timeoutMs: 'number',
  acks: ['all', 1, 0],
  idempotence: 'boolean',
  compression: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
  compressionLevel: 'number',
  lingerMs: 'number',
  batchSize: 'number',
  bufferMemory: 'number',
  maxRequestSize: 'number',
  maxInFlightRequests: 'number',
  deliveryTimeoutMs: 'number',
  allowAutoTopicCreation: 'boolean',
  transactionalId: 'string',
  transactionTimeoutMs: 'number',
  groupId: 'string',
  autoOffsetReset: ['earliest', 'latest', 'none'],
  autoCommit: 'boolean',
  autoCommitIntervalMs: 'number',
  isolation: ['read-uncommitted', 'read-committed'],
  groupProtocol: ['classic', 'consumer'],
  groupInstanceId: 'string',
  groupRemoteAssignor: 'string',
  clientRack: 'string',
  sessionTimeoutMs: 'number',
  heartbeatIntervalMs: 'number',
  maxPollIntervalMs: 'number',
  rebalanceTimeoutMs: 'number',
  fetchMinBytes: 'number',
  fetchMaxWaitMs: 'number',
  fetchMaxBytes: 'number',
  maxPartitionFetchBytes: 'number',
  onAssigned: 'function',
  onRevoked: 'function',
  onLost: 'function',
  onTruncation: 'function',
  onInvalid: 'function',
  onRetry: 'function',
}

/** Option names from other Kafka clients, mapped to their equivalents in this client. */
const foreignOptionNames: Readonly<Record<string, string>> = {
  brokers: 'bootstrapServers',
  fromBeginning: "autoOffsetReset: 'earliest'",
  'enable.auto.commit': 'autoCommit',
  'enable.idempotence': 'idempotence',
  'compression.type': 'compression',
  'isolation.level': 'isolation',
}

/** Throws TypeError if an option is unknown or invalid, or conflicts with another option. */
export function checkOptions(options: object): void {
  for (const [name, value] of Object.entries(options)) {
    const kind = Object.hasOwn(kinds, name) ? kinds[name as keyof AnyOptions] : undefined
    if (kind === undefined) throw new TypeError(`Unknown option "${name}"${suggestion(name)}`)
    if (value === undefined || kind === 'any') continue
    if (typeof kind === 'string' ? typeof value === kind : kind.includes(value as string)) continue
    const expected = typeof kind === 'string' ? `a ${kind}` : kind.map((allowed) => JSON.stringify(allowed)).join(', ')
    throw new TypeError(`${name}: expected ${expected}, not ${JSON.stringify(value) ?? typeof value}.`)
  }
  const { bootstrapServers, acks, idempotence, transactionalId } = options as Partial<AnyOptions>
  if (bootstrapServers === undefined)
    throw new TypeError('bootstrapServers is missing: expected HOST:PORT of a broker.')
  if (acks === undefined || acks === 'all') return
  if (idempotence === true) throw new TypeError(`acks: ${acks} cannot be combined with idempotence: true.`)
  if (transactionalId !== undefined) throw new TypeError(`acks: ${acks} cannot be combined with a transactionalId.`)
}

function suggestion(name: string): string {
  const inCamelCase = name.replace(/[._-]+(.)/g, (_, letter: string) => letter.toUpperCase())
  const equivalent = foreignOptionNames[name] ?? (Object.hasOwn(kinds, inCamelCase) ? inCamelCase : undefined)
  const similar = equivalent ?? nearest(name, Object.keys(kinds))
  return similar === undefined ? '.' : `: did you mean ${similar}?`
}
