/**
 * Leader epochs and producer state of a log follow Kafka's rules, and are restored after a restart and a truncation.
 */
import { join } from 'node:path'
import t from 'tap'
import { type Database, openLevel } from '../../../storage/leveldb/database.ts'
import { table, tableKey } from '../../../storage/leveldb/keys.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { ProducerStates } from '../../../storage/state/producer-states.ts'
import type { MetadataEntry, PartitionLog, Store } from '../../../storage/types.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { smallSizes } from '../leveldb/databases.ts'
import {
  appendMetadata,
  appendOne,
  copyStore,
  emptyPages,
  openTestStore,
  partition,
  small,
  temporaryDirectory,
} from '../stores.ts'

t.test('a log tracks the start and end offsets of its leader epochs', async (t) => {
  const epochs = new LeaderEpochs()
  t.equal(epochs.latest, undefined)
  t.equal(epochs.endOffsetFor(3, 0), undefined)
  t.ok(epochs.assign(1, 0))
  t.notOk(epochs.assign(1, 5))
  t.ok(epochs.assign(4, 10))
  t.ok(epochs.assign(5, 20))
  t.strictSame(epochs.endOffsetFor(0, 30), undefined, 'all epochs are higher')
  t.strictSame(epochs.endOffsetFor(1, 30), { epoch: 1, endOffset: 10 })
  t.strictSame(epochs.endOffsetFor(3, 30), { epoch: 1, endOffset: 10 }, 'the largest epoch that is not higher')
  t.strictSame(epochs.endOffsetFor(5, 30), { epoch: 5, endOffset: 30 })
  t.strictSame(epochs.endOffsetFor(9, 30), { epoch: 5, endOffset: 30 })
  t.ok(epochs.assign(7, 30))
  t.ok(epochs.assign(8, 30), 'an epoch without records is replaced')
  t.strictSame(
    epochs.entries.map((entry) => entry.epoch),
    [1, 4, 5, 8],
  )
  assertThrows(t, () => epochs.assign(6, 40), { message: /is out of order/ })
  epochs.truncateTo(30)
  t.equal(epochs.latest, 5)
  epochs.deleteTo(12)
  t.strictSame(epochs.entries, [
    { epoch: 4, startOffset: 12 },
    { epoch: 5, startOffset: 20 },
  ])
  epochs.deleteTo(100)
  t.strictSame(epochs.entries, [{ epoch: 5, startOffset: 100 }], 'an empty log keeps its last epoch')
})

t.test('leader epochs that are restored after a rollback are trimmed to the current log start', async (t) => {
  const epochs = new LeaderEpochs()
  epochs.assign(1, 0)
  epochs.assign(4, 10)
  const before = epochs.entries
  epochs.assign(5, 20)
  epochs.deleteTo(12)
  epochs.restore(before, 12)
  t.strictSame(epochs.entries, [{ epoch: 4, startOffset: 12 }])
})

t.test('leader epochs with an offset gap between them keep their end offsets across restarts', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory, small)
  let log = await store.logs.open(partition(1))
  await log.append([tinyBatch({ base: 0, count: 30, epoch: 1 }), tinyBatch({ base: 60, epoch: 2 })])
  const seen = ({ epochs }: PartitionLog): unknown => [
    epochs.endOffsetFor(1, 61),
    epochs.recordsEndFor(1, 61),
    epochs.recordsEndFor(2, 61),
  ]
  const ends = [
    { epoch: 1, endOffset: 60 },
    { epoch: 1, endOffset: 30 },
    { epoch: 2, endOffset: 61 },
  ]
  t.strictSame(seen(log), ends, 'for readers of the first epoch, and for replicas with its records')
  const copy = temporaryDirectory()
  copyStore(directory, copy)
  const killed = await openTestStore(copy, small)
  t.strictSame(seen(await killed.logs.open(partition(1))), ends, 'after a kill')
  await killed.close()
  await store.close()
  store = await openTestStore(directory, small)
  log = await store.logs.open(partition(1))
  t.strictSame(seen(log), ends, 'after a stop')
  await log.truncateTo(45)
  t.strictSame(log.epochs.entries, [{ epoch: 1, startOffset: 0 }])
  await store.close()
})

