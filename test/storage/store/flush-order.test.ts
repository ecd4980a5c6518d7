/** The rules about flushes, each as "A before B" at the interface of the disk. */
import t from 'tap'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import type { PartitionLog, Store } from '../../../storage/types.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { seeded } from '../../support/seed.ts'
import { FragileDisk } from '../crash-points/fragile-disk.ts'
import { appendOne, drain, openTestStore, partition } from '../stores.ts'

interface Scene {
  readonly store: Store
  readonly log: PartitionLog
}

interface Rule {
  /** Where the three batches of the log are when the action starts. */
  readonly batches: 'journal' | 'file'
  readonly action: (scene: Scene) => Promise<unknown>
  /** Disk operations that must complete in this order. "done" is the end of the action. */
  readonly order: readonly string[]
}

const checkpoint = ({ logs }: Store) => (logs as NodeLogStore).checkpoint()
const thenDrain = (change: Rule['action']) => (scene: Scene) => change(scene).then(() => drain(scene.store))
const durable = ['journal write', 'journal sync', 'done']

const rules: Readonly<Record<string, Rule>> = {
  'a drained file is flushed before the index refers to it, and the journal is deleted last': {
    batches: 'journal',
    action: ({ store }) => drain(store),
    order: ['segments write', 'segments sync', 'index write', 'journal remove'],
  },
  'the name of a drained file is flushed before the index refers to it': {
    batches: 'journal',
    action: ({ store }) => drain(store),
    order: ['segments create', 'segments sync names', 'index write'],
  },
  'the journal is flushed before a checkpoint': {
    batches: 'journal',
    action: ({ store, log }) => appendOne(log).then(() => checkpoint(store)),
    order: ['journal write', 'journal sync', 'index write'],
  },
  'a direct write precedes its reference, and is flushed with the journal': {
    batches: 'file',
    action: ({ store, log }) => appendOne(log, { payload: Buffer.alloc(2000) }).then(() => store.logs.flush()),
    order: ['segments write', 'journal write', 'segments sync', 'done'],
  },
  'a deletion of records is saved before their file is deleted': {
    batches: 'file',
    action: thenDrain(({ log }) => log.deleteTo(3)),
    order: ['journal sync', 'index write', 'segments remove'],
  },
  'a deletion of a log is saved before its files are deleted': {
    batches: 'file',
    action: thenDrain(({ store }) => store.logs.delete(partition(1))),
    order: ['journal sync', 'index write', 'segments remove'],
  },
  'a rewritten file is flushed and saved before the original is deleted': {
    batches: 'file',
    action: thenDrain(({ log }) => log.deleteTo(2)),
    order: ['segments sync', 'index write', 'segments remove'],
  },
  'a truncation is saved before the file is shortened': {
    batches: 'file',
    action: thenDrain(({ log }) => log.truncateTo(2)),
    order: ['journal sync', 'index write', 'segments truncate'],
  },
  'a truncation is flushed before it resolves': {
    batches: 'file',
    action: ({ log }) => log.truncateTo(2),
    order: durable,
  },
  'a reset is flushed before it resolves': { batches: 'file', action: ({ log }) => log.resetTo(9), order: durable },
  'a replacement is flushed before it resolves': {
    batches: 'file',
    action: ({ log }) => log.replace(0, 1, []),
    order: durable,
  },
}

/** Returns the disk operations of an action, in the order of their completion. */
async function operationsOf({ batches, action }: Pick<Rule, 'batches' | 'action'>): Promise<string[]> {
  const [disk, operations] = [new FragileDisk(seeded(1)), [] as string[]]
  const limits = { directBatchBytes: 1000, directAfterBytes: 0 }
  const store = await openTestStore(undefined, { ...disk.start(), clock: new SimulatedClock(), limits })
  const log = await store.logs.open(partition(1))
  for (let i = 0; i < 3; i++) await appendOne(log)
  if (batches === 'file') await drain(store)
  await store.logs.flush()
  // Flushes are slow, so an operation that does not wait for one overtakes it.
  disk.delayOf = (name) => (name?.includes('sync') === true ? 30 : 0)
  disk.onOperation = (name) => void operations.push(name)
  await action({ store, log })
  disk.kill()
  return [...operations, 'done']
}

for (const [name, rule] of Object.entries(rules)) {
  t.test(name, async (t) => {
    const firstOfEach = new Set((await operationsOf(rule)).filter((operation) => rule.order.includes(operation)))
    t.strictSame([...firstOfEach], rule.order)
  })
}

t.test('the marker of a clean shutdown follows the last commit, and is flushed', async (t) => {
  const operations = await operationsOf({ batches: 'journal', action: ({ store }) => store.close() })
  const order = ['index write', 'journal write', 'journal sync']
  const lastOfEach = operations.filter((name, at) => order.includes(name) && at === operations.lastIndexOf(name))
  t.strictSame(lastOfEach, order)
})
