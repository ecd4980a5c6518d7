/** Tests that files and their names are flushed, and that a failed write keeps the old file. */
import fs from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createDirectory, flushPath, treatAsTemporary, writeDurably } from '../../lib/platform/durable-files.ts'
import { systemError } from '../storage/call-trace.ts'
import { replaceBuiltins } from '../storage/disk/builtins.ts'
import { temporaryDirectory } from '../storage/stores.ts'
import { assertRejects } from '../support/assertions.ts'

const skip = process.platform === 'win32' && 'Windows cannot sync a directory'

t.test('each operation flushes the directories that it has changed', { skip }, async (t) => {
  const home = temporaryDirectory()
  const flushed: number[] = []
  replaceBuiltins(t, fs, () => ({
    fsync: (descriptor, done) => {
      flushed.push(fs.fstatSync(descriptor).ino)
      done(null)
    },
  }))
  const inodes = (...names: string[]) => names.map((name) => fs.statSync(join(home, name)).ino)
  await createDirectory(join(home, 'a/b'))
  t.strictSame(flushed.splice(0), inodes('a', '.'))
  await writeDurably(join(home, 'a/b/file'), 'text')
  t.strictSame(flushed.splice(0), inodes('a/b'))
  await flushPath(join(home, 'a'))
  t.strictSame(flushed.splice(0), inodes('a/b/file', 'a/b', 'a', '.'))
  treatAsTemporary(join(home, 'a'))
  for (const name of ['a/b/file', 'another']) await writeDurably(join(home, name), 'text')
  t.strictSame(flushed, inodes('.'), 'only the temporary folder is exempt')
})

t.test('a failed flush keeps the old content, and leaves no temporary file', async (t) => {
  const home = temporaryDirectory()
  await writeDurably(join(home, 'file'), 'old')
  replaceBuiltins(t, fs.promises, ({ writeFile }) => ({
    writeFile: async (path, content, { flush }) => {
      await writeFile(path, content)
      if (flush) throw systemError('EIO')
    },
  }))
  await assertRejects(t, writeDurably(join(home, 'file'), 'new'), { code: 'EIO' })
  t.strictSame([fs.readdirSync(home), fs.readFileSync(join(home, 'file'), 'utf8')], [['file'], 'old'])
})
