/**
 * A shard with a simulated clock, topics, configs and log. It checks in every result that all records survive encoding
 * and that each request gets at most one response.
 */
import { deepStrictEqual } from 'node:assert'
import { consumerProtocol } from '../../../lib/protocol/consumer-protocol.ts'
import { createMatchTopics } from '../../../lib/node/broker/groups/match-topics.ts'
import type { RecordBytes } from '../../../lib/node/broker/shards/record-format.ts'
import { decodeRecord, encodeRecord } from '../../../lib/node/broker/groups/record-codec.ts'
import { assert } from '../../../lib/common/assert.ts'
import type { ProducerId, TopicId } from '../../../lib/common/ids.ts'
import type { TransactionOutcome } from '../../../lib/common/transaction-marker.ts'
import type { CoordinatorRecord } from '../../../lib/node/coordinator/groups/records.ts'
import type {
  Caller,
  GroupApis,
  GroupResponse,
  GroupRequest,
  RequestKind,
} from '../../../lib/node/coordinator/groups/requests.ts'
import { createShard } from '../../../lib/node/coordinator/groups/shard.ts'
import type {
  GroupSettings,
  Shard,
  CoordinatorResult,
  ShardContext,
} from '../../../lib/node/coordinator/groups/shard-types.ts'
import type { Token } from '../../../lib/node/coordinator/shard.ts'

/** Kafka's defaults. */
export const defaultSettings: GroupSettings = {
  minSessionTimeoutMs: 6000,
  maxSessionTimeoutMs: 1_800_000,
  initialRebalanceDelayMs: 3000,
  maxSize: 2147483647,
  consumerSessionTimeoutMs: 45_000,
  consumerHeartbeatIntervalMs: 5000,
  consumerAssignmentIntervalMs: 1000,
  consumerMaxSize: 2147483647,
  consumerAssignors: ['uniform', 'range'],
  consumerRegexRefreshIntervalMs: 600_000,
  consumerMigrationPolicy: 'bidirectional',
  shareSessionTimeoutMs: 45_000,
  shareHeartbeatIntervalMs: 5000,
  shareAssignmentIntervalMs: 1000,
  shareMaxSize: 200,
  streams: {
    sessionTimeoutMs: 45_000,
    heartbeatIntervalMs: 5000,
    assignmentIntervalMs: 1000,
    initialRebalanceDelayMs: 3000,
    maxSize: 2147483647,
    standbyReplicas: 0,
    rackAwareTags: [],
  },
  offsetMetadataMaxBytes: 4096,
  offsetsRetentionMs: 10_080 * 60_000,
  offsetsRetentionCheckIntervalMs: 600_000,
  protocols: ['classic', 'consumer'],
}

/** A record in the log. A transactional record has a producer id, and a marker has an outcome but no key. */
export interface LogRecord extends RecordBytes {
  readonly producerId?: ProducerId | undefined
  readonly outcome?: TransactionOutcome
}

/** A request without its `kind`. */
export type Fields<K extends RequestKind> = Omit<GroupApis[K][0], 'kind'>

/** A shard and its simulated environment. The wall clock and the monotonic clock start at different times. */
export class ShardWorld {
  settings: GroupSettings = defaultSettings
  /** Encoded records. */
  log: LogRecord[] = []
  shard: Shard
  /** Whether results are kept in `steps`. */
  keepsSteps = true
  /** All results, in order. */
  readonly steps: CoordinatorResult[] = []
  readonly #topics = new Map<string, { readonly id: TopicId; readonly partitions: number }>()
  readonly #answers = new Map<Token, GroupResponse>()
  readonly #open = new Set<Token>()
  /** End of the committed part of the log; later records may be lost with the coordinator. */
  #committed = 0
  /** The end positions of the uncommitted batches. Each result with records is one batch. */
  #ends: number[] = []
  /** Responses that wait until the log is committed up to `end`. */
  #held: { readonly end: number; readonly token: Token; readonly answer: GroupResponse }[] = []
  /** Whether records are committed immediately, or only by `commitLog`. */
  isReplicated = true
  #version = 1
  #topicsMade = 0
  #tokens = 0
  #ids = 0
  #wallMs = 1_750_000_000_000
  #monotonicMs = 5000

  constructor(settings: Partial<GroupSettings> = {}) {
    this.settings = { ...defaultSettings, ...settings }
    this.shard = this.#empty()
    this.take(this.shard.loaded(this.context))
  }

