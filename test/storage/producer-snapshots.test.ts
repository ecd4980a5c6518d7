/** Producer snapshots restore exactly what was saved, write only what has changed, and leave no chunks behind. */
import t from 'tap'
import { packProducers, unpackProducers } from '../../storage/index/producer-chunks.ts'
import { ProducerSnapshots } from '../../storage/index/producer-snapshots.ts'
import { openMemory } from '../../storage/leveldb/database.ts'
import { table, tableRange } from '../../storage/leveldb/keys.ts'
import { ProducerStates } from '../../storage/log/producer-states.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../support/seed.ts'
import { tinyBatch } from '../support/tiny-batch.ts'

const textOf = (producers: ProducerStates) =>
  JSON.stringify([...producers.all()].sort((a, b) => a.producerId - b.producerId))
const batch = (base: number, producerId: number, attributes = 0) =>
  tinyBatch({ base, producerId, producerEpoch: 0, sequence: base, attributes, timestamp: base })

for (let seed = chooseSeed(), end = seed + rounds(5); seed < end; seed++) {
  t.test(`snapshots survive failed writes, truncations and restarts: ${repeatRoundCommand(seed)}`, async (t) => {
    const [random, database, expected] = [seeded(seed), await openMemory(), new Map<number, string>()]
    const producers = new ProducerStates()
    let snapshots = new ProducerSnapshots(1)
    const save = async () => {
      const { operations, saved } = snapshots.writes()
      await database.write([...operations], true)
      saved()
    }
    const wrong: number[] = []
    let sliceCount = 0
    for (let step = 0, offset = 0; step < 150; step++) {
      for (let left = random.below(12); left > 0; left--)
        producers.update(batch(offset++, random.below(60), random.pick([0, 0, 0, 16])))
      if (random.below(8) === 0) producers.expire(offset - random.below(60))
      const slices = snapshots.packAhead(producers, random.pick([1, 2, 4]))
      for (; !slices.next().done; sliceCount++) {
        producers.update(batch(offset++, random.below(60)))
        if (random.below(4) === 0) producers.expire(offset - random.below(60))
        if (random.below(6) === 0 && step > 0) snapshots.restore(database, snapshots.offsets.at(-1), producers)
      }
      snapshots.take(producers, 0, offset, 4)
      expected.set(offset, textOf(producers))
      const dice = random.below(10)
      if (dice < 7) await save()
      if (dice === 0)
        (snapshots = new ProducerSnapshots(1, snapshots.offsets, snapshots.nextChunk)).readChunkLists(database)
      else if (dice % 4 === 0) offset = random.pick(snapshots.offsets.slice(-4))
      else continue
      snapshots.keep((at) => at <= offset)
      snapshots.restore(database, offset, producers)
      if (textOf(producers) !== expected.get(offset)) wrong.push(step)
    }
    t.strictSame(wrong, [])
    t.not(sliceCount, 0)
    t.ok(snapshots.nextChunk > 50, `${snapshots.nextChunk} chunks were written`)
    producers.clear()
    snapshots.take(producers, 1e6, 1e6, 4)
    await save()
    for await (const pairs of database.scan(tableRange(table.producerChunk), true))
      t.fail(`${pairs.length} chunks are left`)
  })
}

t.test('a snapshot of 20,000 producers takes a few KB if only one of them has changed', async (t) => {
  const [producers, snapshots] = [new ProducerStates(), new ProducerSnapshots(1)]
  for (let id = 0; id < 20_032; id++) producers.update(batch(id, id))
  snapshots.take(producers, 0, 20_032, 64)
  snapshots.writes().saved()
  producers.update(batch(20_032, 7))
  snapshots.take(producers, 0, 20_033, 64)
  t.strictSame(
    snapshots.writes().operations.map((write) => write.type === 'put' && write.value.length < 3000),
    [true],
  )
})

t.test('a chunk keeps the largest ids and timestamps that clients can send', async (t) => {
  const producers = new ProducerStates()
  for (const [base, number] of [1, 2 ** 53 - 1, 2 ** 50 - 1, 3, 2 ** 62].entries())
    producers.update(tinyBatch({ base, producerId: number, timestamp: base % 2 === 0 ? number : -number }))
  t.strictSame(unpackProducers(packProducers([...producers.all()])), [...producers.all()])
})
