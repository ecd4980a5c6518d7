/** Scenarios for writing and reading records. */
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { batch, committedOffsets, keepForever, offsetAt, offsetsOf, read, timestamp, write } from './requests.ts'
import { isSuccess, type Scenario } from './session.ts'

export const records: Scenario = async (session) => {
  const topic = await session.topic('records', keepForever)
  for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const)
    await session.step(`write ${codec}`, api.produce, write(topic, batch([codec, codec], { codec })))
  const varied = buildBatch([
    { timestamp: timestamp + 20, key: Buffer.from('k'), value: null, headers: [{ key: 'h', value: null }] },
    { timestamp: timestamp + 10, key: Buffer.alloc(0), value: Buffer.alloc(0) },
  ])
  await session.step('write null and empty fields', api.produce, write(topic, varied))
  for (const offset of [0, 3, 12, 13, -1]) await session.step(`read at ${offset}`, api.fetch, read(topic, offset))
  await session.step('read with a limit of one byte', api.fetch, read(topic, 0, 1))
  await session.step('read an unknown partition', api.fetch, read(topic, 0, 1000, 7))
  for (const time of [-1, -2, -3, -4, 0, timestamp + 5, timestamp + 21])
    await session.step(`offset at ${time}`, api.listOffsets, offsetAt(topic, time))
  for (const offset of [5, 2, 99]) {
    const topics = [{ name: topic.name, partitions: [{ partitionIndex: 0, offset }] }]
    await session.step(`delete before ${offset}`, api.deleteRecords, { topics, timeoutMs: 30_000 })
  }
  await session.step('read deleted records', api.fetch, read(topic, 4))
  await session.step('offset after deletion', api.listOffsets, offsetAt(topic, -2))
}

export const invalidRecords: Scenario = async (session) => {
  const topic = await session.topic('invalid', { ...keepForever, 'max.message.bytes': '1000' })
  const corrupt = batch(['value'])
  corrupt.write('V', corrupt.indexOf('value'))
  const future = buildBatch([{ timestamp: 4_000_000_000_000, value: null }])
  await session.step('wrong checksum', api.produce, write(topic, corrupt))
  await session.step('too large', api.produce, write(topic, batch(['x'.repeat(2000)])))
  await session.step('two batches', api.produce, write(topic, Buffer.concat([batch(['a']), batch(['b'])])))
  await session.step('control batch', api.produce, write(topic, batch(['a'], { control: true })))
  await session.step('future timestamp', api.produce, write(topic, future))
  await session.step('zstd in version 6', api.produce, write(topic, batch(['a'], { codec: 'zstd' })), 6)
  await session.step('acks 2', api.produce, { ...write(topic, batch(['a'])), acks: 2 })
  await session.step('unknown partition', api.produce, write(topic, batch(['a']), 7))
  const absent = { name: 'absent', topicId: 'absentAAAAAAAAAAAAAAAA' }
  await session.step('unknown topic id', api.produce, write(absent, batch(['a'])))
  await session.step('unknown topic name', api.produce, write(absent, batch(['a'])), 12)
  const compacted = await session.topic('compacted', { 'cleanup.policy': 'compact' })
  await session.step('no key in a compacted topic', api.produce, write(compacted, batch(['a'])))
  await session.step('nothing is stored', api.fetch, read(topic, 0))
}

export const idempotence: Scenario = async (session) => {
  const topic = await session.topic('idempotence', keepForever)
  const { producerId } = await session.step('init', api.initProducerId, {
    transactionalId: null,
    transactionTimeoutMs: 60_000,
  })
  for (const [name, producerEpoch, baseSequence] of [
    ['first batch', 0, 0],
    ['second batch', 0, 2],
    ['retry of the first batch', 0, 0],
    ['gap', 0, 6],
    ['overlap', 0, 3],
    ['new epoch that does not start at 0', 1, 4],
    ['new epoch', 1, 0],
    ['old epoch', 0, 4],
  ] as const)
    await session.step(name, api.produce, write(topic, batch(['a', 'b'], { producerId, producerEpoch, baseSequence })))
  await session.step('read', api.fetch, read(topic, 0))
  await session.step('producers', api.describeProducers, { topics: [{ name: topic.name, partitionIndexes: [0] }] })
}