  #empty(): Shard {
    return createShard({ protocol: consumerProtocol, matchTopics: createMatchTopics() })
  }

  get nowMs(): number {
    return this.#monotonicMs
  }

  get wallMs(): number {
    return this.#wallMs
  }

  get context(): ShardContext {
    const [topics, version] = [this.#topics, this.#version]
    return {
      now: { wallMs: this.#wallMs, monotonicMs: this.#monotonicMs },
      topics: {
        version,
        topicId: (name) => topics.get(name)?.id,
        topicName: (id) => [...topics].find(([, topic]) => topic.id === id)?.[0],
        leaderEpoch: () => undefined,
        partitionCount: (name) => topics.get(name)?.partitions,
        names: () => topics.keys(),
      },
      settingsOf: () => this.settings,
    }
  }

  /** Sends a request and returns its token. */
  send<K extends RequestKind>(kind: K, fields: Fields<K>, caller: Partial<Caller> = {}): Token {
    const token = ++this.#tokens
    this.#open.add(token)
    const request = { kind, ...fields } as GroupRequest
    this.take(
      this.shard.handle(
        request,
        { clientId: 'client', clientHost: '/127.0.0.1', randomId: this.randomId(), ...caller },
        token,
        this.context,
      ),
    )
    return token
  }

  /** The response, if it has arrived. */
  answer<K extends RequestKind>(_kind: K, token: Token): GroupApis[K][1] | undefined {
    return this.#answers.get(token)
  }

  /** Whether the request was lost because its coordinator failed. */
  isLost(token: Token): boolean {
    return !this.#open.has(token) && !this.#answers.has(token)
  }

  /** The response of a read-only request, including uncommitted state. */
  peek<K extends RequestKind>(kind: K, fields: Fields<K>, shard: Shard = this.shard): GroupApis[K][1] {
    const request = { kind, ...fields } as GroupRequest
    const {
      records,
      replies: [reply],
    } = shard.handle(request, { clientId: '', clientHost: '/', randomId: 'none' }, ++this.#tokens, this.context)
    assert(records.length === 0 && reply !== undefined, `${kind} is not read-only`)
    return reply.answer
  }

  /** Sends a request and returns its immediate response. */
  request<K extends RequestKind>(kind: K, fields: Fields<K>, caller: Partial<Caller> = {}): GroupApis[K][1] {
    const response = this.answer(kind, this.send(kind, fields, caller))
    assert(response !== undefined, `${kind} got no immediate response`)
    return response
  }

  /** Pending requests. */
  get waiting(): readonly Token[] {
    return [...this.#open]
  }

  /** Advances the clock and runs expired timers. */
  pass(ms: number): void {
    const endMs = this.#monotonicMs + ms
    for (let turns = 0; ; turns++) {
      const nextMs = this.shard.nextDeadlineMs
      if (nextMs === undefined || nextMs > endMs) break
      assert(turns < 100_000, 'timers keep starting new timers')
      this.#moveTo(Math.max(nextMs, this.#monotonicMs))
      this.take(this.shard.tick(this.context))
    }
    this.#moveTo(endMs)
  }

  #moveTo(monotonicMs: number): void {
    this.#wallMs += monotonicMs - this.#monotonicMs
    this.#monotonicMs = monotonicMs
  }

  /** Creates a topic or changes its partition count. */
  topic(name: string, partitions: number): TopicId {
    const id =
      this.#topics.get(name)?.id ??
      Buffer.from(`topic ${String(this.#topicsMade++).padStart(10, '0')}`).toString('base64url')
    this.#topics.set(name, { id, partitions })
    this.#version++
    this.take(this.shard.metadataChanged([], this.context))
    return id
  }

  deleteTopics(...names: string[]): void {
    for (const name of names) this.#topics.delete(name)
    this.#version++
    this.take(this.shard.metadataChanged(names, this.context))
  }

  /** Deletes and recreates a topic before the shard learns of the deletion. */
  recreateTopic(name: string, partitions: number): TopicId {
    const id = Buffer.from(`topic ${String(this.#topicsMade++).padStart(10, '0')}`).toString('base64url')
    this.#topics.set(name, { id, partitions })
    this.#version++
    this.take(this.shard.metadataChanged([name], this.context))
    return id
  }

  topicIds(): ReadonlyMap<string, TopicId> {
    return new Map(Array.from(this.#topics, ([name, { id }]) => [name, id]))
  }

  partitionsOf(name: string): number {
    return this.#topics.get(name)?.partitions ?? 0
  }

  /** Commits the log up to `end`, and sends the responses that wait for it. */
  commitLog(end = this.log.length): void {
    assert(end === this.#committed || this.#ends.includes(end), 'batches are committed as a whole')
    this.#committed = end
    this.#ends = this.#ends.filter((batchEnd) => batchEnd > end)
    const ready = this.#held.filter((reply) => reply.end <= this.#committed)
    this.#held = this.#held.filter((reply) => reply.end > this.#committed)
    for (const { token, answer: response } of ready) this.#give(token, response)
  }

  /** The positions up to which the log can be committed, or truncated when the coordinator fails. */
  get ends(): readonly number[] {
    return [this.#committed, ...this.#ends]
  }

  /** A new coordinator loads the log, perhaps without its last batches. Pending requests are lost. */
  reload(end = this.log.length): void {
    assert(this.ends.includes(end), 'committed records and whole batches stay')
    this.#open.clear()
    this.#held = []
    this.log.length = end
    this.#ends = this.#ends.filter((batchEnd) => batchEnd <= end)
    this.shard = this.replayed()
    this.take(this.shard.loaded(this.context))
  }

  /** Compacts the committed part of the log. */
  compactLog(): void {
    const before = this.log.length
    this.log = compacted(this.log, this.#committed)
    const gone = before - this.log.length
    this.#committed -= gone
    this.#ends = this.#ends.map((end) => end - gone)
  }

  /** A shard that has replayed the log, without its timers. */
  replayed(log: readonly LogRecord[] = this.log): Shard {
    const shard = this.#empty()
    log.forEach(({ key, value, producerId, outcome }, offset) => {
      if (producerId !== undefined && outcome !== undefined) return shard.endTransaction?.(producerId, outcome)
      const read = decodeRecord(key, value)
      assert(read.kind === 'record', `record ${offset} cannot be decoded: ${read.kind}`)
      shard.replay(read.record, offset, producerId)
    })
    return shard
  }

  /** Appends a transaction marker. */
  endTransaction(producerId: ProducerId, outcome: TransactionOutcome): void {
    this.log.push({ key: Buffer.alloc(0), value: null, producerId, outcome })
    this.#ends.push(this.log.length)
    this.shard.endTransaction?.(producerId, outcome)
    if (this.isReplicated) this.commitLog()
  }

  randomId(): string {
    return Buffer.from(`id ${String(this.#ids++).padStart(13, '0')}`).toString('base64url')
  }

  /** Appends the records of a result, and sends its responses. */
  take(step: CoordinatorResult): void {
    for (const record of step.records) this.#append(record, step.transaction?.producerId)
    if (step.records.length > 0) this.#ends.push(this.log.length)
    if (this.isReplicated) this.commitLog()
    for (const { token, answer: response, when } of step.replies) {
      assert(this.#open.has(token), `a response to ${token}, which is not pending`)
      if (when === 'now' || this.log.length <= this.#committed) this.#give(token, response)
      else this.#held.push({ end: this.log.length, token, answer: response })
    }
    if (this.keepsSteps) this.steps.push(step)
  }

  #give(token: Token, response: GroupResponse): void {
    this.#open.delete(token)
    this.#answers.set(token, response)
  }

  #append(record: CoordinatorRecord, producerId: ProducerId | undefined): void {
    const bytes = encodeRecord(record)
    const read = decodeRecord(bytes.key, bytes.value)
    // Without a message, so that the error shows the difference.
    deepStrictEqual(read, { kind: 'record', record })
    this.log.push(producerId === undefined ? bytes : { ...bytes, producerId })
  }
}

/**
 * Compacts the first `end` records, stopping at the first record of an open transaction. Aborted records are removed.
 * The last remaining record of each key is kept, as are markers and some tombstones.
 */
export function compacted(log: readonly LogRecord[], end: number): LogRecord[] {
  const outcomes = outcomesBelow(log, end)
  const firstOpen = log.findIndex(({ producerId }, index) => producerId !== undefined && outcomes[index] === undefined)
  const stable = firstOpen < 0 ? end : Math.min(end, firstOpen)
  const last = new Map<string, number>()
  log.slice(0, stable).forEach(({ key }, index) => {
    if (outcomes[index] !== 'abort') last.set(key.toString('latin1'), index)
  })
  const isKept = ({ key, value, outcome }: LogRecord, index: number): boolean =>
    outcome !== undefined || (last.get(key.toString('latin1')) === index && (value !== null || index % 2 === 0))
  return log.filter((record, index) => index >= stable || isKept(record, index))
}

/**
 * Returns the outcome of each record's transaction before `end`. It is undefined for open transactions and for
 * non-transactional records.
 */
function outcomesBelow(log: readonly LogRecord[], end: number): readonly (TransactionOutcome | undefined)[] {
  const next = new Map<ProducerId, TransactionOutcome>()
  const outcomes: (TransactionOutcome | undefined)[] = []
  for (let index = end - 1; index >= 0; index--) {
    const { producerId, outcome } = log[index] as LogRecord
    if (producerId === undefined) continue
    if (outcome !== undefined) next.set(producerId, outcome)
    outcomes[index] = next.get(producerId)
  }
  return outcomes
}
