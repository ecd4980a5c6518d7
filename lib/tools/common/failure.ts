/** Defines the exit codes, and converts errors to user-facing messages that state what failed and how to fix it. */
import { type Address, formatAddress } from '../../common/address.ts'
import { errorCode, type ErrorName, messageOf } from '../../common/errors.ts'
import { errorText } from '../../client/error-messages.ts'
import { describeAclError, ResponseError, ClientError, KafkaError } from '../../client/errors.ts'
import { RegistryResponseError } from '../../client/schemas/errors.ts'
import { SchemaError } from '../../schema/errors.ts'
import { nearest } from '../../common/nearest.ts'
import { systemRefusal } from '../../node/start/process/system-refusal.ts'
import { invalidInTopic, visible } from './visible-text.ts'

/** Exit codes, as `--help` documents them. */
export const exit = {
  ok: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  denied: 4,
  notFound: 5,
  conflict: 6,
  interrupted: 130,
} as const

/** The description of the exit codes that `--help` shows. */
export const exitCodeHelp =
  'Exit codes: 0 success; 1 failure; 2 usage error; 3 unreachable or timed out; 4 permission denied; 5 not found; 6 already exists or conflict; 130 interrupted.'

/** Optional information that accompanies a failure's message. */
export interface FailureNotes {
  /** How to fix the problem, in one or more lines. */
  readonly advice?: string | undefined
  /** Shown with `--verbose`. */
  readonly detail?: string | undefined
  readonly cause?: unknown
  /** The resource that was not found. Used to suggest a similar name. */
  readonly missing?: MissingName | undefined
  /** The name of the resource, if a command can fail for some resources and succeed for others. */
  readonly resource?: string | undefined
}

/** The name of a topic or group that does not exist. */
export interface MissingName {
  readonly kind: 'topic' | 'group'
  readonly name: string
}

/** A failure that a command reports to its user. */
export class Failure extends Error {
  override readonly name = 'Failure'
  readonly exitCode: number
  readonly advice: string | undefined
  readonly detail: string | undefined
  readonly missing: MissingName | undefined
  readonly resource: string | undefined

  constructor(exitCode: number, message: string, notes: FailureNotes = {}) {
    super(message, notes.cause === undefined ? undefined : { cause: notes.cause })
    this.exitCode = exitCode
    this.advice = notes.advice
    this.detail = notes.detail
    this.missing = notes.missing
    this.resource = notes.resource
  }

  /** Returns a copy with a different message or notes. */
  with({ message = this.message, ...notes }: FailureNotes & { readonly message?: string }): Failure {
    return new Failure(this.exitCode, message, { ...this, cause: this.cause, ...notes })
  }
}

/** Returns the name of the Kafka error that has caused a failure, or null if it has another cause. */
export function kafkaErrorOf({ cause }: Failure): ErrorName | null {
  return cause instanceof ResponseError ? cause.error : null
}

/** Creates the failure for an invalid command line. */
export function usageFailure(message: string, advice?: string): Failure {
  return new Failure(exit.usage, message, { advice })
}

/** Creates the failure for a topic that does not exist. */
export function noSuchTopic(topic: string, notes: FailureNotes = {}): Failure {
  const wrong = invalidInTopic(topic)
  const message = `topic "${topic}" does not exist${wrong === undefined ? '' : `: ${wrong}`}.`
  const advice = '"samsa topic list" shows all topics, "samsa topic create" creates one.'
  return new Failure(exit.notFound, message, { advice, ...notes, missing: { kind: 'topic', name: topic } })
}

/** Returns a "Did you mean" suggestion from `names`, or undefined if none is similar to `name`. */
export function similarName(name: string, names: readonly string[]): string | undefined {
  // Allow one typo per three characters. With a fixed limit, all short names would count as similar.
  const similar = nearest(name, names, Math.floor(name.length / 3))
  return similar === undefined ? undefined : `Did you mean "${similar}"?`
}

