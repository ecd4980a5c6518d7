/** The rules by which a compacted log accepts or rejects the batches of a replica that has compacted differently. */
import t, { type Test } from 'tap'
import { unpooled } from '../../../../lib/common/buffer-pool.ts'
import { baseOffset } from '../../../../lib/common/record-batch.ts'
import { markerBytes } from '../../../../lib/common/transaction-marker.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { drain } from '../../stores.ts'
import { repairAsBroker } from './broker-repair.ts'
import { deleteSegmentFiles, zeroBatch, zeroFirstReplacement } from './corruption.ts'
import { deleteRetentionMs, Replica } from './replica.ts'
import { Writer } from './writer.ts'

/** Creates two replicas with the same batches, followed by one that compaction always keeps. */
async function pair(t: Test, write: (writer: Writer) => Buffer[]) {
  const writer = new Writer()
  const batches = [...write(writer), writer.data([['last', 'value']])]
  const [own, source] = [await new Replica().open(), await new Replica().open()]
  t.teardown(() => Promise.all([own.store.close(), source.store.close()]))
  for (const replica of [own, source]) {
    await replica.log.append(batches.map((batch) => Buffer.from(batch)))
    replica.highWatermark = writer.endOffset
  }
  const compact = (replica: Replica, to = writer.endOffset) => replica.compact({ to, now: writer.now })
  return {
    ...{ own, source, writer, compact },
    expected: writer.view(0),
    /** Removes the tombstones and the unneeded markers, which takes two rounds. */
    async purge(replica: Replica): Promise<void> {
      if (replica.log.cleanedTo < writer.endOffset - 1) await compact(replica, writer.endOffset - 1)
      writer.now += deleteRetentionMs
      await compact(replica)
    },
    async repair(offset: number) {
      await zeroBatch(own, offset)
      await own.repairFrom([source])
      return own.log.corruptRanges
    },
  }
}

/** The batch at offsets 0 and 1 has a value that the tombstone at offset 2 deletes. */
const deletion = (writer: Writer): Buffer[] => [
  writer.data([
    ['deleted', 'old'],
    ['kept', 'value'],
  ]),
  writer.data([['deleted', null]]),
]

/** The batch at offsets 0 and 1, and the batch at offset 2, have values that the batch at offset 3 supersedes. */
const updates = (writer: Writer): Buffer[] => [
  writer.data([
    ['a', 'old'],
    ['kept', 'value'],
  ]),
  writer.data([['b', 'old']]),
  writer.data([
    ['a', 'new'],
    ['b', 'new'],
  ]),
]

/** A transaction at offsets 0 and 1, whose only record is superseded. */
const transaction = (writer: Writer): Buffer[] => [
  writer.data([['a', 'old']], 7),
  writer.marker(7, 'commit'),
  writer.data([['a', 'new']]),
]

t.test('a log that has purged a tombstone rejects a copy that may have the deleted value', async (t) => {
  const { own, source, expected, compact, purge, repair } = await pair(t, deletion)
  await purge(own)
  t.strictSame(await repair(0), [{ from: 0, to: 2 }])
  await compact(source, source.requestedCleanTo)
  await own.repairFrom([source])
  t.strictSame(await own.view('indexes'), expected, 'it accepts the copy once the source has compacted that far')
})

t.test(
  'a log that has copied purged ranges from its leader rejects a copy that may have a deleted value',
  async (t) => {
    const { own, source, purge, repair } = await pair(t, deletion)
    await purge(own)
    const compacted = await own.batches()
    await own.log.resetTo(0)
    await own.log.append(compacted)
    t.strictSame(
      { cleanedTo: own.log.cleanedTo, corrupt: await repair(0) },
      { cleanedTo: 0, corrupt: [{ from: 0, to: 2 }] },
    )
    t.equal(source.requestedCleanTo, 3)
  },
)

t.test('two copies of a compacted log repair each other, unless the batch may have lost a tombstone', async (t) => {
  for (const [value, corrupt] of [
    ['old', []],
    [null, [{ from: 0, to: 2 }]],
  ]) {
    const { own, source, expected, compact, purge, repair } = await pair(t, (writer) => [
      writer.data([
        ['a', value],
        ['kept', 'value'],
      ]),
      writer.data([[value === null ? 'b' : 'a', 'new']]),
    ])
    await purge(source)
    const compacted = await source.batches()
    for (const { log } of [own, source]) {
      await log.resetTo(0)
      await log.append(compacted.map((batch) => Buffer.from(batch)))
    }
    await repair(0)
    await compact(source, source.requestedCleanTo)
    await own.repairFrom([source])
    t.strictSame(own.log.corruptRanges, corrupt)
    if (corrupt.length === 0) t.strictSame(await own.view('indexes'), expected)
  }
})

