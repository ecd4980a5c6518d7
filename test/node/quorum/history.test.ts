/** Reading the metadata log history: committed entries with their timestamps, starting at the log start. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { EntryCache } from '../../../lib/node/quorum/entry-cache.ts'
import { readHistory } from '../../../lib/node/quorum/history.ts'
import { decodeEntry, encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import type { MetadataReplica } from '../../../lib/node/quorum/replica-types.ts'
import type { HistoryEntry } from '../../../lib/node/quorum/types.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { create, QuorumWorld } from './quorum-world.ts'
import { ReplicaWorld, set, setting } from './replica-world.ts'
import { emptyDisk, SimulatedStore } from './simulated-store.ts'
import { Turns } from '../../../lib/io/turns.ts'

async function historyOf(world: ReplicaWorld, replica: MetadataReplica, from = 0): Promise<readonly HistoryEntry[]> {
  const entries: HistoryEntry[] = []
  let isDone = false
  const reading = (async () => {
    for await (const entry of replica.history(from)) entries.push(entry)
  })().finally(() => (isDone = true))
  await world.clock.until('the history', () => isDone)
  await reading
  return entries
}

/** The settings in the entries, by offset. */
function settingsIn(entries: readonly HistoryEntry[]): ReadonlyMap<number, string> {
  const nameOf = (record: MetadataRecord | undefined): string =>
    record?.type === 'config' ? record.name : (record?.type ?? '')
  return new Map(entries.map(({ offset, records }) => [offset, nameOf(records[0])]))
}

async function setAll(
  world: ReplicaWorld,
  replica: MetadataReplica,
  names: readonly string[],
  value = '',
): Promise<ReadonlyMap<number, string>> {
  const offsets = new Map<number, string>()
  for (const name of names) {
    let at: number | undefined
    void set(replica, name, value).then((offset) => (at = offset))
    offsets.set(await world.clock.until(name, () => at), name)
  }
  return offsets
}

t.test('all nodes return the same metadata log history, from any offset', async (t) => {
  const world = new ReplicaWorld(31)
  await world.form(3)
  const leader = await world.leader()
  const offsets = await setAll(
    world,
    leader,
    Array.from({ length: 40 }, (_, i) => `k${i}`),
  )
  await world.settled(leader)
  const all = await historyOf(world, leader)
  t.strictSame(
    all.map(({ offset }) => offset),
    Array.from(all, (_, i) => i),
    'offset by offset',
  )
  t.equal(all.length, leader.image.endOffset)
  for (const [offset, name] of offsets) t.equal(settingsIn(all).get(offset), name)
  for (const { replica } of world.running) t.strictSame(await historyOf(world, replica as MetadataReplica), all)
  t.strictSame(await historyOf(world, leader, 20), all.slice(20))
  t.strictSame(await historyOf(world, leader, 1e6), [])
})

t.test('the metadata log history contains only committed entries', async (t) => {
  const world = new ReplicaWorld(32)
  await world.form(3)
  const leader = await world.leader()
  await setAll(world, leader, ['a', 'b'])
  const before = (await historyOf(world, leader)).length
  world.isolate(world.leaderId())
  leader.propose([{ bytes: setting('lost', 'x'), replayed: undefined }])
  await world.clock.pass(50)
  t.equal((await historyOf(world, leader)).length, before)
  const next = await world.clock.until('another leader', () =>
    world.running.map(({ replica }) => replica).find((each) => each !== leader && each?.status().isActive === true),
  )
  await setAll(world, next, ['c'])
  world.cut.clear()
  await world.settled(next)
  const all = await historyOf(world, leader)
  t.strictSame(all, await historyOf(world, next), 'the old leader returns the entries that replaced its own')
  t.notOk([...settingsIn(all).values()].includes('lost'))
})