/** Creates the failure for a partition number that is out of range. */
export function noSuchPartition(topic: string, partition: number, partitions: number): Failure {
  const range = partitions === 1 ? 'its only partition is 0' : `its partitions are 0 to ${partitions - 1}`
  return new Failure(exit.notFound, `topic "${topic}" has no partition ${partition}: ${range}.`)
}

/** Returns the system error code, such as ENOENT. */
export function systemCode(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error ? String(error.code) : undefined
}

/** Whether an error means that a file or directory does not exist. */
export function isMissing(error: unknown): boolean {
  const code = systemCode(error)
  return code === 'ENOENT' || code === 'ENOTDIR'
}

/** Creates the failure for a server that cannot listen on its address. */
export function listenFailure(address: Address, error: unknown): Failure {
  const reason = systemCode(error) ?? String(error)
  return new Failure(exit.failed, `cannot listen on ${formatAddress(address)}: ${reason}.`, {
    advice: 'Choose another port with --port.',
  })
}

/** Creates the failure for an input file that cannot be read. */
export function readFailure(file: string, error: unknown): Failure {
  const code = systemCode(error)
  if (code === 'ENOENT') return new Failure(exit.notFound, `file "${file}" does not exist.`, { cause: error })
  const refusal = systemRefusal(error)
  if (refusal !== undefined) return new Failure(exit.failed, refusal.message, { advice: refusal.advice, cause: error })
  const reason = code === 'EISDIR' ? 'it is a directory' : (code ?? String(error))
  return new Failure(exit.failed, `cannot read "${file}": ${reason}.`, { cause: error })
}

/** Creates the failure for a cluster file that cannot be written. */
export function writeFailure(path: string, error: unknown): Failure {
  const code = systemCode(error)
  if (code === 'EACCES' || code === 'EPERM') {
    // A symlink error reports the link's target as its path, so the error is rebuilt with the right path.
    const refusal = systemRefusal(Object.assign(new Error(code), { code, path, syscall: 'open' }))
    const message = refusal?.message ?? `cannot write ${path}: permission denied.`
    return new Failure(exit.denied, message, { advice: refusal?.advice, cause: error, detail: code })
  }
  const reasons: Readonly<Record<string, string>> = {
    ENOSPC: 'the disk is full',
    EDQUOT: 'the disk quota is exceeded',
    EROFS: 'the file system is read-only',
    ENOENT: 'its folder does not exist',
  }
  const reason = reasons[code ?? ''] ?? messageOf(error)
  return new Failure(exit.failed, `cannot write ${path}: ${reason}.`, { cause: error, detail: code })
}

/** Advice for when no broker is listening at the bootstrap address. */
export const startAdvice = 'Start a cluster with "samsa up", or connect to a running one with --bootstrap HOST:PORT.'

/** Converts any error to a Failure. `topic` is the topic that the command was operating on. */
export function failureOf(error: unknown, topic?: string): Failure {
  if (error instanceof Failure) return error
  if (error instanceof ResponseError) return answerFailure(error, topic)
  if (error instanceof ClientError) return clientFailure(error)
  if (error instanceof RegistryResponseError) return registryFailure(error)
  if (error instanceof SchemaError)
    return new Failure(exit.failed, `the schema cannot be used. ${error.message}`, { cause: error })
  // Wrapper errors such as TransactionError carry the actual reason as their cause.
  if (error instanceof KafkaError)
    return error.cause instanceof KafkaError
      ? failureOf(error.cause, topic)
      : new Failure(exit.failed, error.message, { cause: error, detail: error.code })
  const detail = error instanceof Error ? error.stack : undefined
  const refusal = systemRefusal(error)
  if (refusal !== undefined)
    return new Failure(exit.failed, refusal.message, { advice: refusal.advice, detail, cause: error })
  const message = messageOf(error)
  const isSystem = error instanceof Error && 'syscall' in error
  return new Failure(exit.failed, isSystem ? message : `this is a bug, please report it: ${message}`, {
    detail,
    advice: isSystem ? undefined : 'Run with --verbose to see the stack trace.',
    cause: error,
  })
}

