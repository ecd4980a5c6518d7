/**
 * Rejects options that a client would otherwise ignore: misspelled names, values of the wrong type, and conflicting
 * settings. TypeScript catches most of these at compile time, but JavaScript callers need a run-time check.
 */
import { nearest } from '../../common/nearest.ts'
import { checkList, isObject, wrongArgument } from './check-arguments.ts'
import { checkSasl, checkSsl } from './check-security.ts'
import type { AdminOptions } from './client-options.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import type { ProducerOptions } from './producer-options.ts'
import type { ShareConsumerOptions } from './share-consumer-options.ts'

/** The expected `typeof` result of an option, or the list of its allowed values. */
type Kind = 'string' | 'number' | 'boolean' | 'function' | 'any' | readonly (string | number)[]

type AnyOptions = AdminOptions &
  ProducerOptions<unknown, unknown, unknown> &
  ConsumerOptions<unknown, unknown, unknown> &
  Pick<ShareConsumerOptions<unknown, unknown, unknown>, 'maxProcessingMs' | 'onError'>

/**
 * The expected kind of each option. Each client accepts the options of all clients, so that they can share one options
 * object.
 */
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
  connectionsMaxIdleMs: 'number',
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
  retainOffsets: 'boolean',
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
  maxProcessingMs: 'number',
  onError: 'function',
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

/** The minimum of `connectionsMaxIdleMs`. With a lower limit, a connection could expire before its first use. */
const minIdleMs = 1000

/** Throws TypeError if an option is unknown or invalid, or conflicts with another option. */
export function checkOptions(options: object): void {
  if (!isObject(options))
    throw wrongArgument('options', "an object such as { bootstrapServers: 'localhost:9092' }", options)
  for (const [name, value] of Object.entries(options)) {
    const kind = Object.hasOwn(kinds, name) ? kinds[name as keyof AnyOptions] : undefined
    if (kind === undefined) throw new TypeError(`Unknown option "${name}"${suggestion(name)}`)
    if (Number.isNaN(value)) throw wrongArgument(name, 'a valid value', value)
    if (value === undefined || kind === 'any') continue
    if (typeof kind === 'string' ? typeof value === kind : kind.includes(value as string)) continue
    const expected = typeof kind === 'string' ? `a ${kind}` : kind.map((allowed) => JSON.stringify(allowed)).join(', ')
    throw new TypeError(`${name}: expected ${expected}, not ${JSON.stringify(value) ?? typeof value}.`)
  }
  const { bootstrapServers, acks, idempotence, transactionalId } = options as Partial<AnyOptions>
  if (bootstrapServers === undefined)
    throw new TypeError('bootstrapServers is missing: expected HOST:PORT of a broker.')
  checkValues(options)
  if (acks === undefined || acks === 'all') return
  if (idempotence === true) throw new TypeError(`acks: ${acks} cannot be combined with idempotence: true.`)
  if (transactionalId !== undefined) throw new TypeError(`acks: ${acks} cannot be combined with a transactionalId.`)
}

/** Checks the options whose `typeof` does not tell whether they are valid. */
function checkValues(options: Partial<AnyOptions>): void {
  const { bootstrapServers, topics, signal, connectionsMaxIdleMs = minIdleMs } = options
  if (typeof bootstrapServers !== 'string') checkNames('bootstrapServers', bootstrapServers)
  if (topics !== undefined && !(topics instanceof RegExp)) checkNames('topics', topics)
  if (signal !== undefined && typeof signal?.aborted !== 'boolean')
    throw wrongArgument('signal', 'an AbortSignal', signal, 'Pass the "signal" property of an AbortController.')
  if (connectionsMaxIdleMs < minIdleMs)
    throw wrongArgument(
      'connectionsMaxIdleMs',
      `at least ${minIdleMs}`,
      connectionsMaxIdleMs,
      'Infinity disables the limit.',
    )
  for (const name of ['key', 'value', 'headers'] as const) {
    const codec: unknown = options[name]
    // A class with static methods is a valid codec too.
    const methods = Object(codec) as object
    if (codec !== undefined && !('encode' in methods || 'decode' in methods))
      throw wrongArgument(
        name,
        'a codec',
        codec,
        'Import text, bytes or json from "samsa", and pass text, bytes or json().',
      )
  }
  checkSsl(options.ssl)
  checkSasl(options.sasl)
}

function checkNames(option: string, names: unknown): void {
  checkList(option, names)
  for (const [index, name] of (names as readonly unknown[]).entries()) {
    if (typeof name === 'string') continue
    const fix = name instanceof RegExp ? 'Pass one regular expression without square brackets.' : ''
    throw wrongArgument(`${option}[${index}]`, 'a string', name, fix)
  }
}

function suggestion(name: string): string {
  const inCamelCase = name.replace(/[._-]+(.)/g, (_, letter: string) => letter.toUpperCase())
  const equivalent = foreignOptionNames[name] ?? (Object.hasOwn(kinds, inCamelCase) ? inCamelCase : undefined)
  const similar = equivalent ?? nearest(name, Object.keys(kinds))
  return similar === undefined ? '.' : `: did you mean ${similar}?`
}
