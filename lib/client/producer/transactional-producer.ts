/**
 * Runs the transactions of one transactional id sequentially (KIP-98). If the cluster has `transaction.version` 2, each
 * transaction gets a new producer epoch, and leaders add partitions to it implicitly (KIP-890). Otherwise this client
 * adds the partitions, and bumps the epoch after each abort so that late batches are rejected.
 */
import { errorName } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { initProducerId } from '../../protocol/schemas/22-init-producer-id.ts'
import { addOffsetsToTxn } from '../../protocol/schemas/25-add-offsets-to-txn.ts'
import { addPartitionsToTxn } from '../../protocol/schemas/24-add-partitions-to-txn.ts'
import { endTxn } from '../../protocol/schemas/26-end-txn.ts'
import { txnOffsetCommit } from '../../protocol/schemas/28-txn-offset-commit.ts'
import type { Cluster } from '../cluster.ts'
import { KafkaError, type TransactionRemedy, TransactionError } from '../errors.ts'
import { GroupCoordinator, groupErrorOf } from '../group-coordinator.ts'
import { withTimeLimit } from '../time-limit.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { ProducerIdentity } from './batch-queue.ts'
import { BatchingProducer, type ProducerOptions } from './producer.ts'

/** An offset that a transaction commits. */
export interface OffsetInTransaction extends NamedPartition {
  readonly offset: number
  /** Leader epoch of the previous record, or -1 if it is unknown. */
  readonly leaderEpoch?: number
  readonly metadata?: string
}

/** The consumer whose offsets a transaction commits. The group coordinator verifies its membership. */
export interface GroupMember {
  readonly groupId: string
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly generationId: number
}

/** The first API versions in which leaders add partitions implicitly and EndTxn returns the next epoch. */
const ownEpochs = { offsetCommit: 5, endTxn: 5 } as const
/** The last API versions in which the client adds partitions itself. */
const sharedEpochs = { produce: 11, addPartitions: 3, offsetCommit: 4, endTxn: 4 } as const

const fatalErrors: ReadonlySet<KafkaError['code']> = new Set([
  'PRODUCER_FENCED',
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TRANSACTION_TIMEOUT',
  'UNSUPPORTED_VERSION',
  'CLIENT_CLOSED',
])

/** EndTxn errors that prove that the transaction was not committed. */
const notCommittedErrors: ReadonlySet<KafkaError['code']> = new Set(['INVALID_TXN_STATE', 'TRANSACTION_ABORTABLE'])

/** Whether the cluster supports transactions. Throws ClientError. */
export async function hasTransactions(cluster: Cluster): Promise<boolean> {
  return (await cluster.anyBroker()).supports(txnOffsetCommit, 0)
}

/** A transactional producer. A newer instance with the same transactional id fences it. */
export class TransactionalProducer {
  readonly #cluster: Cluster
  readonly #transactionalId: string
  readonly #timeoutMs: Millis
  readonly #retryMs: Millis
  readonly #options: Partial<ProducerOptions>
  readonly #coordinator: GroupCoordinator
  #identity: ProducerIdentity | undefined
  /** Whether InitProducerId must be sent before the next transaction. */
  #needsEpoch = true
  /**
   * Serializes InitProducerId requests, because a delayed request that arrived after a newer request would fence this
   * producer.
   */
  #gettingEpoch: Promise<void> = Promise.resolve()
  #hasOwnEpochs = false
  #producer: BatchingProducer | undefined
  #isOpen = false
  /** Partitions and groups of the open transaction. */
  readonly #joined = new Set<string>()
  /** The error from a failed record or request. Once it is set, the open transaction cannot be committed. */
  #failure: Error | undefined
  /** Set when no more transactions are possible, because a commit's outcome is unknown or the producer was fenced. */
  #fatal: TransactionError | undefined
  readonly #groups = new Map<string, GroupCoordinator>()

  /** The cluster aborts a transaction that is open for `timeoutMs`. Requests are retried for `retryMs`. */
  constructor(
    cluster: Cluster,
    transactionalId: string,
    timeoutMs: Millis,
    options: Partial<ProducerOptions>,
    retryMs = timeoutMs,
  ) {
    this.#cluster = cluster
    this.#transactionalId = transactionalId
    this.#timeoutMs = timeoutMs
    this.#retryMs = retryMs
    this.#options = options
    this.#coordinator = new GroupCoordinator(cluster, transactionalId, 'main', 'transaction')
  }

