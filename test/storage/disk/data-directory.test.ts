/** The checks of a data directory, and the durable creation of its entries and its format file. */
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { basename, join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import { prepareDirectory, raiseFormat, syncAncestors } from '../../../storage/disk/data-directory.ts'
import { assertRejects } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { openTestStore, temporaryDirectory } from '../stores.ts'
import { replaceBuiltins } from './builtins.ts'
import { CallTrace, fullError, ioError, systemError } from '../call-trace.ts'

const skip = process.platform === 'win32' && 'Windows cannot sync a directory'
const home = temporaryDirectory()

function directoryWith(format: string | undefined): string {
  const directory = fs.mkdtempSync(join(home, 'node-'))
  fs.mkdirSync(join(directory, 'index'))
  if (format !== undefined) fs.writeFileSync(join(directory, 'samsa-format'), format)
  return directory
}

/** Replaces the system calls that change files or sync directories. */
function traceChanges(t: Test): CallTrace {
  const trace = new CallTrace()
  const run = (call: string) => trace.call(call)
  replaceBuiltins(t, fs.promises, () => ({
    writeFile: (path, text, options) => run(`write ${basename(path)} ${text.trim()} flush=${options.flush}`),
    rename: (from, to) => run(`rename ${basename(from)} ${basename(to)}`),
    open: async (path) => ({ fd: path, close: () => undefined }),
  }))
  replaceBuiltins(t, fs, (real) => ({
    fsync: (path, done) => void run(`sync ${path}`).then(done, done),
    writev: (_fd, [text], offset, done) =>
      void run(`overwrite ${offset} ${String(text).trim()}`).then(() => done(null, text.length), done),
    fdatasync: (_fd, done) => void run('sync file').then(() => done(null), done),
    close: (fd) => trace.note('close') ?? real.closeSync(fd),
  }))
  return trace
}

t.test('a directory is new without a format file, and is rejected if it has an unknown format', async (t) => {
  await checkCombinations(t, { format: [undefined, '', '1\n', '2\n', '3\n', '4\n', '5\n'] }, async ({ format }) => {
    const outcome = await prepareDirectory(directoryWith(format)).catch((error) => error.kind)
    assert.equal(outcome, format === '1\n' || format === '5\n' ? 'format' : format === undefined)
  })
})

t.test('a directory that cannot be created is reported as a full disk or as an I/O error', async (t) => {
  const trace = new CallTrace()
  replaceBuiltins(t, fs.promises, () => ({ mkdir: () => trace.call('mkdir') }))
  for (const [kind, error] of Object.entries({ full: fullError, io: ioError })) {
    trace.fail('mkdir', error)
    await assertRejects(t, prepareDirectory(join(home, 'new')), { kind })
  }
})

t.test('the format is raised durably, in place from format 3, and is never lowered', { skip }, async (t) => {
  const [two, three, four] = ['2\n', '3\n', '4\n'].map(directoryWith)
  const trace = traceChanges(t)
  await raiseFormat(two, 4)
  t.strictSame(trace.take(), [
    'write samsa-format.new 4 flush=true',
    'rename samsa-format.new samsa-format',
    `sync ${two}`,
  ])
  await raiseFormat(three, 4)
  t.strictSame(trace.take(), ['overwrite 0 4', 'sync file', 'close'])
  for (const format of [3, 4] as const) await raiseFormat(four, format)
  t.strictSame(trace.take(), [])
  trace.fail('sync file', ioError)
  await assertRejects(t, raiseFormat(three, 4), { kind: 'io', message: /writing .*samsa-format/ })
})

t.test('all ancestors of a directory are synced, and only an I/O error is reported', { skip }, async (t) => {
  const trace = traceChanges(t)
  trace.fail('sync /a/b', systemError('EROFS'))
  await syncAncestors(resolve('/a/b/c'))
  t.strictSame(trace.take(), ['sync /a/b', 'sync /a', 'sync /'])
  trace.fail('sync /a', ioError)
  await assertRejects(t, syncAncestors('/a/b'), { kind: 'io' })
})

t.test('a new store syncs its directory, and the directories that were created for it', { skip }, async (t) => {
  /** The entries of each directory at the time of its last sync. */
  const synced = new Map<string, readonly string[]>()
  // The store opens a directory only to sync it.
  replaceBuiltins(t, fs.promises, ({ open }) => ({
    open(path, ...rest) {
      if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
        synced.set(String(path), fs.readdirSync(path).sort())
      return open(path, ...rest)
    },
  }))
  const parent = temporaryDirectory()
  const store = await openTestStore(join(parent, 'cluster', 'node'))
  t.teardown(() => store.close())
  t.strictSame(synced.get(join(parent, 'cluster', 'node')), ['index', 'journal', 'samsa-format', 'segments'])
  t.strictSame(synced.get(join(parent, 'cluster')), ['node'])
  t.strictSame(synced.get(parent), ['cluster'])
})
