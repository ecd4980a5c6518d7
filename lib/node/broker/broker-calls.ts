/**
 * Ends the calls between brokers that a fault has made pointless. The controller works around a bad link or a slow node
 * by moving leaderships, but a call in flight would wait for its timeout before it found the new leader.
 */
import type { NodeId } from '../../common/ids.ts'
import { type Payload, PeerError } from '../rpc/types.ts'
import type { AskNode } from './transactions/transaction-coordinator-service.ts'

/** The calls of one broker to the leaders and coordinators on other brokers. */
export class BrokerCalls {
  readonly #nodeId: NodeId
  readonly #isGood: (nodeId: NodeId) => boolean
  readonly #pending = new Set<{ readonly to: NodeId; readonly reject: (error: Error) => void }>()

  constructor(nodeId: NodeId, isGood: (nodeId: NodeId) => boolean) {
    this.#nodeId = nodeId
    this.#isGood = isGood
  }

  /** Returns a function that calls a service, and whose calls can be ended early. */
  through(askNode: AskNode): AskNode {
    return (to, payload, timeoutMs) =>
      new Promise<Payload>((resolve, reject) => {
        const call = { to, reject }
        this.#pending.add(call)
        void askNode(to, payload, timeoutMs)
          .then(resolve, reject)
          .then(() => this.#pending.delete(call))
      })
  }

  /** Fails the calls from or to a broker that has lost a leadership. Calls to a good peer continue. */
  leadersReplaced(replaced: ReadonlySet<NodeId>): void {
    for (const { to, reject } of this.#pending)
      if ((replaced.has(to) || replaced.has(this.#nodeId)) && !this.#isGood(to))
        reject(new PeerError('timeout', `leadership has moved while node ${to} was not responding`))
  }
}
