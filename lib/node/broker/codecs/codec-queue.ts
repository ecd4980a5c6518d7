/** Shares the codec thread between connections. The limits on requests in flight also bound this queue. */
import type { Clock, Logger } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { Later } from '../../../io/later.ts'
import type { ProduceRequest } from '../types.ts'
import { FairQueue } from './fair-queue.ts'
import { type CodecJobs, type CodecRequest, type CodecResponse, runCodecJob } from './jobs.ts'

/** A thread that calls `runCodecJob`. */
export interface CodecThread {
  /** Rejects only if the thread itself has failed. */
  run(request: CodecRequest, transfer: readonly ArrayBuffer[]): Promise<CodecResponse>
}

/** Dependencies of a `CodecQueue`. */
export interface CodecQueueDeps {
  /** The thread for large codec jobs. Without it, they run on the event loop, in later turns. */
  readonly codecThread?: CodecThread | undefined
  readonly clock: Clock
  readonly logger: Logger
}

interface QueuedJob {
  readonly owner: object
  readonly request: CodecRequest
  readonly usage: ProduceRequest['usage']
  readonly outcome: Later<unknown>
}

/** The number of jobs in flight. With two, the thread stays busy while the first result returns to the event loop. */
const maxInFlight = 2
/** The backoff before a thread that has failed is retried. */
const backoffMs: Millis = 60_000

/** The large codec jobs of a broker. */
export class CodecQueue {
  readonly #deps: CodecQueueDeps
  readonly #queue = new FairQueue<QueuedJob>()
  #inFlight = 0
  #retryAt: Millis = -Infinity

  constructor(deps: CodecQueueDeps) {
    this.#deps = deps
  }

  /**
   * Queues a job, and charges its time to `owner`, usually a connection. The batch must stay valid until the job ends.
   */
  run<Job extends keyof CodecJobs>(
    owner: object,
    job: Job,
    batch: Buffer,
    input: Parameters<CodecJobs[Job]>[1],
    usage?: QueuedJob['usage'],
  ): Later<ReturnType<CodecJobs[Job]>> {
    const outcome = new Later<ReturnType<CodecJobs[Job]>>()
    this.#queue.add(owner, { owner, request: { job, batch, input }, usage, outcome })
    if (this.#inFlight < maxInFlight) void this.#drain()
    return outcome
  }

  async #drain(): Promise<void> {
    this.#inFlight++
    for (let job = this.#queue.take(); job !== undefined; job = this.#queue.take()) {
      const response = await this.#execute(job.request)
      this.#queue.charge(job.owner, response.ms)
      job.usage?.addWork(response.ms)
      if ('error' in response) job.outcome.reject(response.error)
      else job.outcome.resolve(response.result)
      // Let the owner queue its next job, which it does in a microtask. Otherwise, the next owner's turn would start
      // early.
      await Promise.resolve()
    }
    this.#inFlight--
  }

  async #execute(request: CodecRequest): Promise<CodecResponse> {
    const { codecThread, clock, logger } = this.#deps
    if (codecThread !== undefined && clock.monotonic() >= this.#retryAt) {
      try {
        // Copy the batch, because posting a view to a thread would clone the whole underlying buffer.
        const batch = new Uint8Array(request.batch)
        return await codecThread.run({ ...request, batch }, [batch.buffer])
      } catch (error) {
        this.#retryAt = clock.monotonic() + backoffMs
        logger.warn({ err: error, backoffMs }, 'the codec thread failed, so compressed batches may delay other clients')
      }
    }
    await new Promise<void>((resolve) => setImmediate(resolve))
    return runCodecJob(request, clock)
  }
}
