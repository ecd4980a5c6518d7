/**
 * The writers of a run: idempotent producers with acks=all, each with a constant rate per partition. Records are
 * retried until the run ends, so an outcome can be unknown only at the end of the run.
 */
import type { Cluster } from '../../client/cluster.ts'
import { ResponseError, ClientError } from '../../client/errors.ts'
import { BatchingProducer } from '../../client/producer/producer.ts'
import { type ErrorName, messageOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import { answerTimeoutMs } from './clients.ts'
import { encodeValue } from './core/record-value.ts'
import type { Job, JobContext } from './job.ts'
import type { Recorder } from './recorder.ts'
import { delay } from '../../io/delay.ts'

export const producers = 2

/** The settings of the producers. */
interface WorkloadOptions {
  /** Records per second over all producers and partitions. */
  readonly rate: number
  /** With 1, the producers wait only for the leader, and are not idempotent. */
  readonly acks: 1 | -1
  /** Whether the first producer times out early, so that it retries batches that the leader has already stored. */
  readonly provokesRetries: boolean
}

/** Errors that prove that a record was not stored. */
const certainErrors: ReadonlySet<ErrorName> = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'INVALID_REQUIRED_ACKS',
  'POLICY_VIOLATION',
  'TOPIC_AUTHORIZATION_FAILED',
  'CLUSTER_AUTHORIZATION_FAILED',
])

/** The maximum number of records in flight, per producer and partition. */
const maxInFlight = 500

const earlyTimeoutMs: Millis = 200

interface Lane {
  readonly producer: number
  readonly partition: number
  readonly out: BatchingProducer
  nextSeq: number
  unanswered: number
  /** The number of records that are due, including fractions. */
  credit: number
  lastAckAt: Millis
}

/** The producers of one run. */
export class Workload implements Job {
  readonly #options: WorkloadOptions & JobContext
  readonly #recorder: Recorder
  readonly #clock: Clock
  readonly #lanes: readonly Lane[]
  #timer: Timer | undefined
  #tickedAt: Millis

  /** Starts sending. */
  static async start(options: WorkloadOptions, context: JobContext): Promise<Workload> {
    const clusters = Array.from({ length: producers }, () => context.newClient())
    // Some brokers may not know the new topic yet.
    for (const cluster of clusters)
      await cluster.retry(
        context.recoveryMs,
        () => cluster.topic(context.topic),
        () => true,
      )
    return new Workload(clusters, { ...context, ...options })
  }

  private constructor(clusters: readonly Cluster[], options: WorkloadOptions & JobContext) {
    this.#options = options
    this.#recorder = options.recorder
    this.#clock = options.clock
    this.#lanes = clusters.flatMap((cluster, producer) => {
      const requestTimeoutMs = options.provokesRetries && producer === 0 ? earlyTimeoutMs : answerTimeoutMs
      const settings = {
        acks: options.acks,
        lingerMs: 5,
        batchBytes: 64 * 1024,
        requestTimeoutMs,
        responseGraceMs: answerTimeoutMs + 500 - requestTimeoutMs,
        deliveryTimeoutMs: 600_000,
      }
      const out = new BatchingProducer(cluster, settings)
      return Array.from({ length: options.partitions }, (_, partition) => ({
        producer,
        partition,
        out,
        nextSeq: 0,
        unanswered: 0,
        credit: 0,
        lastAckAt: -Infinity,
      }))
    })
    this.#tickedAt = this.#clock.monotonic()
    this.#tick()
  }

  obstacle(sinceMs: Millis): string | undefined {
    const hasWritten = this.#lanes.every(({ lastAckAt }) => lastAckAt > sinceMs)
    return hasWritten ? undefined : 'some partitions have not acknowledged a record'
  }

  async drain(): Promise<void> {
    this.stop()
    const inFlight = (): number => this.#lanes.reduce((sum, { unanswered }) => sum + unanswered, 0)
    const deadline = this.#clock.monotonic() + this.#options.recoveryMs
    while (inFlight() > 0 && this.#clock.monotonic() <= deadline)
      await delay(this.#clock, this.#options.pace.recoveryPollMs)
    this.#recorder.flush(true)
    if (inFlight() === 0) return
    this.#recorder.add({ e: 'unsettled', t: this.#recorder.now() })
    throw new Error(`${inFlight()} records still have no outcome`)
  }

  /** Stops sending. The outcomes of records in flight are still recorded. */
  stop(): void {
    this.#timer?.cancel()
  }

  #tick(): void {
    const now = this.#clock.monotonic()
    const { rate, pace } = this.#options
    const due = pace.recordsPerWrite ?? (rate * (now - this.#tickedAt)) / 1000 / this.#lanes.length
    this.#tickedAt = now
    for (const lane of this.#lanes) {
      // Records that could not be sent in time are skipped, so that the rate stays constant.
      lane.credit = Math.min(lane.credit + due, 20)
      for (; lane.credit >= 1; lane.credit--) if (lane.unanswered < maxInFlight) this.#send(lane)
    }
    this.#recorder.flush()
    this.#timer = this.#clock.after(pace.writeDelayMs(), () => this.#tick())
  }

  #send(lane: Lane): void {
    const { producer, partition } = lane
    const name = { producer, partition, seq: lane.nextSeq++ }
    this.#recorder.sent(name)
    lane.unanswered++
    lane.out.send(this.#options.topic, { partition, key: null, value: encodeValue(name) }).then(
      ({ offset }) => {
        lane.unanswered--
        lane.lastAckAt = this.#recorder.now()
        this.#recorder.acked(name, offset)
      },
      (error: unknown) => {
        lane.unanswered--
        // The run has ended. Without an event in the history, the record's outcome is correctly treated as unknown.
        if (error instanceof ClientError && error.kind === 'stopped') return
        const errorName = error instanceof ResponseError ? error.error : undefined
        const text = errorName ?? messageOf(error)
        this.#recorder.failed(name, text, errorName !== undefined && certainErrors.has(errorName))
      },
    )
  }
}