/** The protocol of Kafka 4 (KIP-890), in which Produce adds the partition, and each transaction has a new epoch. */
export const transactions: Scenario = async (session) => {
  const topic = await session.topic('transactions', keepForever)
  const [transactionalId, groupId] = ['transactions', 'transactions']
  const init = { transactionalId, transactionTimeoutMs: 600_000 }
  await session.step('timeout too long', api.initProducerId, { ...init, transactionTimeoutMs: 2 ** 30 })
  const { producerId } = await session.step('init', api.initProducerId, init)
  const send = (name: string, producerEpoch: number, baseSequence = 0) => {
    const batchOptions = { producerId, producerEpoch, baseSequence, transactional: true }
    return session.step(name, api.produce, { ...write(topic, batch([name], batchOptions)), transactionalId })
  }
  const readCommitted = { ...read(topic, 0), isolationLevel: 1 }
  const stableAt = async (offset: number): Promise<void> => {
    const request = offsetAt(topic, -1, 1)
    await session.settled(`stable at ${offset}`, api.listOffsets, request, ({ topics }) =>
      topics.every(({ partitions }) => partitions[0]?.offset === offset),
    )
    await session.step(`read committed up to ${offset}`, api.fetch, readCommitted)
  }
  const producer = { transactionalId, producerId, producerEpoch: 0 }
  await send('write', 0)
  await session.step('commit offsets', api.txnOffsetCommit, { ...producer, groupId, topics: offsetsOf(topic, 7) }, 5)
  await session.step('pending offsets', api.offsetFetch, committedOffsets(groupId, topic))
  await session.step('describe', api.describeTransactions, { transactionalIds: [transactionalId] })
  await stableAt(0)
  await session.step('commit', api.endTxn, { ...producer, committed: true })
  await stableAt(2)
  await session.settled('committed offsets', api.offsetFetch, committedOffsets(groupId, topic), isSuccess)
  await session.step('retry of the commit', api.endTxn, { ...producer, committed: true })
  await session.step('abort after the commit', api.endTxn, { ...producer, committed: false })
  await send('write with the old epoch', 0, 1)
  await send('write to abort', 1)
  await session.step('abort', api.endTxn, { ...producer, producerEpoch: 1, committed: false })
  await stableAt(4)
  await send('write to abandon', 2)
  await session.request(api.initProducerId, 5, init)
  await stableAt(6)
  await session.step('commit when fenced', api.endTxn, { ...producer, producerEpoch: 2, committed: true })
}

/** The protocol of older clients, which add each partition to the transaction themselves. */
export const explicitTransactions: Scenario = async (session) => {
  const topic = await session.topic('explicit', keepForever)
  const transactionalId = 'explicit'
  const init = { transactionalId, transactionTimeoutMs: 600_000 }
  const { producerId, producerEpoch } = await session.step('init', api.initProducerId, init, 4)
  const producer = { transactionalId, producerId, producerEpoch }
  const batchOptions = { producerId, producerEpoch, baseSequence: 0, transactional: true }
  const produce = { ...write(topic, batch(['a'], batchOptions)), transactionalId }
  const add = (partitions: number[]) => ({
    transactions: [],
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic.name, partitions }],
  })
  await session.step('commit nothing', api.endTxn, { ...producer, committed: true }, 3)
  await session.step('write before adding', api.produce, produce, 9)
  await session.step('add an unknown partition', api.addPartitionsToTxn, add([0, 7]), 3)
  await session.step('add', api.addPartitionsToTxn, add([0]), 3)
  await session.step('write', api.produce, produce, 9)
  await session.step('add offsets', api.addOffsetsToTxn, { ...producer, groupId: 'explicit' }, 3)
  await session.step('wrong producer id', api.endTxn, { ...producer, producerId: 1e9, committed: true }, 3)
  await session.step('commit', api.endTxn, { ...producer, committed: true }, 3)
  await session.step('next producer', api.initProducerId, init, 4)
  await session.step('add when fenced', api.addPartitionsToTxn, add([0]), 3)
}