t.test('a lost range that is reported again is recorded only once', async (t) => {
  const state = new LogState(partition(0), 1, 0, await emptyPages())
  state.lose(10, 20)
  state.lose(10, 20)
  state.lose(15, 20)
  t.strictSame(state.lostRanges, [{ from: 10, to: 20 }])
})

const at = (base: number, sequence: number, more: object = {}): Buffer =>
  tinyBatch({ base, sequence, producerId: 9, producerEpoch: 2, ...more })

t.test('a log validates producer sequence numbers and epochs', async (t) => {
  const states = new ProducerStates()
  t.equal(states.check(at(0, 17)).kind, 'next', 'an unknown producer may start at any sequence')
  for (let i = 0; i < 7; i++) states.update(at(i * 2, 17 + i * 2, { count: 2, timestamp: 100 + i }))
  assertMatch(t, states.check(at(14, 29, { count: 2 })), {
    kind: 'duplicate',
    batch: { firstOffset: 12, lastOffset: 13, timestamp: 106 },
  })
  assertMatch(
    t,
    states.check(at(14, 21, { count: 2 })),
    { kind: 'duplicate', batch: { firstOffset: 4 } },
    'the fifth most recent batch',
  )
  t.strictSame(
    states.check(at(14, 19, { count: 2 })),
    { kind: 'oldDuplicate', endOffset: 4 },
    'the offset of the sixth is forgotten',
  )
  t.strictSame(
    states.check(at(14, 29, { count: 1 })),
    { kind: 'outOfOrder', expected: 31, got: 29 },
    'the same first sequence, but a different last one',
  )
  t.strictSame(states.check(at(14, 32)), { kind: 'outOfOrder', expected: 31, got: 32 })
  t.equal(states.check(at(14, 31)).kind, 'next')
  t.strictSame(states.check(at(14, 31, { producerEpoch: 1 })), { kind: 'staleEpoch', current: 2, got: 1 })
  t.strictSame(
    states.check(at(14, 31, { producerEpoch: 3 })),
    { kind: 'outOfOrder', expected: 0, got: 31 },
    'a new epoch starts at 0',
  )
  t.equal(states.check(at(14, 0, { producerEpoch: 3 })).kind, 'next')
  t.equal(states.check(tinyBatch({ base: 14 })).kind, 'next', 'no producer')

  t.equal(states.get(9)?.batches.length, 5, 'checks change nothing')

  states.update(at(14, 0x7ffffffe, { count: 3, producerId: 10 }))
  assertMatch(
    t,
    states.get(10)?.batches[0],
    { firstSequence: 0x7ffffffe, lastSequence: 0 },
    'wraps after the maximum sequence number',
  )
  t.equal(states.check(at(17, 1, { producerId: 10 })).kind, 'next')
  states.update(at(17, 0x7fffffff, { producerId: 11 }))
  t.equal(states.check(at(18, 0, { producerId: 11 })).kind, 'next')

  states.update(at(18, 0, { producerEpoch: 3, attributes: 16 }))
  t.equal(states.get(9)?.currentTransactionFirstOffset, 18)
  states.update(at(19, -1, { producerEpoch: 4, attributes: 48 }))
  assertMatch(
    t,
    states.get(9),
    { producerEpoch: 4, batches: [], currentTransactionFirstOffset: undefined },
    'a control batch ends it',
  )
  t.strictSame(states.check(at(20, 5, { producerEpoch: 4 })), { kind: 'outOfOrder', expected: 0, got: 5 })

  states.expire(10 ** 12)
  t.equal(states.size, 0)
})

