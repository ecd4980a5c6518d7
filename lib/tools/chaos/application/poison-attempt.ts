/** Writes a record that the application cannot parse to each of its input partitions. */
import { BatchingProducer } from '../../../client/producer/producer.ts'
import { describePoint, poisonPoint } from '../core/application/crash-points.ts'
import type { Attempt, CrashPointDeps } from './attempt.ts'

/** The default value, which is invalid as JSON and in the formats of the schema registry. */
const truncatedJson = '{"truncated":'

/**
 * Creates the attempt. Every partition gets the record, so that an application which is blocked by it shows no further
 * progress. The record has no id, and is therefore not expected to have output.
 */
export function poisonAttempt(text: string | undefined, { adminClient, inputs, injector }: CrashPointDeps): Attempt {
  // A compacted topic rejects records without a key.
  const record = { key: Buffer.from('poison'), value: Buffer.from(text ?? truncatedJson), headers: [] }
  return {
    arm: () => Promise.resolve(),
    async run() {
      const producer = new BatchingProducer(adminClient, { requestTimeoutMs: 2000 })
      await injector.during(poisonPoint, describePoint(poisonPoint), async () => {
        await Promise.all(inputs.map(({ topic, partition }) => producer.send(topic, { ...record, partition })))
      })
      return true
    },
  }
}