function registryFailure(error: RegistryResponseError): Failure {
  const codes: Partial<Record<number, number>> = {
    401: exit.denied,
    403: exit.denied,
    404: exit.notFound,
    409: exit.conflict,
  }
  return new Failure(codes[error.status] ?? exit.failed, error.message, {
    cause: error,
    detail: `schema registry error ${error.code}`,
  })
}

/** Converts a multi-line error. The first line becomes the message, and the remaining lines become the advice. */
export function failureOfLines(exitCode: number, error: unknown, more: FailureNotes = {}): Failure {
  const [message = '', ...lines] = messageOf(error).split('\n')
  const advice = [...lines.map((line) => line.trim()), more.advice ?? []].flat().join('\n') || undefined
  return new Failure(exitCode, message, { cause: error, ...more, advice })
}

const configAdvice = 'Use --command-config to configure TLS and authentication; see docs/operate/security.md.'

function clientFailure(error: ClientError): Failure {
  const wasReachable = error.kind === 'corrupt' || error.kind === 'unsupported' || error.kind === 'stopped'
  const needsConfig = error.kind === 'handshake' || error.message.includes('; it may expect ')
  return failureOfLines(wasReachable ? exit.failed : exit.unreachable, error, {
    advice: needsConfig ? configAdvice : error.kind === 'connect' ? startAdvice : undefined,
    detail: [error.kind, error.cause instanceof Error ? String(error.cause) : '']
      .filter((part) => part !== '')
      .join(', '),
  })
}

interface Explanation {
  readonly exitCode: number
  /** Formats the message, replacing the client's. `detail` is the broker's error message, or the error name. */
  readonly message?: (detail: string) => string
  /** Like `message`, but used only if the topic is known. */
  readonly topicMessage?: (detail: string, topic: string) => string
  readonly advice?: string
}

const explanations: Partial<Record<ErrorName, Explanation>> = {
  UNKNOWN_TOPIC_ID: { exitCode: exit.notFound },
  TOPIC_ALREADY_EXISTS: {
    exitCode: exit.conflict,
    advice: 'Use --if-not-exists to ignore existing topics.',
  },
  INVALID_TOPIC_EXCEPTION: {
    exitCode: exit.failed,
    topicMessage: (detail, topic) =>
      `"${topic}" is not a valid topic name: ${invalidInTopic(topic) ?? detail.replace('Topic name is invalid: ', '')}`,
  },
  INVALID_CONFIG: { exitCode: exit.failed, message: (detail) => `invalid config: ${detail}` },
  OFFSET_OUT_OF_RANGE: {
    exitCode: exit.failed,
    topicMessage: (detail, topic) => `topic "${topic}" does not contain the requested offset: ${detail}`,
    advice: '"samsa topic describe" shows the first and last offset of each partition.',
  },
  MESSAGE_TOO_LARGE: {
    exitCode: exit.failed,
    advice: 'Raise the limit with "samsa config set topic NAME max.message.bytes=BYTES", or compress with --codec.',
  },
  SASL_AUTHENTICATION_FAILED: {
    exitCode: exit.denied,
    message: (detail) => detail,
    advice: 'Check the user and the password in --command-config.',
  },
  SECURITY_DISABLED: {
    exitCode: exit.conflict,
    message: () => 'ACLs are disabled on this cluster, so all requests are allowed.',
    advice: 'To enable ACLs, set authorizer.class.name on every node; see docs/operate/security.md.',
  },
  REQUEST_TIMED_OUT: {
    exitCode: exit.unreachable,
    message: (detail) => (detail.startsWith('no majority') ? detail : `the cluster did not finish in time: ${detail}`),
    advice: 'The operation may still have succeeded. Check before you retry.',
  },
  KAFKA_STORAGE_ERROR: {
    exitCode: exit.failed,
    topicMessage: (detail, topic) =>
      detail.includes(' ') ? detail : `a broker cannot read or write its log of topic "${topic}".`,
  },
  NOT_CONTROLLER: {
    exitCode: exit.unreachable,
    message: (detail) => (detail.includes(' ') ? detail : 'the cluster has no active controller at the moment.'),
  },
  COORDINATOR_LOAD_IN_PROGRESS: {
    exitCode: exit.unreachable,
    message: () => 'the cluster cannot assign producer ids at the moment; it may have lost the majority of its voters.',
    advice: '"samsa status" shows which nodes are down.',
  },
  LEADER_NOT_AVAILABLE: {
    exitCode: exit.unreachable,
    advice: '"samsa explain TOPIC" shows which partition has no leader, and what to do.',
  },
  NOT_ENOUGH_REPLICAS: {
    exitCode: exit.failed,
    advice: '"samsa explain TOPIC" shows why, and what to do. With --acks 1, only the leader must acknowledge a write.',
  },
  NOT_LEADER_OR_FOLLOWER: {
    exitCode: exit.unreachable,
    advice: '"samsa status" shows which nodes are down, and "samsa explain TOPIC" shows the last known leader.',
  },
  OUT_OF_ORDER_SEQUENCE_NUMBER: {
    exitCode: exit.failed,
    advice: '"samsa explain TOPIC" shows whether there was an unclean leader election.',
  },
  BROKER_ID_NOT_REGISTERED: {
    exitCode: exit.notFound,
    message: (detail) => detail,
    advice: '"samsa cluster describe" lists the brokers.',
  },
  POLICY_VIOLATION: { exitCode: exit.denied, message: (detail) => `forbidden by a cluster policy: ${detail}` },
}

