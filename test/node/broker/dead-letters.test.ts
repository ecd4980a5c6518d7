/** Tests what happens to a failed record when its dead letter cannot be written immediately. */
import t from 'tap'
import { DeadLetterWriter } from '../../../lib/node/broker/share/dead-letters.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'

/** A partition whose record at offset 3 has failed. */
function open() {
  const batches = [buildBatch([{ value: Buffer.from('poison') }], { baseOffset: 3 })]
  const partition = {
    name: 'tasks-0',
    topicName: 'tasks',
    topicPartition: { topicId: 'tasks', partition: 0 },
    highWatermark: 4,
    log: { logStartOffset: 0, logEndOffset: 4, read: async () => ({ batches }) },
  }
  const world = { error: 'NONE', nowMs: 0, outcomes: [] as string[], log: [] as string[] }
  const record = (_: object, message: string) => world.log.push(message)
  const deps = {
    router: { call: async () => ({ error: world.error }) },
    clock: { now: () => 0, monotonic: () => world.nowMs },
    logger: { warn: record, info: record },
    settingsOf: () => ({ deadLetterTopic: 'dlq.tasks', copiesRecords: true }),
    deadLetterTopics: {
      find: async () => ({ topicPartition: { topicId: 'dlq', partition: 0 }, maxBatchBytes: 10_000 }),
    },
  }
  const archive = (_: object, outcome: string) => (world.outcomes.length === 0 ? world.outcomes.push(outcome) : 0)
  const writer = new DeadLetterWriter({ groupId: 'workers', partition, isOpen: () => true }, deps, archive)
  const write = () => writer.write([{ firstOffset: 3, lastOffset: 3, deliveryCount: 5, reason: 'failed' }])
  return { world, partition, writer, write }
}

t.test('a new leader keeps the record until its high watermark has reached it', async (t) => {
  const { world, partition, write } = open()
  partition.highWatermark = 3
  await write()
  t.strictSame(world.outcomes, [])
  partition.highWatermark = 4
  await write()
  t.strictSame(world.outcomes, ['deadLettered'])
})

t.test('a record that log truncation has removed is counted as expired', async (t) => {
  const { world, partition, write } = open()
  partition.highWatermark = partition.log.logEndOffset = 3
  await write()
  t.strictSame(world.outcomes, ['expired'])
})

t.test('an outage of the dead-letter topic is reported once it has lasted, and loses nothing', async (t) => {
  const { world, writer, write } = open()
  world.error = 'NOT_ENOUGH_REPLICAS'
  await write()
  t.equal(writer.problem, undefined)
  world.nowMs = 5000
  await write()
  await write()
  t.strictSame(writer.problem, {
    cause: 'unavailable',
    message: 'The topic "dlq.tasks" cannot be written to (NOT_ENOUGH_REPLICAS)',
  })
  world.error = 'NONE'
  await write()
  t.strictSame([world.outcomes, writer.problem], [['deadLettered'], undefined])
  t.strictSame(world.log, ['cannot write dead letters, keeping their records', 'dead letters are no longer blocked'])
})
