/**
 * Disk reads reuse a buffer once it has been sent. However slow a reader is, it never receives another reader's bytes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { chooseSeed, seeded } from '../../../support/seed.ts'
import { fetchOnce, writeBatches } from '../../../support/topics.ts'
import { createTopic, testNode } from '../node.ts'

const partitions = 3
const batchesEach = 30
const recordBytes = 40_000

t.test('slow and fast readers both receive exactly the data that was written', async (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  const node = await testNode(t, { 'samsa.tail.cache.bytes': '0' })
  const wire = await node.wire()
  await createTopic(wire, 'read', partitions)
  const values = Array.from({ length: partitions }, () =>
    Array.from({ length: batchesEach }, () => random.bytes(recordBytes)),
  )
  for (let i = 0; i < batchesEach; i++) {
    for (const [partition, list] of values.entries())
      await writeBatches(wire, 'read', partition, buildBatch([{ value: list[i] as Buffer, timestamp: 1 }]))
  }
  const readMuch = async (reader: number): Promise<void> => {
    const own = seeded(seed + reader)
    const reading = await node.wire()
    // The responses exceed the socket buffers while the client is not reading.
    reading.socket.pause()
    const answers = Array.from({ length: 25 }, async () => {
      const [partition, batchIndex] = [own.below(partitions), own.below(batchesEach)]
      const { batches } = await fetchOnce(reading, 'read', partition, batchIndex, 200_000 + own.below(800_000))
      const isRight = batches.every((batch, i) => batch.includes(values[partition]?.[batchIndex + i] as Buffer))
      if (!isRight || batches.length === 0) throw new Error(`wrong records at ${batchIndex}; SEED=${seed} repeats it`)
    })
    await sleep(own.below(100))
    reading.socket.resume()
    await Promise.all(answers)
  }
  await Promise.all(Array.from({ length: 6 }, (_, reader) => readMuch(reader)))
  t.strictSame(node.failures, [])
})