function answerFailure(error: ResponseError, topic = error.about.topic): Failure {
  const notes = { detail: protocolError(error), cause: error }
  const text = error.detail ?? error.error
  if (error.error === 'UNKNOWN_TOPIC_OR_PARTITION')
    return topic === undefined || text.includes(' has no partition ')
      ? new Failure(exit.notFound, text, notes)
      : noSuchTopic(topic, notes)
  const explanation = explanations[error.error]
  if (explanation !== undefined) {
    const message =
      explanation.message?.(text) ??
      (topic === undefined
        ? undefined
        : (explanation.topicMessage?.(text, topic) ?? errorText(error.error, { ...error.about, topic }))) ??
      error.detail ??
      `the cluster rejected the request: ${error.error}`
    return new Failure(explanation.exitCode, message, { ...notes, advice: explanation.advice })
  }
  const denied = describeAclError(error, topic)
  if (denied !== undefined)
    return new Failure(exit.denied, denied.text ?? text, {
      ...notes,
      advice: `An administrator can grant the permission with: ${denied.command ?? 'samsa acl allow'}`,
    })
  const what = topic === undefined ? text : `topic "${topic}": ${text}`
  return error.error.endsWith('AUTHORIZATION_FAILED')
    ? new Failure(exit.denied, `not allowed: ${what}`, notes)
    : new Failure(exit.failed, `the cluster rejected the request: ${what}`, notes)
}

/** Formats the protocol error for `--verbose`, such as `INVALID_CONFIG 40 from 127.0.0.1:9092`. */
export function protocolError({ error, broker }: ResponseError): string {
  return `${error} ${errorCode(error)}${broker === '' ? '' : ` from ${broker}`}`
}

/** Formats a failure for stderr. */
export function failureText(failure: Failure, verbose: boolean): string {
  // Broker messages start with a capital letter, which is lowercased after "samsa: ".
  const first =
    /^[A-Z][a-z]+ /.test(failure.message) && !/^(Kafka|Samsa) /.test(failure.message)
      ? failure.message[0]?.toLowerCase() + failure.message.slice(1)
      : failure.message
  const lines = [`samsa: ${visible(first)}`, ...(failure.advice?.split('\n') ?? []).map((line) => `  ${line}`)]
  if (verbose && failure.detail !== undefined)
    lines.push(...failure.detail.split('\n').map((line) => `  (${line.trim()})`))
  return `${lines.join('\n')}\n`
}
