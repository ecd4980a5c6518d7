/** Sends records at a constant rate to the input topics of an application. */
import type { Cluster } from '../../../client/cluster.ts'
import { BatchingProducer } from '../../../client/producer/producer.ts'
import type { MadeRecord } from '../core/application/sample.ts'
import { delay } from '../deps.ts'

/** The input topics, the records to send, and their rate. */
export interface Feed {
  readonly in: readonly string[]
  readonly make: (number: number) => MadeRecord
  /** Records per second. */
  readonly rate: number
}

/** Sends records until `signal` is aborted, and resolves once all of them are acknowledged. */
export async function feed(cluster: Cluster, { in: topics, make, rate }: Feed, signal: AbortSignal): Promise<void> {
  const { clock } = cluster.deps
  const producer = new BatchingProducer(cluster, { requestTimeoutMs: 2000 })
  const startedAt = clock.monotonic()
  for (let number = 0; !signal.aborted;) {
    const due = ((clock.monotonic() - startedAt) / 1000) * rate
    for (; number < due; number++) {
      const { key, value, headers } = make(number)
      await producer.append(topics[number % topics.length] ?? '', {
        key: key === null ? null : Buffer.from(key),
        value: Buffer.from(value),
        headers: headers.map((header) => ({ key: header.key, value: Buffer.from(header.value) })),
      })
    }
    await delay(clock, 10)
  }
  await producer.flush()
}
