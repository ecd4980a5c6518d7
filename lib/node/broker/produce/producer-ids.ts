/**
 * Assigns producer ids from blocks that the controller allocates. The next block is prefetched before the current one
 * runs out.
 */
import { ApiError } from '../../../common/errors.ts'
import type { BrokerEpoch, NodeId, ProducerId } from '../../../common/ids.ts'
import type { MetadataQuorum, ProducerIdBlock } from '../metadata-quorum.ts'

/** The remaining fraction of a block at which the next block is requested. */
const refillAt = 0.1

/**
 * Hands out the producer ids of a broker. No id is ever used twice, so the rest of a block is discarded at a restart.
 */
export class ProducerIds {
  readonly #quorum: MetadataQuorum
  readonly #nodeId: NodeId
  #next: ProducerId = 0
  #end: ProducerId = 0
  #refillBelow = 0
  #nextBlock: ProducerIdBlock | undefined
  #request: Promise<void> | undefined

  constructor(quorum: MetadataQuorum, nodeId: NodeId) {
    this.#quorum = quorum
    this.#nodeId = nodeId
  }

  /**
   * Returns a new producer id. While the controller is unavailable, throws ApiError COORDINATOR_LOAD_IN_PROGRESS, which
   * clients retry.
   */
  async next(): Promise<ProducerId> {
    this.#discardBlocksBeforeLoss()
    while (this.#next === this.#end) {
      if (this.#nextBlock === undefined) await this.#requestBlock()
      this.#useNextBlock()
    }
    const id = this.#next++
    if (this.#end - this.#next < this.#refillBelow && this.#nextBlock === undefined) {
      // If this prefetch fails, the call that finds the block empty retries it.
      this.#requestBlock().catch(() => undefined)
    }
    return id
  }

  /** A transaction coordinator would mistake a new producer with such an id for one whose records it has lost. */
  #discardBlocksBeforeLoss(): void {
    const { nextProducerId, firstIdAfterLoss = nextProducerId } = this.#quorum.image
    if (this.#next < firstIdAfterLoss) this.#next = this.#end
    if (this.#nextBlock !== undefined && this.#nextBlock.first < firstIdAfterLoss) this.#nextBlock = undefined
  }

  #useNextBlock(): void {
    if (this.#nextBlock === undefined || this.#next !== this.#end) return
    this.#next = this.#nextBlock.first
    this.#end = this.#nextBlock.first + this.#nextBlock.count
    this.#refillBelow = this.#nextBlock.count * refillAt
    this.#nextBlock = undefined
  }

  #requestBlock(): Promise<void> {
    this.#request ??= this.#allocate().finally(() => {
      this.#request = undefined
    })
    return this.#request
  }

  async #allocate(): Promise<void> {
    const brokerEpoch: BrokerEpoch = this.#quorum.image.brokers.get(this.#nodeId)?.brokerEpoch ?? -1
    try {
      this.#nextBlock = await this.#quorum.request({ kind: 'allocateProducerIds', brokerId: this.#nodeId, brokerEpoch })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      throw new ApiError(
        'COORDINATOR_LOAD_IN_PROGRESS',
        `could not get producer ids from the controller: ${error.message}`,
      )
    }
  }
}
