/** Tests the transaction state of a log. Planted bugs show that the random histories detect errors. */
import { join } from 'node:path'
import t from 'tap'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { openLevel } from '../../../storage/leveldb/database.ts'
import { table, tableRange } from '../../../storage/leveldb/keys.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { ProducerStates } from '../../../storage/state/producer-states.ts'
import { TransactionIndex } from '../../../storage/state/transaction-index.ts'
import { assertRejects } from '../../support/assertions.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { openTestStore, partition, temporaryDirectory } from '../stores.ts'
import { History } from './transaction-history.ts'

const seed = chooseSeed()

t.test('transaction state matches a simple model', async (t) => {
  for (let round = 0; round < rounds(20); round++) await History.run(seeded(seed + round))
  t.pass()
})

t.test('a truncation does not reopen transactions whose marker was removed by compaction', async (t) => {
  const store = await openTestStore(undefined)
  const log = await store.logs.open(partition(1))
  const marker = buildMarker({ producerId: 7, producerEpoch: 0, coordinatorEpoch: 1, outcome: 'abort' }, 1)
  marker.writeUInt32BE(1, 4)
  marker.writeInt32BE(0, 12)
  await log.append([tinyBatch({ base: 0, producerId: 7, producerEpoch: 0, attributes: 16 })])
  await (store.logs as NodeLogStore).checkpoint()
  await log.append([marker, tinyBatch({ base: 2 }), tinyBatch({ base: 3 })])
  t.ok(await log.replace(0, 2, []))
  await log.truncateTo(3)
  t.equal(log.producers.firstOpenOffset, undefined)
  await store.close()
})

t.test('a log whose aborted transaction index has lost an entry is marked corrupt and rejects reads', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory)
  let log = await store.logs.open(partition(1))
  const marker = buildMarker({ producerId: 7, producerEpoch: 0, coordinatorEpoch: 1, outcome: 'abort' }, 1)
  marker.writeUInt32BE(1, 4)
  marker.writeInt32BE(0, 12)
  await log.append([tinyBatch({ base: 0, producerId: 7, producerEpoch: 0, attributes: 16 }), marker])
  await store.close()
  const sizes = { writeBufferBytes: 1 << 20, blockCacheBytes: 1 << 20, blockBytes: 4096, maxFileBytes: 1 << 20 }
  const database = await openLevel(join(directory, 'index'), false, { ...sizes, maxOpenFiles: 74 })
  await database.clear(tableRange(table.aborted))
  await database.close()
  store = await openTestStore(directory)
  log = await store.logs.open(partition(1))
  t.ok(log.isDamaged)
  await assertRejects(t, log.read(0, { maxBytes: 1000, endOffset: 2, atLeastOne: true }), { name: 'StorageError' })
  await store.close()
})

t.test('the next checkpoint deletes the aborted transactions that a failed checkpoint did not delete', async (t) => {
  const aborted = [1, 3].map((lastOffset) => ({
    producerId: 7,
    firstOffset: lastOffset - 1,
    lastOffset,
    lastStableOffset: lastOffset + 1,
  }))
  const transactions = TransactionIndex.restore(aborted, [])
  transactions.deleteTo(2)
  const failed = transactions.takeUnsaved()
  transactions.deleteTo(4)
  transactions.saveAgain(failed)
  t.strictSame(transactions.takeUnsaved(), { added: [], obsolete: [1, 3] })
})

/** Replaces a method or getter until the returned function is called. */
function plant<T extends object>(target: T, name: keyof T & string, value: PropertyDescriptor): () => void {
  const original = Object.getOwnPropertyDescriptor(target, name)
  if (original === undefined) throw new Error(`no ${name}`)
  Object.defineProperty(target, name, { ...original, ...value })
  return () => void Object.defineProperty(target, name, original)
}

const nothing = (): void => undefined
const index = TransactionIndex.prototype
const states = ProducerStates.prototype

const bugs: Readonly<Record<string, () => () => void>> = {
  'the index survives a truncation': () => plant(index, 'truncateTo', { value: nothing }),
  'aborted transactions survive their marker': () => plant(index, 'replaced', { value: nothing }),
  'the stable offset passes markers that are not replicated': () =>
    plant(index, 'firstUnreplicatedOffset', { get: () => undefined }),
  'replicated markers hold readers back': () => plant(index, 'replicated', { value: nothing }),
  'unreplicated markers are forgotten by a restart': () => plant(index, 'unreplicated', { get: () => [] }),
  'open transactions are forgotten': () => plant(states, 'firstOpenOffset', { get: () => undefined }),
  'a checkpoint forgets aborted transactions': () =>
    plant(index, 'takeUnsaved', { value: () => ({ added: [], obsolete: [] }) }),
}

for (const [name, bug] of Object.entries(bugs)) {
  t.test(`the random histories detect a planted bug: ${name}`, async (t) => {
    const undo = bug()
    t.teardown(undo)
    const failed = async (): Promise<boolean> => {
      for (let round = 0; round < 50; round++) {
        const found = await History.run(seeded(seed + round)).then(
          () => false,
          () => true,
        )
        if (found) return true
      }
      return false
    }
    t.ok(await failed())
  })
}
