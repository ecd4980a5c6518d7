/** A copy of a directory that was not closed is treated as having lost data. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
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
    // rsync keeps the folders, and replaces the files that have changed.
    const removed = tool === 'cp' ? [journal] : readdirSync(journal).map((name) => join(journal, name))
    for (const [i, path] of [index, ...removed].entries()) renameSync(path, join(root, `${tool}-old-${i}`))
    for (const name of ['journal', 'index'])
      cpSync(join(root, `${tool}-backup`, name), join(root, tool, name), { recursive: true })
    t.strictSame(await stateOf(tool), { keptLogs: false, suspicion: 'copied' })
  })

t.test('modification times do not make the directory of a killed process look copied', async (t) => {
  const directory = join(root, 'clock')
  const store = await openTestStore(directory, { flushesBeforeAck: true })
  await store.saveHistory(emptyHistory)
  copy('clock', 'clock-killed')
  await store.close()
  // Undo the clean shutdown, but keep the identities of the journal files.
  rmSync(join(directory, 'index'), { recursive: true })
  renameSync(join(root, 'clock-killed', 'index'), join(directory, 'index'))
  for (const name of readdirSync(join(directory, 'journal'))) {
    const path = join(directory, 'journal', name)
    writeFileSync(path, readFileSync(join(root, 'clock-killed', 'journal', name)))
    utimesSync(path, 0, 0)
  }
  const reopened = await openTestStore(directory, { flushesBeforeAck: true })
  await reopened.close()
  t.strictSame([reopened.closedCleanly, reopened.history.suspicion], [false, null])
})