t.test('a value that a repair adds again is removed before its tombstone is purged, even after a crash', async (t) => {
  const { own, writer, expected, compact, purge, repair } = await pair(t, deletion)
  await compact(own, 3)
  await own.restart()
  t.strictSame(await repair(0), [])
  await own.crash()
  writer.now += deleteRetentionMs
  await purge(own)
  t.strictSame(await own.view('indexes'), expected)
})

t.test('the tombstone of a value that a repair adds again is kept for the whole retention time', async (t) => {
  const { own, writer, compact, repair } = await pair(t, deletion)
  const deletedKey = async () =>
    (await own.batches())
      .flatMap((batch) => readRecords(batch))
      .flatMap(({ key, value }) => (String(key) === 'deleted' ? [value?.toString() ?? 'tombstone'] : []))
  await compact(own, 3)
  writer.now += deleteRetentionMs
  await repair(0)
  const stages = [await deletedKey()]
  for (const waitMs of [0, deleteRetentionMs - 1, 1]) {
    await own.log.append([writer.data([['other', 'value']])])
    writer.now += waitMs
    await compact(own)
    stages.push(await deletedKey())
  }
  t.strictSame(stages, [['old', 'tombstone'], ['tombstone'], ['tombstone'], []])
})

t.test('a batch of data with the size of a marker is dropped if no transaction is open before it', async (t) => {
  for (const isOpen of [false, true]) {
    const { own, source, compact, purge, repair } = await pair(t, (writer) => [
      writer.data([['other', 'value']], isOpen ? 7 : undefined),
      writer.data([['small', 'value']]),
      ...(isOpen ? [writer.marker(7, 'commit')] : []),
      writer.data([['deleted', null]]),
      writer.data([['small', 'newer']]),
    ])
    t.equal((await own.batches())[1].length, markerBytes)
    await compact(own, 2)
    await purge(source)
    t.strictSame(await repair(1), isOpen ? [{ from: 1, to: 2 }] : [])
  }
})

t.test('a compaction that started before a repair does not purge the tombstone of an added value', async (t) => {
  const filler = (writer: Writer) => writer.data([['filler', 'x'.repeat(2000)]])
  const { own, writer, expected, compact, repair } = await pair(t, (writer) => [...deletion(writer), filler(writer)])
  await compact(own, 3)
  let repaired: Promise<unknown> | undefined
  const onStep = () => (repaired ??= repair(0))
  const isDone = await own.compact({ to: writer.endOffset, now: writer.now + deleteRetentionMs, onStep })
  t.strictSame(
    { isDone, corrupt: await repaired, ...(await own.view('indexes')) },
    { isDone: false, corrupt: [], ...expected },
  )
})

t.test('a log keeps a tombstone that the source has purged until it has removed the deleted value', async (t) => {
  const early = await pair(t, deletion)
  await early.purge(early.source)
  t.strictSame(await early.repair(2), [{ from: 2, to: 3 }])

  const { own, source, expected, compact, purge, repair } = await pair(t, deletion)
  await compact(own, 3)
  await purge(source)
  t.strictSame(await repair(2), [])
  await own.crash()
  t.strictSame({ purgedTo: own.log.purgedTo, ...(await own.view('indexes')) }, { purgedTo: 3, ...expected })
})

t.test('a leader keeps a tombstone that the source has purged while a follower is copying its log', async (t) => {
  const { own, source, compact, purge, repair } = await pair(t, deletion)
  await compact(own, 3)
  await purge(source)
  own.isBeingCopied = true
  t.strictSame(await repair(2), [{ from: 2, to: 3 }])
  own.isBeingCopied = false
  await own.repairFrom([source])
  t.strictSame(own.log.corruptRanges, [])
})

t.test("a broker's repair gives up a purged tombstone only if no follower is copying its log", async (t) => {
  for (const role of ['leader', 'follower'])
    for (const isFullyReplicated of [true, false]) {
      const { own, source, compact, purge } = await pair(t, deletion)
      await compact(own, 3)
      await purge(source)
      await zeroBatch(own, 2)
      await repairAsBroker(own, source, { role, isFullyReplicated })
      const isKept = role === 'leader' && !isFullyReplicated
      t.strictSame(own.log.corruptRanges, isKept ? [{ from: 2, to: 3 }] : [], `${role}, ${isFullyReplicated}`)
    }
})

t.test('a source does not state a compaction that ran after it had read its copies', async (t) => {
  const { own, source, expected, compact, purge } = await pair(t, deletion)
  await compact(own, 3)
  // The repair gives the log the deleted value back, unless the log takes the source's word that it is gone.
  const read = source.log.read.bind(source.log)
  source.log.read = async (...args) => {
    source.log.read = read
    const result = await read(...args)
    const batches = result.batches.map(unpooled)
    await compact(source, 3)
    return { ...result, batches }
  }
  await zeroBatch(own, 0)
  await own.repairFrom([source])
  await purge(own)
  t.strictSame(await own.view('indexes'), expected)
})

