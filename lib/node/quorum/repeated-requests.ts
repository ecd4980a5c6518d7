/**
 * Deduplicates requests, which nodes resend until they get a response. A duplicate that arrives late must not be
 * processed again, because it would undo changes that were made in the meantime.
 */
import type { NodeId } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import type { PeerIdentity } from '../rpc/types.ts'
import { refused, type RequestOutcome } from './controller-codec.ts'

/** The outcomes of the latest requests from one process, keyed by request number. */
interface Sender {
  readonly incarnationId: string
  readonly outcomes: Map<number, Promise<RequestOutcome>>
  /** The outcomes of the requests up to this number may have been evicted. */
  evictedUpTo: number
}

/** The number of outcomes cached per node. It exceeds the number of requests that a node may have pending. */
const maxCachedOutcomes = 2000

const tooOld = refused('REQUEST_TIMED_OUT', 'the request was delayed for too long; it may or may not have taken effect')

/** The request deduplication cache of one controller. */
export class RepeatedRequests {
  readonly #senders = new Map<NodeId, Sender>()

  /** Decides a request, or returns the cached outcome if it is a duplicate. Not every request has a `number`. */
  async once(
    { nodeId, incarnationId }: Pick<PeerIdentity, 'nodeId' | 'incarnationId'>,
    number: number | undefined,
    decide: () => Promise<RequestOutcome>,
  ): Promise<RequestOutcome> {
    if (number === undefined) return decide()
    let sender = this.#senders.get(nodeId)
    if (sender?.incarnationId !== incarnationId)
      this.#senders.set(nodeId, (sender = { incarnationId, outcomes: new Map(), evictedUpTo: 0 }))
    const { outcomes } = sender
    const cached = outcomes.get(number)
    if (cached !== undefined) {
      markReached('the controller receives a duplicate request', nodeId)
      return cached
    }
    if (number <= sender.evictedUpTo) return tooOld
    const deciding = decide()
    outcomes.set(number, deciding)
    for (const oldest of outcomes.keys()) {
      if (outcomes.size <= maxCachedOutcomes) break
      outcomes.delete(oldest)
      sender.evictedUpTo = Math.max(sender.evictedUpTo, oldest)
    }
    const outcome = await deciding
    // Do not cache these outcomes, because the sender retries and the retry must be processed.
    if (outcome.kind === 'notActive' || outcome.kind === 'unknown') outcomes.delete(number)
    return outcome
  }
}