  /** Whether a transaction has begun and not ended. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  /**
   * Fences earlier producers with this id, which aborts the transaction that they have left open. The first `begin`
   * does this too. Throws TransactionError.
   */
  async initialize(): Promise<void> {
    if (this.#identity !== undefined) return
    await this.#getEpoch().catch((error: unknown) => {
      throw transactionError(error)
    })
  }

  /** Begins a transaction, and returns the producer for its records. Throws TransactionError. */
  async begin(): Promise<BatchingProducer> {
    if (this.#fatal !== undefined) throw this.#fatal
    if (this.#isOpen) throw new TypeError('The previous transaction is still open: commit or abort it first.')
    this.#isOpen = true
    try {
      if (this.#needsEpoch) await this.#getEpoch()
    } catch (error) {
      this.#isOpen = false
      throw transactionError(error)
    }
    this.#joined.clear()
    this.#failure = undefined
    return (this.#producer ??= this.#newProducer())
  }

  /** Commits a consumer group's offsets as part of the transaction. Throws TransactionError. */
  async sendOffsets(offsets: readonly OffsetInTransaction[], member: GroupMember): Promise<void> {
    await this.#inTransaction(async (identity) => {
      const { groupId, memberId, groupInstanceId, generationId } = member
      const transactionalId = this.#transactionalId
      const producer = { transactionalId, producerId: identity.id, producerEpoch: identity.epoch }
      const key = `group ${groupId}`
      if (!this.#hasOwnEpochs && !this.#joined.has(key))
        await this.#request({ api: addOffsetsToTxn, input: { ...producer, groupId }, errorOf: codeOf })
      this.#joined.add(key)
      const topics = Array.from(groupByTopic(offsets), ([name, ofTopic]) => ({
        name,
        partitions: ofTopic.map(({ partition, offset, leaderEpoch = -1, metadata = '' }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedLeaderEpoch: leaderEpoch,
          committedMetadata: metadata,
        })),
      }))
      await this.#group(groupId).requestWithRetry(
        {
          api: txnOffsetCommit,
          input: { ...producer, groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: generationId, topics },
          maxVersion: this.#hasOwnEpochs ? ownEpochs.offsetCommit : sharedEpochs.offsetCommit,
          errorOf: (response) => {
            const errors = response.topics.flatMap(({ name: topic, partitions }) =>
              partitions.map(({ errorCode: code }) => ({ code, refused: { topic, operation: 'read' as const } })),
            )
            const code = groupErrorOf(errors.map((error) => error.code))
            return code === 0 ? (errors.find((error) => error.code !== 0) ?? { code }) : { code }
          },
        },
        this.#retryMs,
      )
    })
  }

  /** Prevents the commit of the open transaction, and returns the error that `commit` will throw. */
  fail(error: KafkaError): TransactionError {
    return transactionError((this.#failure ??= error))
  }

  #group(groupId: string): GroupCoordinator {
    let group = this.#groups.get(groupId)
    if (group === undefined) this.#groups.set(groupId, (group = new GroupCoordinator(this.#cluster, groupId)))
    return group
  }

  /**
   * Flushes and commits. Throws TransactionError: with remedy `abort`, the transaction is still open; with `close`, it
   * may or may not have been committed.
   */
  async commit(): Promise<void> {
    await this.#inTransaction(async () => {
      await this.#producer?.flush()
      if (this.#failure !== undefined) throw this.#failure
      try {
        await this.#end(true)
      } catch (error) {
        if (!(error instanceof KafkaError) || notCommittedErrors.has(error.code)) throw error
        if (await this.#wasAbortedByTimeout(error)) throw new TransactionError(error, 'abort')
        this.#isOpen = false
        throw (this.#fatal = new TransactionError(error, 'close'))
      }
    })
    this.#isOpen = false
  }

  /**
   * Returns whether the coordinator aborted the transaction because it timed out. A timeout and a newer producer both
   * cause PRODUCER_FENCED, but only a newer producer also makes an abort fail.
   */
  async #wasAbortedByTimeout({ code }: KafkaError): Promise<boolean> {
    if (code !== 'PRODUCER_FENCED' || !this.#hasOwnEpochs) return false
    return this.#end(false).then(
      () => true,
      () => false,
    )
  }

  /** Tries to abort an open transaction. If that fails, the coordinator aborts it after its timeout. */
  async close(): Promise<void> {
    await this.abort().catch((error: unknown) => {
      if (!(error instanceof TransactionError)) throw error
    })
  }

  /** Discards unsent records and aborts the transaction. Throws TransactionError with remedy `close`. */
  async abort(): Promise<void> {
    if (!this.#isOpen) return
    await this.#producer?.discard()
    this.#needsEpoch = true
    this.#producer = undefined
    try {
      await this.#end(false)
    } catch (error) {
      // Other errors are harmless: the coordinator has already aborted the transaction, or will at the next epoch bump.
      const failure = transactionError(error)
      if (failure.remedy === 'close') throw (this.#fatal = failure)
    } finally {
      this.#isOpen = false
    }
  }

  async #inTransaction(work: (identity: ProducerIdentity) => Promise<void>): Promise<void> {
    if (!this.#isOpen || this.#identity === undefined) throw new TypeError('The transaction has ended.')
    try {
      await work(this.#identity)
    } catch (error) {
      throw transactionError((this.#failure ??= error as Error))
    }
  }

  /** Requests a producer epoch, within the producer's timeouts even if a broker hangs. */
  #getEpoch(): Promise<void> {
    const limitMs = Math.min(this.#retryMs, this.#options.deliveryTimeoutMs ?? Infinity)
    const getting = this.#gettingEpoch.then(() => (this.#needsEpoch ? this.#requestEpoch() : undefined))
    this.#gettingEpoch = getting.catch(() => undefined)
    const message = `The transaction could not begin within ${limitMs} ms.`
    return withTimeLimit(this.#cluster.deps.clock, limitMs, message, getting)
  }

  /** Sends InitProducerId, which also aborts any transaction that this id has left open. */
  async #requestEpoch(): Promise<void> {
    const { id: producerId, epoch: producerEpoch } = this.#identity ?? { id: -1, epoch: -1 }
    const input = {
      transactionalId: this.#transactionalId,
      transactionTimeoutMs: this.#timeoutMs,
      producerId,
      producerEpoch,
    }
    const response = await this.#request({ api: initProducerId, input, errorOf: codeOf })
    const connection = await this.#coordinator.connection()
    this.#identity = { id: response.producerId, epoch: response.producerEpoch }
    this.#hasOwnEpochs =
      connection.finalizedLevel('transaction.version') >= 2 && connection.supports(endTxn, ownEpochs.endTxn)
    this.#needsEpoch = false
    this.#producer = undefined
  }

  async #end(committed: boolean): Promise<void> {
    const identity = this.#identity
    if (identity === undefined || this.#joined.size === 0) return
    const input = {
      transactionalId: this.#transactionalId,
      producerId: identity.id,
      producerEpoch: identity.epoch,
      committed,
    }
    const maxVersion = this.#hasOwnEpochs ? ownEpochs.endTxn : sharedEpochs.endTxn
    const response = await this.#request({ api: endTxn, input, maxVersion, errorOf: codeOf })
    if (!this.#hasOwnEpochs) return
    this.#identity = { id: response.producerId, epoch: response.producerEpoch }
    this.#needsEpoch = false
    this.#producer = undefined
  }

  readonly #request: GroupCoordinator['request'] = (request) =>
    this.#coordinator.requestWithRetry(request, this.#retryMs)

  #newProducer(): BatchingProducer {
    const { onOutcome } = this.#options
    return new BatchingProducer(this.#cluster, {
      ...this.#options,
      acks: -1,
      idempotent: true,
      transaction: {
        transactionalId: this.#transactionalId,
        identity: this.#identity as ProducerIdentity,
        maxVersion: this.#hasOwnEpochs ? undefined : sharedEpochs.produce,
        includes: (partition) => this.#joined.has(partitionKey(partition)),
        join: (partitions) => this.#join(partitions),
      },
      onOutcome: (outcome) => {
        this.#failure ??= outcome.error
        onOutcome?.(outcome)
      },
    })
  }

  async #join(partitions: readonly NamedPartition[]): Promise<void> {
    const { id, epoch } = this.#identity as ProducerIdentity
    const topics = Array.from(groupByTopic(partitions), ([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition }) => partition),
    }))
    if (!this.#hasOwnEpochs)
      await this.#request({
        api: addPartitionsToTxn,
        input: {
          v3AndBelowTransactionalId: this.#transactionalId,
          v3AndBelowProducerId: id,
          v3AndBelowProducerEpoch: epoch,
          v3AndBelowTopics: topics,
        },
        maxVersion: sharedEpochs.addPartitions,
        errorOf: ({ resultsByTopicV3AndBelow: results }) => {
          const errors = results.flatMap(({ name: topic, resultsByPartition }) =>
            resultsByPartition.map(({ partitionErrorCode: code }) => ({
              code,
              refused: { topic, operation: 'write' as const },
            })),
          )
          // OPERATION_NOT_ATTEMPTED only means that another partition failed.
          const isCause = (code: number): boolean => code !== 0 && errorName(code) !== 'OPERATION_NOT_ATTEMPTED'
          return errors.find(({ code }) => isCause(code)) ?? { code: 0 }
        },
      })
    for (const partition of partitions) this.#joined.add(partitionKey(partition))
  }
}

function codeOf({ errorCode }: { readonly errorCode: number }): { readonly code: number } {
  return { code: errorCode }
}

function transactionError(error: unknown): TransactionError {
  if (error instanceof TransactionError) return error
  if (!(error instanceof KafkaError)) throw error
  const remedy: TransactionRemedy = fatalErrors.has(error.code) ? 'close' : 'abort'
  return new TransactionError(error, remedy)
}
