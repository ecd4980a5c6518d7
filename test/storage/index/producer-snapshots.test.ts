/** Producer snapshots restore exactly what was saved, write only what has changed, and leave no chunks behind. */
import assert from 'node:assert/strict'
import t from 'tap'
import { packProducers, ProducerChunks, unpackProducers } from '../../../storage/index/producer-chunks.ts'
import { producersKey, ProducerSnapshots } from '../../../storage/index/producer-snapshots.ts'
import { openMemory } from '../../../storage/leveldb/database.ts'
import { table, tableRange } from '../../../storage/leveldb/keys.ts'
import { decodeJson } from '../../../storage/leveldb/value-codec.ts'
import { type ProducerState, ProducerStates } from '../../../storage/state/producer-states.ts'
import { assertThrows } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { ioError } from '../call-trace.ts'
import { savedIndex } from './saved-index.ts'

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

const stateOf = (producerId: number): ProducerState => ({
  producerId,
  producerEpoch: 0,
  batches: [],
  lastTimestamp: 1,
  currentTransactionFirstOffset: 0,
  coordinatorEpoch: -1,
})

/** Creates a log with the producers 0 to `count - 1`. Its chunks have two producers. */
function setUp(count: number) {
  const { database, records, trace, apply } = savedIndex({ pageEntries: 1, groupPages: 1, cachedPages: 1 })
  const [producers, snapshots] = [new ProducerStates(), new ProducerSnapshots(1)]
  const change = (ids: readonly number[]): void => ids.forEach((id) => producers.restore(id, stateOf(id)))
  change(range(0, count))
  /** Takes and saves a snapshot, and returns the names of the operations. */
  const take = (endOffset: number, startOffset = 0, from = snapshots): string[] => {
    from.take(producers, startOffset, endOffset, 2)
    const { operations, saved } = from.writes()
    saved()
    return apply(operations)
  }
  const stored = (offset: number) => decodeJson(producersKey(1, offset), records.get(`S${offset}`), 'the snapshot')
  return { database, records, trace, producers, snapshots, change, take, stored }
}

t.test('a chunk is dropped when more than half of its producers are outdated', async (t) => {
  const chunks = new ProducerChunks()
  chunks.adopt([7], range(10, 16).map(stateOf))
  const release = (...ids: number[]) => chunks.release(new Set(ids))
  t.strictSame([release(11, 13, 15), release(11)], [[11, 13, 15], [11]])
  t.strictSame(chunks.references(), [[7, 1, 3, 5]])
  t.strictSame([release(12), release(10)], [[12, 10, 14], [10]])
  t.strictSame(chunks.references(), [])
})

t.test('producers are encoded as doubled deltas, and numbers from 2^50 as sign and magnitude', async (t) => {
  const states = [stateOf(3), stateOf(4), stateOf(2 ** 50)]
  const unchanged = [0, 0, 0, 0, 0]
  const magnitude = [...Buffer.alloc(7, 128), 2]
  t.strictSame([...packProducers(states)], [3, 12, 0, 4, 0, 3, 0, 4, ...unchanged, 2, ...magnitude, ...unchanged])
  const large = 2 ** 53 - 1
  const batch = { firstSequence: large, lastSequence: large, firstOffset: large, lastOffset: large, timestamp: large }
  states.push({ ...stateOf(5), batches: range(0, 5).map(() => batch) })
  for (const list of [states, states.slice(3)]) t.strictSame(unpackProducers(packProducers(list)), list)
})

t.test('a snapshot lists the producers that do not fill a chunk, and is a plain list without chunks', async (t) => {
  const { take, stored, change, producers } = setUp(1)
  t.strictSame([take(1), stored(1), producers.changed], [['S1'], [stateOf(0)], undefined])
  change([1])
  t.strictSame([take(2), stored(2)], [['S2', 'R0'], { chunks: [[0]], producers: [] }])
  change([2])
  t.strictSame([take(3, 2), stored(3)], [['-S1', 'S3'], { chunks: [[0]], producers: [stateOf(2)] }])
})

t.test('a restored snapshot shares its chunks with the next one', async (t) => {
  const { take, database, producers } = setUp(4)
  take(1)
  const restarted = new ProducerSnapshots(1, [1], 2)
  restarted.readChunkLists(database)
  restarted.restore(database, 1, producers)
  t.strictSame(take(2, 2, restarted), ['-S1', 'S2'])
})

t.test('a startup reads the snapshots only if the log has chunks, and ignores only corrupt ones', async (t) => {
  const { database, trace, producers } = setUp(0)
  new ProducerSnapshots(1, [5], 0).readChunkLists(database)
  t.strictSame(trace.take(), [])
  const snapshots = new ProducerSnapshots(1, [5], 1)
  snapshots.readChunkLists(database)
  assertThrows(t, () => snapshots.restore(database, 5, producers), { kind: 'corrupt', message: /is missing/ })
  trace.fail('sync', ioError)
  assertThrows(t, () => snapshots.readChunkLists(database), ioError)
})

t.test('packing ahead encodes eight chunks per slice, and the snapshot encodes only the rest', async (t) => {
  await checkCombinations(t, { count: [15, 16, 32, 35] }, ({ count }) => {
    const { snapshots, producers, take } = setUp(count)
    const packed = Array.from(snapshots.packAhead(producers, 2), () => snapshots.nextChunk)
    assert.deepEqual(packed, [8, 16].slice(0, count >> 4))
    assert.equal(producers.changed?.size, count < 16 ? undefined : count % 16)
    assert.deepEqual(take(1), ['S1', ...range(0, count >> 1).map((id) => `R${id}`)])
  })
})

t.test('packing ahead stops if the producers are cleared between two slices', async (t) => {
  const { snapshots, producers } = setUp(32)
  t.equal(Array.from(snapshots.packAhead(producers, 2), () => producers.clear()).length, 1)
})

t.test('ten snapshots are kept, and older ones are further apart', async (t) => {
  const { snapshots, take } = setUp(1)
  for (const offset of range(1001, 1011)) take(offset, 1000)
  t.strictSame(snapshots.offsets, range(1001, 1011))
  for (const offset of range(1011, 1201)) take(offset, 1000)
  const distances = snapshots.offsets.map((offset) => 1200 - offset)
  t.strictSame(distances, [116, 64, 42, 22, 12, 6, 4, 2, 1, 0])
})
