/** The public share consumer. */
import { inspect } from 'node:util'
import type { Millis } from '../../common/ids.ts'
import { maxReasonLength } from '../../common/share-groups.ts'
import { warn } from '../../common/system-deps.ts'
import type { Cluster } from '../cluster.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { InvalidRecordError } from '../errors.ts'
import { type Delivery, describe, type Verdict } from '../share/delivery.ts'
import { ShareWorker } from '../share/share-worker.ts'
import { checkOptions } from './check-options.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import { closeWaitMs } from './for-each.ts'
import { Lifetime } from './lifetime.ts'
import { openCluster } from './open-cluster.ts'
import { rawRecords, RecordDecoder } from './record-decoder.ts'
import type { ShareConsumerOptions, ShareRecord } from './share-consumer-options.ts'
import { warningsFor } from './warnings.ts'

const warningIntervalMs: Millis = 10_000
const maxConcurrency = 100_000

/**
 * Consumes a topic as a work queue (a share group). Many consumers can read the same partitions, and each record is
 * locked, acknowledged and retried individually. Records can arrive out of order, and more than once.
 */
export class ShareConsumer<Key = Buffer, Value = Buffer, Header = string> implements AsyncDisposable {
  readonly #options: ShareConsumerOptions<Key, Value, Header>
  readonly #cluster: Cluster
  readonly #lifetime: Lifetime
  readonly #decoder: RecordDecoder<Key, Value, Header>
  #worker: ShareWorker | undefined
  /** Resolves when the worker has left the group, whether or not it has failed. */
  #stopped: Promise<void> = Promise.resolve()
  #warnedAt: Millis = -Infinity

  /** Creates the consumer. It joins the group when `forEach` is called. */
  constructor(options: ShareConsumerOptions<Key, Value, Header>) {
    checkOptions(options)
    checkShareOptions(options)
    this.#options = options
    this.#cluster = openCluster(options)
    this.#decoder = new RecordDecoder(options)
    const drain = (): Promise<void> => {
      this.#worker?.drain()
      return this.#stopped
    }
    const end = async (): Promise<void> => {
      const timer = this.#cluster.deps.clock.after(closeWaitMs, () => this.#worker?.abandon())
      await drain()
      timer.cancel()
      this.#cluster.close()
    }
    this.#lifetime = new Lifetime(options.signal, end, drain)
  }