t.test('a log keeps a marker that the source has purged while it has records of the transaction', async (t) => {
  const { own, source, compact, purge, repair } = await pair(t, transaction)
  await compact(own, 2)
  source.log.producers.expire(Infinity)
  await purge(source)
  t.strictSame(await repair(1), [{ from: 1, to: 2 }])
})

t.test('an aborted record that a repair adds again stays aborted', async (t) => {
  const { own, expected, compact, repair } = await pair(t, (writer) => [
    writer.data([['a', 'aborted']], 7),
    writer.marker(7, 'abort'),
  ])
  await compact(own)
  t.strictSame(await repair(0), [])
  t.strictSame([await own.view('indexes'), await own.view('markers')], [expected, expected])
})

t.test('a batch that the log has removed is not added again', async (t) => {
  const { own, source, compact } = await pair(t, updates)
  await compact(own)
  own.log.state.miss(0, 5)
  await own.repairFrom([source])
  t.strictSame(
    (await own.batches()).map((batch) => baseOffset(batch)),
    [0, 3, 5],
  )
})

t.test('a log drops the superseded records that the source has removed', async (t) => {
  const { own, source, expected, compact, repair } = await pair(t, updates)
  await compact(source)
  t.strictSame([await repair(0), await repair(2)], [[], []])
  t.strictSame(await own.batches(), await source.batches())
  t.strictSame(await own.view('indexes'), expected)
})

t.test('a log drops no record for a source of a release that does not state its compaction', async (t) => {
  const { source, compact, repair } = await pair(t, updates)
  await compact(source)
  source.isOldRelease = true
  t.strictSame(await repair(2), [{ from: 2, to: 3 }])
  t.strictSame(await repair(0), [{ from: 0, to: 3 }])
})

t.test('a log drops no record in favour of one that an unclean election has lost', async (t) => {
  const { own, source, writer, compact, repair } = await pair(t, updates)
  await compact(source)
  await own.log.truncateTo(3)
  Object.assign(writer, { endOffset: 3, leaderEpoch: 1 })
  await own.log.append([writer.data([['other', 'value']])])
  t.strictSame(await repair(2), [{ from: 2, to: 3 }])
})

t.test('neither a corrupt batch nor deleted records of the source count as a gap', async (t) => {
  const { own, source, repair } = await pair(t, updates)
  await zeroBatch(source, 2)
  t.strictSame(await repair(2), [{ from: 2, to: 3 }])
  await source.log.deleteTo(3)
  await own.repairFrom([source])
  t.strictSame(own.log.corruptRanges, [{ from: 2, to: 3 }])
})

t.test('a recovery purges no tombstone after the journal has lost the removal of its value', async (t) => {
  const { own, expected, compact, purge } = await pair(t, (writer) => [
    writer.data([['deleted', 'old']]),
    writer.data([['deleted', null]]),
  ])
  await own.restart()
  await compact(own, 2)
  await purge(own)
  await zeroFirstReplacement(own)
  await own.crash()
  await own.repairFrom([])
  t.strictSame(await own.view('indexes'), expected)
})

t.test('a repaired part of a missing file stays repaired after a crash', async (t) => {
  const { own, source, compact } = await pair(t, (writer) => [writer.data([['first', 'value']]), ...updates(writer)])
  await drain(own.store)
  await compact(own)
  await deleteSegmentFiles(own)
  await own.crash()
  await own.repairFrom([source])
  await own.crash()
  t.strictSame(own.log.corruptRanges, [])
})

t.test('a gap between repaired batches of a missing file is not corrupt after a crash', async (t) => {
  const { own, source, compact } = await pair(t, (writer) => [
    writer.data([['first', 'value']]),
    writer.data([['a', 'old']]),
    writer.data([['a', 'new']]),
  ])
  await drain(own.store)
  await compact(own)
  await deleteSegmentFiles(own)
  await own.crash()
  await own.repairFrom([source])
  await own.crash()
  t.strictSame(own.log.corruptRanges, [])
})

t.test('a range that the index has lost takes no batch whose marker the log may have purged', async (t) => {
  const { own, source, compact, purge } = await pair(t, transaction)
  own.log.producers.expire(Infinity)
  await purge(own)
  await compact(source)
  own.log.state.lose(0, 1)
  await own.repairFrom([source])
  t.strictSame(own.log.corruptRanges, [{ from: 0, to: 1 }])
})

t.test('a range that the index has lost takes no gap in which the source may have purged a marker', async (t) => {
  const { own, source, compact, purge } = await pair(t, transaction)
  await compact(own, 2)
  await own.log.replace(1, 2, [])
  own.log.state.lose(1, 2)
  source.log.producers.expire(Infinity)
  await purge(source)
  await own.repairFrom([source])
  t.strictSame(own.log.corruptRanges, [{ from: 1, to: 2 }])
})
