/**
 * A store that has lost journal entries is fully usable once the loss is reported, and never trusts a corrupt batch.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { batchHeaderBytes } from '../../../lib/common/record-batch.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import { assertRejects } from '../../support/assertions.ts'
import { appendOne, copyRunningStore, drain, openTestStore, partition, readAll, temporaryDirectory } from '../stores.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { moveBatches } from '../../../storage/old-formats/format-3/move-batches.ts'

/** Flips a bit in the journal, `distance` bytes before the first occurrence of `text`. */
function flipBefore(directory: string, text: string, distance: number): void {
  const folder = join(directory, 'journal')
  const file = readdirSync(folder).find((name) => readFileSync(join(folder, name)).includes(text)) ?? 'missing'
  const bytes = readFileSync(join(folder, file))
  const at = bytes.indexOf(text) - distance
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
  writeFileSync(join(folder, file), bytes)
}

/** Returns the directory of a killed store with one log of ten records. */
async function killedStore(): Promise<string> {
  const home = temporaryDirectory()
  const store = await openTestStore(join(home, 'data'))
  const log = await store.logs.open(partition(1))
  for (let i = 0; i < 10; i++) await appendOne(log, { payload: Buffer.from(`record-${i}`) })
  await store.logs.saveHighWatermarks([{ topicPartition: partition(1), highWatermark: 10 }])
  copyRunningStore(join(home, 'data'), join(home, 'killed'))
  await store.close()
  return join(home, 'killed')
}

const lostEntries = [
  { entry: 'a batch', text: 'record-5', distance: batchHeaderBytes + 20 },
  { entry: 'the creation of a log', text: '{"topicId"', distance: 20 },
]

for (const { entry, text, distance } of lostEntries) {
  t.test(`a store that has lost ${entry} creates logs again once the loss is reported`, async (t) => {
    const directory = await killedStore()
    flipBefore(directory, text, distance)
    let store = await openTestStore(directory)
    t.equal(store.keptLogs, false)
    await assertRejects(t, store.logs.open(partition(2)), { kind: 'corrupt' })
    await store.lossReported()
    await appendOne(await store.logs.open(partition(2)))
    await (await store.logs.open(partition(1))).resetTo(0)
    const killedAgain = join(temporaryDirectory(), 'data')
    copyRunningStore(directory, killedAgain)
    await store.close()
    for (const next of [directory, killedAgain]) {
      store = await openTestStore(next)
      t.equal(store.keptLogs, true)
      t.equal((await store.logs.open(partition(2))).logEndOffset, 1)
      t.equal(store.logs.savedHighWatermark(partition(2)), undefined, 'a new log inherits nothing from a lost one')
      t.equal((await store.logs.open(partition(3))).isDamaged, false)
      await store.close()
    }
  })
}

t.test('a truncation does not rebuild producer state from a corrupt batch', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory)
  let log = await store.logs.open(partition(1))
  for (let sequence = 0; sequence < 3; sequence++)
    await appendOne(log, { producerId: 6, producerEpoch: 0, sequence, payload: Buffer.from(`record-${sequence}`) })
  await store.close()
  // The last byte of the producer id is at position 50 of the batch header.
  flipBefore(directory, 'record-1', batchHeaderBytes - 50)
  store = await openTestStore(directory)
  t.teardown(() => store.close())
  log = await store.logs.open(partition(1))
  await log.truncateTo(2)
  t.strictSame(
    [...log.producers.all()].map(({ producerId }) => producerId),
    [6],
  )
  t.equal(log.isDamaged, true)
})

t.test('a corrupt batch is still reported after space reclamation in format 3, and after the migration', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory, { format: 3 })
  const written = await store.logs.open(partition(1))
  for (let i = 0; i < 3; i++) await appendOne(written, { payload: Buffer.from(`record-${i}`) })
  await store.close()
  flipBefore(directory, 'record-1', 0)
  store = await openTestStore(directory)
  t.teardown(() => store.close())
  const log = (await store.logs.open(partition(1))) as StoredLog
  t.strictSame(await moveBatches(store.logs as NodeLogStore, log, 0, [0, Infinity]), { next: 3, bytes: 0 })
  await assertRejects(t, readAll(log), { kind: 'corrupt' })
  await store.upgradeFormat()
  await drain(store)
  t.equal(store.layout().unmigratedBytes, 0)
  t.strictSame(await store.logs.verify(partition(1), () => undefined), [
    { from: 1, to: 2, fault: 'the checksum does not match' },
  ])
})

t.test('a log whose last batch may be in a gap of the journal is still marked after the next restart', async (t) => {
  const [directory, killed] = [temporaryDirectory(), join(temporaryDirectory(), 'data')]
  let store = await openTestStore(directory)
  for (const number of [1, 2]) await appendOne(await store.logs.open(partition(number)))
  await store.close()
  store = await openTestStore(directory)
  await appendOne(await store.logs.open(partition(1)), { payload: Buffer.from('the last batch') })
  await appendOne(await store.logs.open(partition(2)))
  copyRunningStore(directory, killed)
  await store.close()
  flipBefore(killed, 'the last batch', batchHeaderBytes + 20)
  for (const start of ['first', 'second']) {
    store = await openTestStore(killed)
    const logs = [await store.logs.open(partition(1)), await store.logs.open(partition(2))]
    t.strictSame(
      logs.map(({ isDamaged }) => isDamaged),
      [true, false],
      `${start} start`,
    )
    await store.close()
  }
})
