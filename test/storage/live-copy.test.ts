/** A copy of a directory that was not closed is treated as having lost data. */
import { cpSync, readdirSync, renameSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { emptyHistory } from '../../lib/node/start/disk/history-rules.ts'
import { copyStore, openTestStore, temporaryDirectory } from './stores.ts'

const root = temporaryDirectory()
const copy = (from, to) => copyStore(join(root, from), join(root, to))

async function stateOf(name) {
  const store = await openTestStore(join(root, name), { flushesBeforeAck: true })
  await store.close()
  return { keptLogs: store.keptLogs, suspicion: store.history.suspicion }
}

t.test('opening a copy of a running store reports data loss, unlike a moved or cleanly closed store', async (t) => {
  const store = await openTestStore(join(root, 'original'), { flushesBeforeAck: true })
  await store.saveHistory(emptyHistory)
  copy('original', 'running')
  await store.close()
  copy('original', 'stopped')
  renameSync(join(root, 'original'), join(root, 'moved'))
  t.strictSame(await stateOf('running'), { keptLogs: false, suspicion: 'copied' })
  t.strictSame(await stateOf('running'), { keptLogs: false, suspicion: 'copied' }, 'also after a tool has closed it')
  t.strictSame(await stateOf('stopped'), { keptLogs: true, suspicion: null })
  t.strictSame(await stateOf('moved'), { keptLogs: true, suspicion: null })
})

for (const tool of ['cp', 'rsync'])
  t.test(`a copy of a running store is detected after ${tool} has restored it over the original`, async (t) => {
    const store = await openTestStore(join(root, tool), { flushesBeforeAck: true })
    await store.saveHistory(emptyHistory)
    copy(tool, `${tool}-backup`)
    await store.close()
    const [journal, index] = ['journal', 'index'].map((name) => join(root, tool, name))
    // rsync keeps the folders, and sets the modification times of the files that it replaces.
    const removed = tool === 'cp' ? [journal] : readdirSync(journal).map((name) => join(journal, name))
    for (const [i, path] of [index, ...removed].entries()) renameSync(path, join(root, `${tool}-old-${i}`))
    for (const name of ['journal', 'index'])
      cpSync(join(root, `${tool}-backup`, name), join(root, tool, name), { recursive: true })
    const backedUpAt = new Date(Date.now() - 60_000)
    if (tool === 'rsync')
      for (const name of readdirSync(journal)) utimesSync(join(journal, name), backedUpAt, backedUpAt)
    t.strictSame(await stateOf(tool), { keptLogs: false, suspicion: 'copied' })
  })
