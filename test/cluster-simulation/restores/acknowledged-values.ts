/** Writes unique values, and checks that the acknowledged ones are still in a served or a quarantined log. */
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { withTimeLimit } from '../../../lib/client/time-limit.ts'
import type { Millis } from '../../../lib/common/ids.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { delay } from '../../../lib/tools/chaos/deps.ts'
import { openStore } from '../../../storage/open.ts'
import { dataDir, type SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import { createTopic, type JobDeps } from '../jobs/job.ts'

const attemptMs: Millis = 4000

export class AcknowledgedValues {
  readonly #deps: JobDeps
  readonly #topics: string[]
  #values: string[] = []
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
      }
    }
    await Promise.allSettled(this.#topics.map((topic) => withTimeLimit(clock, attemptMs, 'timeout', send(topic))))
    cluster.close()
  }

  /** Forgets the values that no disk has any more. */
  keepOnlyHeld(nodes: readonly SimulatedNode[]): void {
    const files = nodes.flatMap(({ machine: { disk } }) =>
      disk.files.names
        .filter((name) => /\.(journal|log)$/.test(name))
        .map((name) => {
          const bytes = Buffer.alloc(disk.files.sizeOf(name) ?? 0)
          disk.files.open(name).readSync(bytes, 0)
          return bytes
        }),
    )
    this.#values = this.#values.filter((value) => files.some((file) => file.includes(value)))
  }

  /** Reads the logs of all nodes, which must be stopped, and fails if a value is in none of them. */
  async requireAll({ cluster, world }: Scene): Promise<void> {
    const stored: Buffer[][] = []
    for (const { machine } of cluster.nodes)
      world.start('inspection', machine, () => void storedBatches().then((batches) => stored.push(batches)))
    while (stored.length < cluster.nodes.length) await delay(this.#deps.clock, 200)
    const all = Buffer.concat(stored.flat())
    const lost = this.#values.filter((value) => !all.includes(value))
    if (lost.length > 0) this.#deps.fail(`${lost.join(', ')} were acknowledged, but are neither served nor quarantined`)
  }
}

async function storedBatches(): Promise<Buffer[]> {
  const options = { directory: dataDir, clock: systemClock, logger: silentLogger, onFailure: () => undefined }
  const store = await openStore(options)
  const found: Buffer[] = []
  for (const topicPartition of store.logs.partitions()) {
    const log = await store.logs.open(topicPartition)
    for (let from = log.logStartOffset; from < log.storedEndOffset;) {
      const { batches, nextOffset } = await log.read(from, {
        maxBytes: 1 << 20,
        endOffset: log.storedEndOffset,
        atLeastOne: true,
      })
      if (batches.length === 0) break
      found.push(...batches.map((batch) => Buffer.from(batch)))
      from = nextOffset
    }
  }
  await store.close()
  return found
}
