/** A copy of a directory that was not closed is treated as having lost data. */
import { deepStrictEqual } from 'node:assert'
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { emptyHistory } from '../../../lib/node/start/disk/history-rules.ts'
import { fileName } from '../../../storage/journal/journal-file.ts'
import {
  changeFormatFile,
  detectLiveCopy,
  forgetUnsavedJournalFile,
  inspectFiles,
  recordJournalFiles,
} from '../../../storage/recovery/live-copy.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { until } from '../../support/waiting.ts'
import { CallTrace } from '../call-trace.ts'
import { copyStore, openTestStore, temporaryDirectory } from '../stores.ts'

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

function writerOf(manifest) {
  const trace = new CallTrace()
  const writer = {
    manifest,
    trace,
    commit: (_, change) => trace.call('commit', () => (writer.manifest = change(writer.manifest))),
  }
  return writer
}

/** Creates a directory with a format file and the journal files `a` and `b`. */
function directoryWithFiles() {
  const directory = temporaryDirectory()
  mkdirSync(join(directory, 'journal'))
  const [format, a, b] = ['samsa-format', 'journal/a', 'journal/b'].map((name) => {
    writeFileSync(join(directory, name), '')
    const { ino, birthtimeMs } = statSync(join(directory, name))
    return { name: name.at(-1), ino, birthtimeMs }
  })
  return { directory, fileId: `${format.ino}:${format.birthtimeMs}`, a, b }
}

t.test('a journal file counts as replaced if it has another inode or another real birth time', async (t) => {
  const { directory, fileId, a } = directoryWithFiles()
  const path = join(directory, 'journal', 'a')
  t.equal(await inspectFiles(join(directory, 'missing'), a), undefined)
  t.strictSame(await inspectFiles(directory), { fileId, isReplaced: false })
  const choices = { isChanged: booleans, name: ['a', 'missing'], ino: [a.ino, -1], birthtimeMs: [a.birthtimeMs, -1] }
  await checkCombinations(t, choices, async ({ isChanged, ...saved }) => {
    // A birth time that equals the time of the last change may be that time, where birth times are not available.
    while (isChanged && statSync(path).ctimeMs <= a.birthtimeMs) utimesSync(path, 1, 1)
    const { birthtimeMs, ctimeMs } = statSync(path)
    const isOther = saved.ino === -1 || (saved.birthtimeMs !== birthtimeMs && birthtimeMs !== ctimeMs)
    deepStrictEqual(await inspectFiles(directory, saved), { fileId, isReplaced: saved.name === 'a' && isOther })
  })
})

t.test('a copy is suspicious if the store was open and has run as a node', async (t) => {
  const choices = {
    previous: [undefined, 'same', 'other'],
    history: [undefined, { runNumber: 1 }, { runNumber: 1, suspicion: 'outdated' }],
    isReplaced: booleans,
    closedCleanly: booleans,
  }
  await checkCombinations(t, choices, async ({ previous, history, isReplaced, closedCleanly }) => {
    const writer = writerOf({ fileId: previous, history })
    deepStrictEqual(await writer.trace.of(detectLiveCopy(writer, undefined, closedCleanly)), ['done'])
    const calls = await writer.trace.of(detectLiveCopy(writer, { fileId: 'same', isReplaced }, closedCleanly))
    const isCopy = !closedCleanly && (isReplaced || previous === 'other')
    const loss = isCopy && history ? { untoldLoss: true, history: { suspicion: 'copied', ...history } } : {}
    deepStrictEqual(writer.manifest, { fileId: 'same', history, ...loss })
    deepStrictEqual(calls, isCopy || previous !== 'same' ? ['commit', 'done'] : ['done'])
  })
})

t.test('the identity of a journal file is forgotten if recovery may replace that file', async (t) => {
  await checkCombinations(t, { first: [undefined, 99, 100, 101] }, async ({ first }) => {
    const journalFile = first && { name: fileName(first) }
    const writer = writerOf({ applied: 100, journalFile })
    deepStrictEqual(
      await writer.trace.of(forgetUnsavedJournalFile(writer)),
      first >= 100 ? ['commit', 'done'] : ['done'],
    )
    deepStrictEqual(writer.manifest, { applied: 100, journalFile: first >= 100 ? undefined : journalFile })
  })
})

t.test(
  'the active journal file is recorded immediately, and a second after a roll, until that is stopped',
  async (t) => {
    const { directory, a, b } = directoryWithFiles()
    const [writer, clock, journal] = [writerOf({ applied: 1 }), new SimulatedClock(), { files: [b, b, a] }]
    const stop = await recordJournalFiles(directory, journal, writer, clock)
    t.strictSame([writer.manifest, clock.delays], [{ applied: 1, journalFile: a }, []])
    for (const file of [b, a]) {
      journal.files.push(file)
      journal.onNewFile()
      journal.onNewFile()
      t.strictSame(clock.delays, [1000])
      clock.fire(1000)
      await until('the file is recorded', () => writer.manifest.journalFile.name === file.name)
      t.strictSame(writer.manifest.journalFile, file)
    }
    await writer.trace.settled()
    journal.onNewFile()
    clock.fire(1000)
    journal.onNewFile()
    stop()
    await inspectFiles(directory, a)
    t.strictSame([await writer.trace.settled(), clock.delays, journal.onNewFile], [[], [], undefined])
  },
)

t.test('the identity of the format file is unknown while the file is changed', async (t) => {
  const { directory, fileId } = directoryWithFiles()
  const writer = writerOf({ fileId: 'old', history: {} })
  const change = () => writer.trace.call(`change ${writer.manifest.fileId}`)
  writer.trace.during['change undefined'] = () => inspectFiles(directory).then(() => inspectFiles(directory))
  t.strictSame(await writer.trace.of(changeFormatFile(writer, change, directory)), [
    'commit',
    'change undefined',
    'commit',
    'done',
  ])
  t.strictSame(writer.manifest, { fileId, history: {} })
})
