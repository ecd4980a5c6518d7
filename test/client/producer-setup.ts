/** Shared setup for the producer tests. */
import type { BatchOutcome } from '../../lib/client/producer/batch-queue.ts'
import { BatchingProducer, type ProducerOptions } from '../../lib/client/producer/producer.ts'
import { errorCode, type ErrorName } from '../../lib/common/errors.ts'
import { FakeCluster } from './fake-cluster.ts'

/** A producer on a fake cluster with topic "t". */
export function setup(brokers: number, partitions: number, options: Partial<ProducerOptions> = {}, seed = 1) {
  const fake = new FakeCluster(brokers, seed)
  const logs = fake.addTopic('t', partitions)
  const outcomes: BatchOutcome[] = []
  const cluster = fake.client()
  const producer = new BatchingProducer(cluster, { onOutcome: (outcome) => outcomes.push(outcome), ...options })
  return { fake, logs, outcomes, cluster, producer }
}

export const value = (text: string | number): Buffer => Buffer.from(String(text))

export const after = (fake: FakeCluster, ms: number): Promise<void> =>
  new Promise((resolve) => void fake.clock.after(ms, resolve))

/** The numbers at the start of the values in a partition. */
export const numbers = (fake: FakeCluster, partition: number): number[] =>
  fake.records('t', partition).map((record) => Number.parseInt(record.value?.toString() ?? '', 10))

/** A produce response with an error for one partition. */
export function refusal(error: ErrorName, index = 0, errorMessage: string | null = null) {
  return {
    responses: [
      { name: 't', partitionResponses: [{ index, errorCode: errorCode(error), baseOffset: -1, errorMessage }] },
    ],
  }
}
