/** Writes unique values, and checks that the acknowledged ones are still in a served or a quarantined log. */
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { withTimeLimit } from '../../../lib/client/time-limit.ts'
import type { Millis, Offset } from '../../../lib/common/ids.ts'
import type { SimulatedNode } from '../cluster.ts'
import { createTopic, type JobDeps, readTopic } from '../jobs/job.ts'
import { lastOffset } from '../../../lib/common/record-batch.ts'
import type { Store } from '../../../storage/types.ts'
import type { Disk } from '../world/disk.ts'
import { withCopy } from './offline-stores.ts'

const attemptMs: Millis = 4000

export class AcknowledgedValues {
  readonly #deps: JobDeps
  readonly #topics: string[]
  #values: string[] = []
  /** The values that only the tail of a log above its saved high watermark had at a restore without a recovery. */
  readonly #unprotected = new Set<string>()
  /** The offsets in the main topic of the values since the last restore or recovery. */
  readonly #recent = new Map<string, Offset>()
  #count = 0

  constructor(deps: JobDeps) {
    this.#deps = deps
    this.#topics = [deps.topic]
  }

  async addTopic(): Promise<void> {
    const cluster = this.#deps.newClient()
    const name = `topic-${this.#topics.length}`
    await createTopic(cluster, name, {})
    this.#topics.push(name)
    cluster.close()
  }

  /** Tries to write a few records to every topic. Failures are expected while nodes are down. */
  async write(): Promise<void> {
    const { newClient, clock, choice, trace } = this.#deps
    const cluster = newClient()
    const send = async (topic: string): Promise<void> => {
      const options = { lingerMs: 0, requestTimeoutMs: 2000, deliveryTimeoutMs: attemptMs }
      const producer = new BatchingProducer(cluster, options)
      for (let left = 1 + choice.below(3); left > 0; left--) {
        const value = `<value ${this.#count++}>`
        const { offset } = await producer.send(topic, { partition: 0, key: null, value: Buffer.from(value) })
        trace(`${value} is acknowledged at ${topic}@${offset}`)
        this.#values.push(value)
        if (topic === this.#deps.topic) this.#recent.set(value, offset)
      }
    }
    await Promise.allSettled(this.#topics.map((topic) => withTimeLimit(clock, attemptMs, 'timeout', send(topic))))
    cluster.close()
  }

  beginHistory(): void {
    this.#recent.clear()
  }

  /** The first offset that the current history has written to the main topic. */
  get firstRecentOffset(): Offset {
    return Math.min(...this.#recent.values())
  }

  /** Returns the values of the current history that the main topic does not have at their offsets. */
  async displaced(): Promise<readonly string[]> {
    const cluster = this.#deps.newClient()
    const { records } = await readTopic(cluster, this.#deps.topic).finally(() => cluster.close())
    return [...this.#recent].flatMap(([value, offset]) => (String(records[offset]?.value) === value ? [] : value))
  }

  /** Forgets the values that no disk has after a restore. */
  async restored(nodes: readonly SimulatedNode[], how: 'declared' | 'undeclared'): Promise<void> {
    const { all, committed } = await contentsOf(nodes.map(({ machine }) => machine.disk))
    this.#values = this.#values.filter((value) => all.includes(value))
    for (const value of this.#values)
      if (how === 'undeclared' && !committed.includes(value)) this.#unprotected.add(value)
    this.beginHistory()
  }

  /**
   * Stops expecting the cluster to serve the values that only the `removed` disks have. Their nodes acknowledged these
   * values before they met the other history. Returns true if there were any.
   */
  async setAside(nodes: readonly SimulatedNode[], removed: readonly Disk[]): Promise<boolean> {
    if (this.#recent.size === 0) return false
    const [kept, aside] = [await contentsOf(nodes.map(({ machine }) => machine.disk)), await contentsOf(removed)]
    const values = [...this.#recent.keys()].filter((value) => aside.all.includes(value) && !kept.all.includes(value))
    for (const value of values) this.#recent.delete(value)
    return values.length > 0
  }

  /** Fails if a protected value is on none of the disks. Returns the number of other values that are lost. */
  async requireAll(disks: readonly Disk[]): Promise<number> {
    const { all } = await contentsOf(disks)
    const missing = this.#values.filter((value) => !all.includes(value))
    const lost = missing.filter((value) => !this.#unprotected.has(value))
    if (lost.length > 0) this.#deps.fail(`${lost.join(', ')} were acknowledged, but are neither served nor quarantined`)
    return missing.length
  }
}

async function contentsOf(disks: readonly Disk[]): Promise<{ all: Buffer; committed: Buffer }> {
  const stored = (await Promise.all(disks.map((disk) => withCopy(disk, storedBatches)))).flat()
  return {
    all: Buffer.concat(stored.map(({ batch }) => batch)),
    committed: Buffer.concat(stored.filter(({ isCommitted }) => isCommitted).map(({ batch }) => batch)),
  }
}

async function storedBatches({ logs }: Store) {
  const found: { batch: Buffer; isCommitted: boolean }[] = []
  for (const topicPartition of logs.partitions()) {
    const log = await logs.open(topicPartition)
    const highWatermark = logs.savedHighWatermark(topicPartition) ?? 0
    for (let from = log.logStartOffset; from < log.storedEndOffset;) {
      const { batches, nextOffset } = await log.read(from, {
        maxBytes: 1 << 20,
        endOffset: log.storedEndOffset,
        atLeastOne: true,
      })
      if (batches.length === 0) break
      found.push(
        ...batches.map((batch) => ({ batch: Buffer.from(batch), isCommitted: lastOffset(batch) < highWatermark })),
      )
      from = nextOffset
    }
  }
  return found
}
