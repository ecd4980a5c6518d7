/** A producer for one partition that writes at a fixed rate, and abandons a leader as soon as it has been replaced. */
import type { Cluster } from '../../lib/client/cluster.ts'
import type { Millis, NodeId, Offset } from '../../lib/common/ids.ts'
import { systemClock as clock } from '../../lib/common/system-deps.ts'
import { delay } from '../../lib/io/delay.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'

export interface Timed {
  readonly sentAt: Millis
  ackedAt?: Millis
}

export interface Write extends Timed {
  readonly value: string
  readonly acks: number
  offset?: Offset
}

/** Returns the longest time without an acknowledgement between `from` and `to`. */
export function longestGap(writes: readonly Timed[], from: Millis, to: Millis): Millis {
  const times = writes.flatMap(({ ackedAt }) =>
    ackedAt !== undefined && ackedAt > from && ackedAt < to ? ackedAt : [],
  )
  const points = [from, ...times.sort((a, b) => a - b), to]
  return Math.max(...points.slice(1).map((at, index) => at - (points[index] as Millis)))
}

interface Target {
  readonly topic: string
  readonly partition: number
  readonly acks: number
}

export class Writer {
  readonly writes: Write[] = []
  intervalMs: Millis
  readonly #target: Target
  readonly #clientAt: (id: NodeId) => Cluster
  readonly #now: () => Millis
  readonly #clients = new Map<NodeId, Cluster>()
  #isStopped = false

  /** `clientAt` creates a client that bootstraps from one node. */
  constructor(target: Target, intervalMs: Millis, clientAt: (id: NodeId) => Cluster, now = () => clock.monotonic()) {
    this.#target = target
    this.intervalMs = intervalMs
    this.#clientAt = clientAt
    this.#now = now
  }

  /** Writes to the node that `leaderOf` returns, until `stop`. */
  async run(leaderOf: () => NodeId): Promise<void> {
    while (!this.#isStopped) {
      const write = {
        value: `${this.#target.acks} ${this.writes.length}`,
        acks: this.#target.acks,
        sentAt: this.#now(),
      }
      this.writes.push(write)
      // A failed write is not retried, and remains unacknowledged.
      if (leaderOf() >= 0) this.#send(write, leaderOf()).catch(() => undefined)
      await delay(clock, this.intervalMs)
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const client of this.#clients.values()) client.close()
  }

  async #send(write: Write, leader: NodeId): Promise<void> {
    const client = this.#clients.get(leader) ?? this.#clientAt(leader)
    this.#clients.set(leader, client)
    const records = buildBatch([{ key: null, value: Buffer.from(write.value), timestamp: clock.now() }])
    const topicData = [{ name: this.#target.topic, partitionData: [{ index: this.#target.partition, records }] }]
    const input = { transactionalId: null, acks: this.#target.acks, timeoutMs: 30_000, topicData }
    const { responses } = await (await client.anyBroker()).request(produce, input, { maxVersion: 12 })
    const response = responses[0]?.partitionResponses[0]
    if (response?.errorCode === 0) Object.assign(write, { ackedAt: this.#now(), offset: response.baseOffset })
  }
}