t.test('epochs and producer state are correct after a restart, a truncation and a deletion', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, small)
  const log = await store.logs.open(partition(0))
  const states: string[] = []
  const snapshot = (from: typeof log): string => JSON.stringify([[...from.producers.all()], from.epochs.entries])
  for (let i = 0; i < 300; i++) {
    states[i] = snapshot(log)
    // Nine producers write in turn, and one of them is transactional.
    const producerId = i % 10 === 0 ? -1 : i % 9
    await appendOne(log, {
      producerId,
      producerEpoch: 0,
      sequence: i,
      epoch: Math.floor(i / 50),
      attributes: producerId === 4 ? 16 : 0,
      payload: Buffer.alloc(1_500),
    })
  }
  await log.truncateTo(290)
  t.equal(sorted(snapshot(log)), sorted(states[290] as string), 'after the last checkpoint')
  await log.truncateTo(210)
  t.equal(sorted(snapshot(log)), sorted(states[210] as string), 'to before a checkpoint')
  await log.truncateTo(7)
  t.equal(sorted(snapshot(log)), sorted(states[7] as string), 'to before all saved states')
  for (let i = 7; i < 60; i++) await appendOne(log, { producerId: 1, producerEpoch: 0, sequence: i, epoch: 8 })
  await log.deleteTo(55)
  t.equal(log.producers.get(1)?.batches.length, 5, 'deletion keeps all producers')
  const before = snapshot(log)
  await store.close()
  const again = await openTestStore(directory, small)
  t.equal(snapshot(await again.logs.open(partition(0))), before)
  await again.close()
})

/** The order of producers does not matter. */
function sorted(text: string): string {
  const [producers, epochs] = JSON.parse(text) as [{ producerId: number }[], unknown]
  return JSON.stringify([producers.sort((a, b) => a.producerId - b.producerId), epochs])
}

const entry = (i: number): MetadataEntry => ({ epoch: Math.floor(i / 10), bytes: Buffer.from(`entry ${i}`) })

async function textsFrom(store: Store, from: number): Promise<string[]> {
  return (await store.metadata.read(from, 1e6)).map((one) => Buffer.from(one.bytes).toString())
}

const voted = { epoch: 12, votedFor: 0, votedForDirectory: 'AAAAAAAAAAAAAAAAAAAAAC', recovering: false }
const nothing = { quorumState: undefined, install: undefined, truncateTo: undefined, append: [] }

t.test('metadata: entries, the vote and snapshots are stored and read back', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory, small)
  const reopen = async (): Promise<void> => {
    await store.close()
    store = await openTestStore(directory, small)
  }
  t.equal(store.identity, undefined)
  t.equal(store.metadata.quorumState, undefined)
  t.equal(await store.metadata.latestSnapshot(), undefined)
  await store.saveIdentity({
    clusterId: 'c',
    nodeId: 3,
    directoryId: 'd',
    initialVoters: [{ id: 3, directoryId: 'd', address: 'here:1' }],
  })
  await appendMetadata(
    store,
    Array.from({ length: 100 }, (_, i) => entry(i)),
  )
  t.equal(store.metadata.endOffset, 100)
  t.equal((await store.metadata.read(10, 1)).length, 1, 'at least one')
  await store.metadata.write({ ...nothing, quorumState: voted, truncateTo: 90, append: [entry(500)] })
  await reopen()
  assertMatch(t, store.identity, { initialVoters: [{ id: 3, directoryId: 'd', address: 'here:1' }] })
  assertMatch(t, store.metadata, { startOffset: 0, endOffset: 91, lostEntries: false })
  t.strictSame(await textsFrom(store, 89), ['entry 89', 'entry 500'])
  t.strictSame(store.metadata.quorumState, voted)
  await store.metadata.saveSnapshot({ endOffset: 40, epoch: 4, bytes: Buffer.alloc(100_000, 40) }, 0)
  t.equal(store.metadata.startOffset, 0, 'the log may be kept')
  await store.metadata.saveSnapshot({ endOffset: 80, epoch: 4, bytes: Buffer.alloc(100_000, 80) }, 40)
  t.equal(store.metadata.startOffset, 40)
  await reopen()
  assertMatch(t, await store.metadata.latestSnapshot(), { endOffset: 80, epoch: 4, bytes: Buffer.alloc(100_000, 80) })
  t.strictSame(await store.metadata.read(39, 100), [], 'entries below the start are deleted')
  t.equal((await textsFrom(store, 40)).length, 51)
  const install = { endOffset: 85, epoch: 9, bytes: Buffer.alloc(5) }
  await store.metadata.write({ ...nothing, install, append: [entry(900)] })
  await reopen()
  assertMatch(
    t,
    store.metadata,
    { startOffset: 85, endOffset: 86, lostEntries: false },
    "a leader's snapshot replaces the whole log",
  )
  t.strictSame(await textsFrom(store, 85), ['entry 900'])
  assertMatch(t, await store.metadata.latestSnapshot(), { endOffset: 85, epoch: 9 })
  await store.close()
})

