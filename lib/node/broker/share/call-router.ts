/** Sends each call to the broker that is responsible for it, in one message per broker and event loop turn. */
import { backoffMs } from '../../../common/backoff.ts'
import type { Clock } from '../../../common/deps.ts'
import { isRetriable } from '../../../common/errors.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import { addTo } from '../../../common/lists.ts'
import { delay } from '../../../io/delay.ts'
import { DecodeError } from '../../../protocol/reader.ts'
import { PeerError } from '../../rpc/types.ts'
import { Debounced } from '../../../io/debounced.ts'
import type { AskNode } from '../transactions/transaction-coordinator-service.ts'
import { type CallResult, decodeResults, emptyResult, encodeCalls, type ShareCall } from './peer-messages.ts'

/** Dependencies of the router. */
export interface RouterDeps {
  readonly nodeId: NodeId
  readonly clock: Clock
  /** Returns the broker that must handle a call, or -1 if there is none at the moment. */
  readonly targetOf: (call: ShareCall) => NodeId
  readonly handleLocally: (call: ShareCall) => Promise<CallResult>
  /** Undefined for a single broker. */
  readonly askNode: AskNode | undefined
}

interface QueuedCall {
  readonly call: ShareCall
  readonly resolve: (result: CallResult) => void
  readonly reject: (error: unknown) => void
}

/** How long a call may take, including the replication of its records. */
export const callTimeoutMs: Millis = 5000
const firstBackoffMs: Millis = 10
const maxBackoffMs: Millis = 500
/** No more calls are added to a message once its estimated size exceeds this limit. */
const maxMessageBytes = 256 * 1024

const unavailable: CallResult = { ...emptyResult, error: 'COORDINATOR_NOT_AVAILABLE' }

/** The client of the share coordinators and partition leaders of the cluster. */
export class CallRouter {
  readonly #deps: RouterDeps
  #queued = new Map<NodeId, QueuedCall[]>()
  readonly #endOfTurn = new Debounced(() => this.#sendQueued())
  #isClosed = false

  constructor(deps: RouterDeps) {
    this.#deps = deps
  }

  close(): void {
    this.#isClosed = true
  }

  /** Makes one attempt. The error is COORDINATOR_NOT_AVAILABLE if the responsible broker cannot be reached. */
  call(call: ShareCall): Promise<CallResult> {
    const target = this.#isClosed ? -1 : this.#deps.targetOf(call)
    if (target < 0) return Promise.resolve(unavailable)
    if (target === this.#deps.nodeId) return this.#deps.handleLocally(call)
    return new Promise((resolve, reject) => {
      addTo(this.#queued, target, { call, resolve, reject })
      this.#endOfTurn.schedule()
    })
  }

  /** Makes a call, and retries it after retriable errors for up to `callTimeoutMs`. */
  async callWithRetries(call: ShareCall): Promise<CallResult> {
    const { clock } = this.#deps
    const deadlineMs = clock.monotonic() + callTimeoutMs
    for (let failures = 1; ; failures++) {
      const result = await this.call(call)
      if (!isRetriable(result.error) || this.#isClosed || clock.monotonic() >= deadlineMs) return result
      await this.backOff(failures)
    }
  }

  /** Resolves when a call that has failed `failures` times in a row may be retried. */
  backOff(failures: number): Promise<void> {
    return delay(this.#deps.clock, backoffMs(failures, firstBackoffMs, maxBackoffMs))
  }

  #sendQueued(): void {
    const queued = this.#queued
    this.#queued = new Map()
    for (const [nodeId, calls] of queued) {
      let [from, bytes] = [0, 0]
      for (const [index, { call }] of calls.entries()) {
        bytes += estimatedBytes(call)
        if (bytes < maxMessageBytes && index < calls.length - 1) continue
        void this.#send(nodeId, calls.slice(from, index + 1))
        from = index + 1
        bytes = 0
      }
    }
  }

  async #send(nodeId: NodeId, calls: readonly QueuedCall[]): Promise<void> {
    let results: readonly CallResult[] = []
    try {
      const response = await this.#deps.askNode?.(nodeId, encodeCalls(calls.map(({ call }) => call)), callTimeoutMs)
      if (response !== undefined) results = decodeResults(response, calls.length)
    } catch (error) {
      if (!(error instanceof PeerError || error instanceof DecodeError)) for (const { reject } of calls) reject(error)
    }
    for (const [index, { resolve }] of calls.entries()) resolve(results[index] ?? unavailable)
  }
}

function estimatedBytes(call: ShareCall): number {
  const [fixedBytes, stateBatchBytes] = [100, 20]
  if (call.kind === 'append') return fixedBytes + call.batch.length
  const { stateBatches } = call.kind === 'inspect' ? call.stored : call.state
  return fixedBytes + call.key.groupId.length + stateBatchBytes * stateBatches.length
}
