/**
 * Sends the ISR changes of this node's leaders to the controller (AlterPartition, KIP-497). One request is in flight at
 * a time, and it contains the changes since the previous request. An accepted change takes effect when it arrives as
 * metadata.
 */
import { ApiError } from '../../../common/errors.ts'
import { type BrokerEpoch, type Millis, type NodeId, partitionKey } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { takeFirst } from '../../../common/lists.ts'
import type { IsrProposal, MetadataQuorum } from '../metadata-quorum.ts'

/** A leader that may want to change its ISR. */
export interface IsrSource {
  /** Returns the ISR change that the leader currently wants, if any. */
  isrProposal(): IsrProposal | undefined
  /** Called when the controller has rejected the proposal. */
  isrRefused(proposal: IsrProposal): void
}

/** Dependencies of `IsrChanges`. */
export interface IsrChangesDeps {
  readonly quorum: MetadataQuorum
  readonly clock: Clock
  readonly logger: Logger
}

/** The backoff after a failed request, which may be caused by a controller failover. */
const retryMs: Millis = 50
/** The maximum number of partitions in a request, which keeps the work for one request short on both nodes. */
const maxPartitions = 500

/** Batches the ISR changes of a node into AlterPartition requests. */
export class IsrChanges {
  readonly #nodeId: NodeId
  readonly #brokerEpoch: BrokerEpoch
  readonly #deps: IsrChangesDeps
  readonly #waiting = new Set<IsrSource>()
  #running = false
  #closed = false
  #retry: Timer | undefined

  constructor(nodeId: NodeId, brokerEpoch: BrokerEpoch, deps: IsrChangesDeps) {
    this.#nodeId = nodeId
    this.#brokerEpoch = brokerEpoch
    this.#deps = deps
  }

  /** Sends the proposal of `source` with the next request. */
  request(source: IsrSource): void {
    this.#waiting.add(source)
    if (this.#running || this.#closed) return
    this.#running = true
    // Changes from one turn of the event loop go into one request.
    void Promise.resolve().then(() => this.#run())
  }

  close(): void {
    this.#closed = true
    this.#retry?.cancel()
  }

  async #run(): Promise<void> {
    while (this.#waiting.size > 0 && !this.#closed) {
      const sources = takeFirst(this.#waiting, maxPartitions)
      if (await this.#send(sources)) continue
      for (const source of sources) this.#waiting.add(source)
      await new Promise<void>((resolve) => (this.#retry = this.#deps.clock.after(retryMs, resolve)))
    }
    this.#running = false
  }

  /** Sends one request. Returns true if the controller responded. */
  async #send(sources: readonly IsrSource[]): Promise<boolean> {
    const sent = new Map<string, { readonly source: IsrSource; readonly proposal: IsrProposal }>()
    for (const source of sources) {
      const proposal = source.isrProposal()
      if (proposal !== undefined) sent.set(partitionKey(proposal), { source, proposal })
    }
    if (sent.size === 0) return true
    const { quorum, logger } = this.#deps
    try {
      const { partitions } = await quorum.request({
        kind: 'alterPartition',
        brokerId: this.#nodeId,
        brokerEpoch: this.#brokerEpoch,
        partitions: [...sent.values()].map(({ proposal }) => proposal),
      })
      for (const { topicId, partition, failed } of partitions) {
        if (failed === undefined) continue
        logger.debug(
          { topicId, partition, error: failed.error, reason: failed.message },
          'controller rejected an ISR change',
        )
        const rejected = sent.get(partitionKey({ topicId, partition }))
        rejected?.source.isrRefused(rejected.proposal)
      }
      return true
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      logger.debug({ err: error }, 'could not request ISR changes, retrying')
      return false
    }
  }
}
