/** An inspection sees what a startup would recover, and changes nothing. The old formats have their own tests. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import type { Store } from '../../storage/types.ts'
import { assertRejects, containing } from '../support/assertions.ts'
import {
  appendOne,
  copyRunningStore,
  drain,
  openTestStore,
  partition,
  readAll,
  temporaryDirectory,
  tinyLimits,
} from './stores.ts'
import { inspectUnchanged } from './unchanged-files.ts'

const contentOf = async (store: Store) => readAll(await store.logs.open(partition(1)))

/** Returns the directory of a killed store, with drained batches, batches in the journal and direct writes. */
async function killedStore() {
  const [original, directory] = [temporaryDirectory(), temporaryDirectory()]
  const store = await openTestStore(original, { limits: { ...tinyLimits, directAfterBytes: 3000 } })
  const log = await store.logs.open(partition(1))
  await appendOne(log)
  await drain(store)
  for (const bytes of [10, 2000, 2000, 2000, 10]) await appendOne(log, { payload: Buffer.alloc(bytes) })
  copyRunningStore(original, directory)
  const batches = await contentOf(store)
  await store.close()
  return { directory, batches }
}

t.test('a killed store is recovered in memory', async (t) => {
  const { directory, batches } = await killedStore()
  // A crash can leave tables whose numbers the next startup reuses.
  for (let number = 4; number < 20; number++)
    writeFileSync(join(directory, 'index', `${number}.ldb`.padStart(10, '0')), 'x')
  t.strictSame(await inspectUnchanged(directory, contentOf), batches)
})

t.test('a missing folder is reported, and is not created', async (t) => {
  const { directory } = await killedStore()
  await (await openTestStore(directory)).close()
  rmSync(join(directory, 'segments'), { recursive: true })
  await assertRejects(t, inspectUnchanged(directory, contentOf), { kind: 'corrupt', message: /Put the file back/ })
  t.notOk(readdirSync(directory).includes('segments'))
})

t.test('an error names the inspected directory, and not its temporary copy', async (t) => {
  const { directory } = await killedStore()
  rmSync(join(directory, 'index', 'CURRENT'))
  await assertRejects(t, inspectUnchanged(directory, contentOf), containing(`opening ${join(directory, 'index')}`))
})
