/** Tests the dead letters of share groups while the source partition has a new leader. */
import t from 'tap'
import { writeDeadLetters } from '../../../lib/node/broker/share/dead-letters.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'

/**
 * Writes the dead letter of offset 3, and returns the outcomes. The high watermark reaches the log end in a backoff.
 */
async function outcomesWith(logEndOffset: number): Promise<readonly string[]> {
  const batches = [buildBatch([{ value: Buffer.from('poison') }], { baseOffset: 3 })]
  const partition = {
    name: 'tasks-0',
    topicName: 'tasks',
    topicPartition: { topicId: 'tasks', partition: 0 },
    highWatermark: 3,
    log: { logStartOffset: 0, logEndOffset, read: async () => ({ batches }) },
  }
  const deps = {
    router: {
      call: async () => ({ error: 'NONE' }),
      backOff: async () => void (partition.highWatermark = logEndOffset),
    },
    clock: { now: () => 0 },
    logger: { warn: () => undefined },
    settingsOf: () => ({ deadLetterTopic: 'dlq.tasks', copiesRecords: true }),
    findDeadLetterTarget: async () => ({ topicPartition: { topicId: 'dlq', partition: 0 }, maxBatchBytes: 10_000 }),
  }
  const outcomes: string[] = []
  const ranges = [{ firstOffset: 3, lastOffset: 3, deliveryCount: 5, reason: 'failed' }]
  await writeDeadLetters({ groupId: 'workers', partition, isOpen: () => true }, ranges, deps, (_, outcome) =>
    outcomes.push(outcome),
  )
  return outcomes
}

t.test('a new leader waits for its high watermark instead of discarding the record', async (t) => {
  t.equal((await outcomesWith(4))[0], 'deadLettered')
})

t.test('a record that an unclean election has removed is discarded, and does not block the group', async (t) => {
  t.strictSame(await outcomesWith(3), ['discarded'])
})
