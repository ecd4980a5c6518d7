/** Repairs real stores from each other, for every place in which a log can be damaged. */
import { deepStrictEqual, ok } from 'node:assert'
import fs from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { unpooled } from '../../../lib/common/buffer-pool.ts'
import { copiesIn } from '../../../lib/node/broker/corruption/batch-copies.ts'
import { isSuperseded, saveSpareLog } from '../../../lib/node/broker/corruption/spare-logs.ts'
import { table, tableKey } from '../../../storage/leveldb/keys.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { systemError } from '../call-trace.ts'
import { replaceBuiltins } from '../disk/builtins.ts'
import { appendOne, copyRunningStore, drain, openTestStore, partition, readAll, temporaryDirectory } from '../stores.ts'

const options = { tailCacheBytes: 0, limits: { pageEntries: 4, groupPages: 3, fileBytes: 1000 } }
const textOf = (batch: number): string => `<batch ${batch}>`

/** Creates a replica with 40 batches of two records. Every tenth batch starts an epoch. */
async function replica({ epochOf = (batch: number) => Math.floor(batch / 10), epochId = 5 } = {}) {
  const it = {
    directory: temporaryDirectory(),
    async open() {
      it.store = await openTestStore(it.directory, options)
      it.log = await it.store.logs.open(partition(1))
    },
    restart: () => it.store.close().then(it.open),
    async crash() {
      const copy = temporaryDirectory()
      copyRunningStore(it.directory, copy)
      await it.store.close()
      it.directory = copy
      await it.open()
    },
    verify: () => it.store.logs.verify(partition(1), () => undefined),
    fileOf: (batch) =>
      fs
        .readdirSync(it.directory, { recursive: true })
        .map((name) => join(it.directory, name))
        .find((path) => /\.(journal|log)$/.test(path) && fs.readFileSync(path).includes(textOf(batch))),
    /** Overwrites the first byte of a batch's records, and this many bytes of its header. */
    damage(batch, headerBytes = 0) {
      const path = it.fileOf(batch)
      const descriptor = fs.openSync(path, 'r+')
      fs.writeSync(descriptor, '#'.repeat(headerBytes + 1), fs.readFileSync(path).indexOf(textOf(batch)) - headerBytes)
      fs.closeSync(descriptor)
    },
    /** Returns the number of batches that were transferred. */
    async repairFrom(source, change = (batch) => batch) {
      const steps = it.store.logs.repairOf(it.log)
      let count = 0
      await steps.replaceBatches(
        async function* (wanted) {
          const copies = await copiesIn(source.log, wanted)
          count += copies.length
          yield { batches: copies.map(change) }
        },
        () => true,
      )
      steps.acceptEnd()
      await steps.restoreState(0)
      return count
    },
    async state() {
      const { epochs, producers, sizeBytes, isDamaged, corruptRanges } = it.log
      const [batches, faults] = [await readAll(it.log), await it.verify()]
      const states = range(40).map((id) => producers.get(id)?.batches)
      return { epochs: epochs.entries, states, sizeBytes, isDamaged, corruptRanges, faults, batches }
    },
  }
  await it.open()
  it.log.setEpochIds(range(5).map((epoch) => ({ epoch, id: epochId })))
  for (const batch of range(40)) {
    const producer = { producerId: batch, producerEpoch: 0, sequence: 0 }
    await appendOne(it.log, { count: 2, epoch: epochOf(batch), payload: Buffer.from(textOf(batch)), ...producer })
  }
  await it.store.logs.flush()
  return it
}

const intact = await replica()
const expected = await intact.state()
t.teardown(() => intact.store.close())

const inFiles = (damage) => (it) =>
  drain(it.store)
    .then(it.restart)
    .then(() => damage(it))
    .then(it.restart)
const loseRecord = (letter, offset) => (it) =>
  it.store.logs.index.write([{ type: 'del', key: tableKey(letter, 1, offset) }], true)

/** Each kind of damage, with the most batches that its repair may transfer. */
const damages = {
  'a batch in the journal': [(it) => it.damage(20), 1],
  'a batch in a segment file': [inFiles((it) => it.damage(20, 61)), 1],
  'the first batches, found by a recovery': [(it) => (it.damage(0), it.damage(1), it.crash()), 2],
  'the batches around a new epoch, found by a recovery': [(it) => (it.damage(19), it.damage(20), it.crash()), 2],
  'a whole epoch, found by a recovery': [(it) => (range(10).forEach((n) => it.damage(10 + n)), it.crash()), 10],
  'the header of a journal entry': [(it) => (it.damage(25, 80), it.crash()), 1],
  'a missing segment file': [inFiles((it) => fs.rmSync(it.fileOf(20))), 15],
  'a short segment file': [inFiles((it) => fs.truncateSync(it.fileOf(20), 500)), 15],
  'an index page': [inFiles(loseRecord(table.page, 32)), 4],
  'the last index page': [inFiles(loseRecord(table.page, 72)), 4],
  'an index directory': [inFiles(loseRecord(table.directory, 24)), 12],
}

t.test('a repair transfers only the damaged batches, and restores the whole state durably', (t) =>
  checkCases(t, damages, async ([damage, mostBatches]) => {
    const it = await replica()
    await damage(it)
    ok((await it.verify()).length > 0)
    const transferred = await it.repairFrom(intact)
    ok(transferred <= mostBatches, `${transferred} batches were transferred`)
    deepStrictEqual(await it.state(), expected)
    await it.crash()
    deepStrictEqual(await it.repairFrom(intact), 0)
    await drain(it.store)
    await it.restart()
    deepStrictEqual(await it.state(), expected)
    await appendOne(it.log, { epoch: 9 })
    await it.store.close()
  }),
)

