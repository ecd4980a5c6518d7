/** Sends records to the topics of an application. */
import type { Cluster } from '../../../client/cluster.ts'
import { BatchingProducer, type ProducerRecord } from '../../../client/producer/producer.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import type { MadeRecord, SampleRecord } from '../core/application/sample.ts'
import { delay } from '../../../io/delay.ts'

/** Converts a record to the format of its topic. */
type Encode = (topic: string, record: SampleRecord) => SampleRecord

/**
 * A factor for the rate. At the pace `single`, records are far enough apart that each is a separate batch. `heldMs`
 * pauses the input, and prepares the records of that duration for one burst when the pace changes.
 */
export type Pace = number | { readonly heldMs: Millis } | 'single'

/** Returns the number of unsent records after `elapsedMs` at a pace, if `unsent` records were due before. */
export function dueAfter(unsent: number, elapsedMs: Millis, pace: Pace, rate: number): number {
  if (typeof pace === 'object') return Math.max(unsent, (pace.heldMs / 1000) * rate)
  return unsent + (elapsedMs / 1000) * (pace === 'single' ? Math.min(rate, 4) : pace * rate)
}

/** A record as an earlier run has sent it. */
export interface StoredRecord {
  readonly record: MadeRecord
  readonly partition: number
  readonly timestamp: Timestamp
}

/** The records to send, and their rate. */
export interface Feed {
  readonly make: (number: number) => MadeRecord
  /** Records per second. */
  readonly rate: number
  /** The total number of records, and how many of them are sent in one burst at the end. */
  readonly count: number
  readonly burst: number
  readonly pace: () => Pace
  readonly encode: Encode
  readonly onSend: (record: MadeRecord, timestamp: Timestamp) => void
}

/** Sends records until there are enough or `isOver` returns true, and resolves once all of them are acknowledged. */
export async function feed(cluster: Cluster, plan: Feed, isOver: () => boolean): Promise<void> {
  const { make, rate, count, burst, pace, encode, onSend } = plan
  const { clock } = cluster.deps
  const producer = new BatchingProducer(cluster, { requestTimeoutMs: 2000 })
  let [accrued, accruedAt] = [0, clock.monotonic()]
  for (let number = 0; number < count && !isOver();) {
    const [factor, now] = [pace(), clock.monotonic()]
    accrued = number + dueAfter(accrued - number, now - accruedAt, factor, rate)
    accruedAt = now
    const due = typeof factor === 'object' ? 0 : accrued
    for (; number < (due >= count - burst ? count : due); number++) {
      const [record, timestamp] = [make(number), clock.now()]
      onSend(record, timestamp)
      await producer.append(record.topic, { ...producerRecord(encode(record.topic, record)), timestamp })
    }
    await delay(clock, 10)
  }
  await producer.flush()
}

/** Sends the records of an earlier run to the same partitions, with the same timestamps. */
export async function resend(
  cluster: Cluster,
  records: readonly StoredRecord[],
  { encode, onSend }: Pick<Feed, 'encode' | 'onSend'>,
): Promise<void> {
  const producer = new BatchingProducer(cluster, { requestTimeoutMs: 2000 })
  for (const { record, partition, timestamp } of records) {
    onSend(record, cluster.deps.clock.now())
    await producer.append(record.topic, { ...producerRecord(encode(record.topic, record)), partition, timestamp })
  }
  await producer.flush()
}

/** Sends the records of lookup topics. Throws the broker's error. */
export async function fill(
  cluster: Cluster,
  lookups: ReadonlyMap<string, readonly SampleRecord[]>,
  encode: Encode,
): Promise<void> {
  const producer = new BatchingProducer(cluster, { requestTimeoutMs: 2000 })
  for (const [topic, records] of lookups)
    await Promise.all(records.map((record) => producer.send(topic, producerRecord(encode(topic, record)))))
}

function producerRecord({ key = null, value, headers = [] }: SampleRecord): ProducerRecord {
  const buffer = (bytes: Uint8Array | null): Buffer | null => (bytes === null ? null : Buffer.from(bytes))
  return {
    key: buffer(key),
    value: buffer(value),
    headers: headers.map((header) => ({ key: header.key, value: buffer(header.value) })),
  }
}