  /**
   * Calls `work` for each record, for up to `concurrency` records at a time. The record is accepted when `work` returns
   * and released for another attempt when it throws, unless it has called `accept`, `release` or `reject` itself. The
   * consumer renews the lock meanwhile, if the broker allows that. Resolves when the consumer is closed. Throws
   * KafkaError.
   */
  async forEach(
    work: (record: ShareRecord<Key, Value, Header>) => unknown,
    { concurrency = 1 }: { readonly concurrency?: number } = {},
  ): Promise<void> {
    if (typeof work !== 'function') throw new TypeError('work must be a function. Call forEach((record) => …).')
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > maxConcurrency)
      throw new RangeError(`concurrency must be an integer from 1 to ${maxConcurrency}, not ${concurrency}.`)
    const { groupId, topics, signal, clientRack, onRetry = warningsFor(this.#cluster.deps.clock) } = this.#options
    const { fetchMaxWaitMs = 500, fetchMaxBytes = 16 * 1024 * 1024, maxProcessingMs = 300_000 } = this.#options
    if (signal?.aborted === true) return this.close()
    this.#lifetime.assertOpen()
    if (this.#worker !== undefined) throw new TypeError('forEach is already running. Raise its concurrency instead.')
    const worker = new ShareWorker(this.#cluster, {
      groupId,
      topics,
      rackId: clientRack,
      concurrency,
      maxWaitMs: fetchMaxWaitMs,
      maxBytes: fetchMaxBytes,
      maxProcessingMs,
      onRetry,
      onLockLost: this.#options.onRetry ?? (({ message }) => warn(message)),
      handle: (delivery, decide) =>
        this.#handle(delivery, decide, work).catch((error: unknown) => {
          decide({ type: 'release', reason: reasonOf(error) })
          worker.fail(error)
        }),
    })
    this.#worker = worker
    const running = this.#lifetime.during(() => worker.run())
    this.#stopped = running.catch(() => undefined)
    await running.finally(() => this.close())
  }

  /**
   * Stops fetching, sends the remaining acknowledgements and leaves the group. Running handlers get one second to
   * finish, and then their records are released. For a graceful shutdown that gives them their full `maxProcessingMs`,
   * abort the `signal` option instead.
   */
  close(): Promise<void> {
    return this.#lifetime.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /**
   * Decodes and processes one record. Rejects only if `onError` or `onInvalid` throws, or if a codec's schema registry
   * is unavailable.
   */
  async #handle(
    delivery: Delivery,
    decide: (verdict: Verdict) => void,
    work: (record: ShareRecord<Key, Value, Header>) => unknown,
  ): Promise<void> {
    const { onInvalid, onError } = this.#options
    const raw = delivery.record as ConsumedRecord
    const acknowledge = (type: Verdict['type'], reason?: unknown): Promise<boolean> => {
      decide({ type, reason: reasonOf(reason) })
      return delivery.confirmation
    }
    const loading = this.#decoder.loadSchemas(raw)
    if (loading !== undefined) await loading
    let record: ShareRecord<Key, Value, Header>
    try {
      const decoded = Object.assign(this.#decoder.decode(delivery.partition, raw), {
        deliveryCount: delivery.offsets.deliveryCount,
        accept: () => acknowledge('accept'),
        release: (reason?: unknown) => acknowledge('release', reason),
        reject: (reason?: unknown) => acknowledge('reject', reason),
      })
      // A signal is expensive to create, and most handlers never use it.
      record = Object.defineProperty(decoded, 'signal', { get: () => delivery.signal }) as typeof record
    } catch (error) {
      if (!(error instanceof InvalidRecordError)) throw error
      if (onInvalid === undefined) this.#warn(`${error.message} (The record is rejected.)`)
      else await onInvalid(error, rawRecords.decode(delivery.partition, raw))
      return decide({ type: 'reject', reason: reasonOf(error.cause) })
    }
    try {
      await work(record)
      decide({ type: 'accept' })
    } catch (error) {
      decide({ type: 'release', reason: reasonOf(error) })
      if (onError !== undefined) onError(error, record)
      else this.#warn(`Attempt ${record.deliveryCount} to process ${describe([delivery])} failed: ${textOf(error)}`)
    }
  }

  #warn(message: string): void {
    const now = this.#cluster.deps.clock.monotonic()
    if (now - this.#warnedAt < warningIntervalMs) return
    this.#warnedAt = now
    warn(message)
  }
}

function reasonOf(reason: unknown): string | undefined {
  return reason === undefined ? undefined : textOf(reason).slice(0, maxReasonLength)
}

/** Converts any thrown value to text. It uses `inspect`, because `String` throws for some objects. */
function textOf(reason: unknown): string {
  const message = reason instanceof Error ? reason.message : reason
  return typeof message === 'string' ? message : inspect(message, { breakLength: Infinity })
}

/** Rejects consumer options that a share consumer would otherwise ignore, although they change what is delivered. */
function checkShareOptions({
  groupId,
  topics,
  autoOffsetReset,
  isolation,
}: ConsumerOptions<unknown, unknown, unknown>): void {
  if (groupId === undefined || groupId === '')
    throw new TypeError('groupId is missing: expected the name of a share group.')
  if (!Array.isArray(topics) || topics.length === 0)
    throw new TypeError('topics must list at least one topic name. Share groups do not support regular expressions.')
  const groupConfig = (option: string, setting: string): TypeError =>
    new TypeError(`${option} is not an option of a share consumer. Set the group config ${setting} instead.`)
  if (autoOffsetReset !== undefined) throw groupConfig('autoOffsetReset', 'share.auto.offset.reset')
  if (isolation !== undefined) throw groupConfig('isolation', 'share.isolation.level')
}