t.test('metadata: a store closes cleanly while it is still deleting entries below the log start', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory)
  await appendMetadata(
    store,
    Array.from({ length: 30_000 }, () => entry(0)),
  )
  await store.metadata.saveSnapshot({ endOffset: 30_000, epoch: 0, bytes: Buffer.alloc(1) }, 30_000)
  await store.close()
  const next = await openTestStore(directory)
  t.ok(next.closedCleanly)
  await next.close()
})

/** Opens only the index of a closed store. */
async function tamper(directory: string, change: (index: Database) => Promise<void>): Promise<void> {
  const index = await openLevel(join(directory, 'index'), false, smallSizes)
  await change(index)
  await index.close()
}

t.test(
  'metadata log: lost entries are reported, and the first write removes them and marks the replica as recovering',
  async (t) => {
    const directory = temporaryDirectory()
    let store = await openTestStore(directory)
    await store.metadata.write({ ...nothing, quorumState: voted, append: range(30).map((i) => entry(i)) })
    await store.close()
    await tamper(directory, (index) => index.write([{ type: 'del', key: tableKey(table.metadataEntry, 10) }], true))
    for (const time of ['first', 'second']) {
      store = await openTestStore(directory)
      assertMatch(
        t,
        store.metadata,
        { startOffset: 0, endOffset: 10, lostEntries: true },
        `the ${time} time: nothing is deleted yet`,
      )
      assertMatch(t, store.metadata.quorumState, { epoch: 12, recovering: true })
      t.equal((await textsFrom(store, 0)).length, 10)
      if (time === 'first') await store.close()
    }
    await appendMetadata(store, [entry(500)])
    t.strictSame(await textsFrom(store, 9), ['entry 9', 'entry 500'])
    await store.close()
    store = await openTestStore(directory)
    assertMatch(t, store.metadata, { endOffset: 11, lostEntries: false })
    assertMatch(t, store.metadata.quorumState, { epoch: 12, recovering: true }, 'until the next vote')
    await store.metadata.write({ ...nothing, quorumState: voted })
    await store.close()
    store = await openTestStore(directory)
    assertMatch(t, store.metadata.quorumState, { recovering: false })
    await store.close()
  },
)

t.test(
  'metadata log: entries that are lost below the snapshot do not matter, but a lost snapshot empties the log',
  async (t) => {
    const directory = temporaryDirectory()
    let store = await openTestStore(directory)
    await store.metadata.write({ ...nothing, quorumState: voted, append: range(30).map((i) => entry(i)) })
    await store.metadata.saveSnapshot({ endOffset: 20, epoch: 1, bytes: Buffer.from('snapshot') }, 5)
    await store.close()
    await tamper(directory, (index) =>
      index.write([{ type: 'put', key: tableKey(table.metadataEntry, 7), value: Buffer.from('nonsense') }], true),
    )
    store = await openTestStore(directory)
    assertMatch(t, store.metadata, { startOffset: 20, endOffset: 30, lostEntries: false })
    t.equal((await textsFrom(store, 20)).length, 10)
    await appendMetadata(store, [entry(30)])
    await store.close()
    store = await openTestStore(directory)
    assertMatch(t, store.metadata, { startOffset: 20, endOffset: 31, lostEntries: false })
    await store.close()
    await tamper(directory, (index) => index.write([{ type: 'del', key: tableKey(table.metadataSnapshot, 20) }], true))
    store = await openTestStore(directory)
    assertMatch(t, store.metadata, { startOffset: 0, endOffset: 0, lostEntries: true })
    t.equal(await store.metadata.latestSnapshot(), undefined)
    assertMatch(t, store.metadata.quorumState, { epoch: 12, recovering: true })
    await store.metadata.write({ ...nothing, install: { endOffset: 50, epoch: 2, bytes: Buffer.from('new') } })
    await store.close()
    store = await openTestStore(directory)
    assertMatch(t, store.metadata, { startOffset: 50, endOffset: 50, lostEntries: false })
    await store.close()
  },
)