t.test('the history begins at the log start, even if a snapshot advances it during the read', async (t) => {
  const world = new ReplicaWorld(33, { snapshotBytes: 100_000 })
  await world.form(1)
  const leader = await world.leader()
  const long = 'x'.repeat(10_000)
  const grow = (prefix: string): Promise<unknown> =>
    setAll(
      world,
      leader,
      Array.from({ length: 9 }, (_, i) => `${prefix}${i}`),
      long,
    )
  await grow('a')
  const seen: number[] = []
  const reading = leader.history(0)[Symbol.asyncIterator]()
  const next = async (): Promise<boolean> => {
    let result: IteratorResult<HistoryEntry, void> | undefined
    void reading.next().then((one: IteratorResult<HistoryEntry, void>) => (result = one))
    const one = await world.clock.until('an entry', () => result)
    if (one.done !== true) seen.push(one.value.offset)
    return one.done !== true
  }
  await next()
  for (const prefix of ['b', 'c', 'd', 'e']) await grow(prefix)
  const { disk } = world.node(1)
  await world.clock.until('snapshots', () => disk.startOffset > 10)
  while (await next());
  t.ok(
    seen.length < 10 && seen.every((offset, i) => offset === i),
    `only entries that were read before: ${seen.join()}`,
  )
  const all = await historyOf(world, leader)
  t.equal(all[0]?.offset, disk.startOffset)
  t.equal(all.length, leader.image.endOffset - disk.startOffset)
})

t.test('committed entries are read from the cache while the disk still has truncated entries', async (t) => {
  const disk = emptyDisk()
  disk.entries = ['a', 'lost'].map((name) => ({ epoch: 1, bytes: setting(name, '') }))
  const cache = new EntryCache(1000)
  const names = async (): Promise<readonly string[]> => {
    const store = new SimulatedStore(disk, new SimulatedClock(), () => 0)
    const entries: HistoryEntry[] = []
    const deps = {
      store,
      cache,
      turns: new Turns({ monotonic: () => 0 }),
      extent: () => ({ startOffset: 0, endOffset: 3 }),
      epochAt: (offset: number) => (offset === 0 ? 1 : 2),
    }
    for await (const entry of readHistory(deps, 0)) entries.push(entry)
    return [...settingsIn(entries).values()]
  }
  t.strictSame(await names(), ['a'], 'missing entries are left out')
  cache.put(1, { epoch: 2, bytes: setting('b', ''), replayed: undefined })
  cache.put(2, { epoch: 2, bytes: setting('c', ''), replayed: undefined })
  t.strictSame(await names(), ['a', 'b', 'c'])
})

t.test('entries are timestamped by the active controller; old-format entries have no timestamp', async (t) => {
  const world = new QuorumWorld(1)
  await world.form(1)
  await world.leader()
  await world.broker(1)
  await world.clock.pass(5000)
  const [before, began] = [world.clock.now(), world.quorum(1).image.endOffset]
  await world.done('created', world.quorum(1).request(create('a')))
  const entries: HistoryEntry[] = []
  const reading = (async () => {
    for await (const entry of world.quorum(1).history(0)) entries.push(entry)
  })()
  await world.done('read', reading)
  t.ok(
    entries.every(({ timestamp }) => timestamp >= 1_700_000_000_000 && timestamp <= world.clock.now()),
    'also entries of elections',
  )
  const creation = entries.filter(({ offset }) => offset >= began)
  t.ok(creation.length > 0 && creation.every(({ timestamp }) => timestamp >= before))
  t.equal(decodeEntry(encodeRecords([{ type: 'noOp' }])).timestamp, -1)
  t.equal(decodeEntry(encodeRecords([{ type: 'noOp' }], 5)).timestamp, 5)
  const ofTheFirstFormat = Uint8Array.from([0x08, 1, 0x12, 2, 0x5a, 0])
  t.strictSame(decodeEntry(ofTheFirstFormat), { timestamp: -1, records: [{ type: 'noOp' }] })
})

t.test('the history reads only pages with committed entries', async (t) => {
  const log = Array.from({ length: 6 }, (_, i) => ({ epoch: 1, bytes: setting(`k${i}`, '') }))
  const choices = { from: [0, 1, 3, 5, 9], startOffset: [0, 2], endOffset: [2, 5, 6], pageSize: [1, 2, 9] }
  await checkCombinations(t, choices, async ({ from, pageSize, ...extent }) => {
    const events: string[] = []
    const read = async (offset: number) => {
      events.push(`read ${offset}`)
      return log.slice(offset, offset + pageSize)
    }
    const turns = new Turns({ monotonic: () => 0 })
    for await (const { records } of readHistory(
      { store: { read }, turns, extent: () => extent, epochAt: () => 1 },
      from,
    ))
      events.push(records[0].name)
    const wanted = [...log.keys()].slice(Math.max(from, extent.startOffset), extent.endOffset)
    const expected: string[] = []
    while (wanted.length > 0)
      expected.push(`read ${wanted[0]}`, ...wanted.splice(0, pageSize).map((offset) => `k${offset}`))
    deepStrictEqual(events, expected)
  })
})