t.test('a repair replaces only the batches in an unreadable sector', async (t) => {
  const it = await replica()
  await drain(it.store)
  const { ino } = fs.statSync(it.fileOf(20))
  replaceBuiltins(t, fs, ({ readv }) => ({
    readv: (descriptor, parts, position, done) =>
      readv(descriptor, parts, position, (error, count) => {
        const isBad = fs.fstatSync(descriptor).ino === ino && Buffer.concat(parts).includes(textOf(20))
        done(isBad ? systemError('EIO') : error, count)
      }),
  }))
  t.equal(await readAll(it.log).catch(({ kind }) => kind), 'corrupt')
  t.equal(await it.repairFrom(intact), 1)
  await drain(it.store)
  t.strictSame(await it.state(), expected)
  await it.store.close()
})

t.test('a copy is rejected if it is corrupt, or belongs to another history', (t) => {
  const sources = [{ epochId: 6 }, { epochOf: (batch) => (batch < 20 ? Math.floor(batch / 10) : 4) }, 'corrupt']
  return checkCombinations(t, { source: sources, isLost: booleans }, async ({ source, isLost }) => {
    const [it, other] = [await replica(), await replica(source)]
    it.damage(25)
    await (isLost ? it.crash() : it.verify())
    await it.repairFrom(other, (batch) => (source === 'corrupt' ? batch.fill(0, 65, 66) : batch))
    deepStrictEqual([it.log.corruptRanges, it.log.isDamaged], [[{ from: 50, to: 52 }], isLost])
    await Promise.all([it.store.close(), other.store.close()])
  })
})

t.test('a hole is not filled if the records before it have diverged', async (t) => {
  const it = await replica({ epochOf: (batch) => (batch === 20 ? 1 : Math.floor(batch / 10)) })
  it.damage(21)
  await it.crash()
  await it.repairFrom(intact)
  t.strictSame(it.log.corruptRanges, [{ from: 42, to: 44 }])
  await it.store.close()
})

t.test('a purged range takes a copy of unknown compaction only if the checksums prove equality', async (t) => {
  const it = await replica()
  it.log.setPurgedTo(60)
  it.damage(5)
  for (const batch of [10, 35]) it.damage(batch, 61)
  await it.verify()
  await it.repairFrom(intact)
  t.strictSame(it.log.corruptRanges, [{ from: 20, to: 22 }])
  await it.store.close()
})

t.test('a finding survives a restart, and ends with its records', (t) => {
  const ends = {
    deletion: (log) => log.deleteTo(42),
    reset: (log) => log.resetTo(0),
    truncation: (log) => log.truncateTo(40),
  }
  return checkCases(t, ends, async (end) => {
    const it = await replica()
    await inFiles(() => it.damage(20))(it)
    await readAll(it.log).catch(() => undefined)
    await it.restart()
    deepStrictEqual(it.log.corruptRanges, [{ from: 40, to: 42 }])
    await end(it.log)
    await it.crash()
    deepStrictEqual(it.log.corruptRanges, [])
    await it.store.close()
  })
})

t.test('appends after a lost end are readable after a crash', async (t) => {
  const it = await replica()
  it.damage(39)
  await it.crash()
  await it.repairFrom(intact)
  await it.log.append([Buffer.from(expected.batches[39])])
  await it.crash()
  t.strictSame(await it.state(), expected)
  await it.store.close()
})

t.test(
  'a spare log has every readable batch, repairs other replicas, and is kept while it may be needed',
  async (t) => {
    const [it, other] = [await replica(), await replica()]
    it.damage(3)
    await it.crash()
    for (const batch of [20, 22]) it.damage(batch)
    const spare = await saveSpareLog(it.store.logs, it.log, { partitionEpoch: 7 })
    t.strictSame(
      (await readAll(spare)).map(unpooled),
      expected.batches.filter((_, batch) => ![3, 20, 22].includes(batch)),
    )
    other.damage(21)
    await other.verify()
    await other.repairFrom({ log: spare })
    t.strictSame(await other.state(), expected)

    await other.log.truncateTo(78)
    const cases = {
      'in sync': [intact, {}, true],
      'not in sync': [intact, { isr: [2] }, false],
      'outdated metadata': [intact, { partitionEpoch: 7 }, false],
      'uncommitted records': [other, { lossEpoch: 3 }, true],
      'an election that lost nothing': [intact, { lossEpoch: 4 }, true],
      'an election that lost records': [other, { lossEpoch: 4 }, false],
    }
    await checkCases(t, cases, ([{ log }, image, result]) =>
      deepStrictEqual(isSuperseded(spare, log, { partitionEpoch: 8, isr: [1, 2], ...image }, 1), result),
    )
    await Promise.all([it.store.close(), other.store.close()])
  },
)

t.test('a spare log continues after a lost batch that follows a gap', async (t) => {
  const it = await replica()
  await it.log.replace(36, 40, [])
  it.log.state.lose(40, 42)
  const spare = await saveSpareLog(it.store.logs, it.log, { partitionEpoch: 7 })
  t.strictSame(await readAll(spare), expected.batches.toSpliced(18, 3))
  await it.store.close()
})
