/** Tests the check for unflushed files against the real system calls of small programs. */
import { realpathSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { runChild, stdoutOf } from '../children.ts'
import { removeFolder, temporaryFolder } from '../node-process.ts'
import { traceNode, withoutStrace } from './command-trace.ts'

const prelude = `const { mkdirSync: mkdir, renameSync: rename, copyFileSync: copy, rmSync: remove } = fs
const write = (path) => fs.promises.appendFile(path, 'x')
const flush = (...paths) => paths.forEach((path) => fs.fsyncSync(fs.openSync(path)))`

/** Each case runs in its own folder `@`, and names the unflushed file and what it lacks. */
const cases = {
  'complete ü': ["await write('@/a'); flush('@/a', '@')"],
  'no flush': ["await write('@/a'); flush('@')", 'a', 'its content'],
  'early flush': ["await write('@/a'); flush('@/a', '@'); await write('@/a')", 'a', 'its content'],
  'new name': ["await write('@/a'); flush('@/a')", 'a', 'the directory @'],
  'new directory': ["mkdir('@/d'); await write('@/d/a'); flush('@/d/a', '@/d')", 'd/a', 'the directory @'],
  'flushed rename': ["await write('@/a'); flush('@/a'); rename('link/@/a', 'link/@/b'); flush('@')"],
  'late rename': ["await write('@/a'); flush('@/a', '@'); rename('@/a', '@/b')", 'b', 'the directory @'],
  'renamed directory': [
    "mkdir('@/d'); await write('@/d/a'); rename('@/d', '@/e'); flush('@/e', '@')",
    'e/a',
    'its content',
  ],
  copy: ["await write('@/a'); copy('@/a', '@/b'); flush('@/a', '@')", 'b', 'its content'],
  'removed file': ["await write('@/a'); remove('@/a')"],
}

t.test('reports exactly the files that a power loss could corrupt', { skip: withoutStrace() }, async (t) => {
  const cwd = realpathSync(await temporaryFolder())
  t.teardown(() => removeFolder(cwd))
  symlinkSync('.', join(cwd, 'link'))
  const steps = Object.entries(cases).map(([name, [code]]) => `mkdir('@'); flush('.'); ${code}`.replaceAll('@', name))
  const trace = traceNode(['-e', `${prelude}; (async () => { ${steps.join('\n')} })()`])
  stdoutOf('the program', await runChild(...trace.command, { cwd }))
  t.strictSame(
    trace.takeUnflushed(cwd),
    Object.entries(cases).flatMap(([name, [, file, missing]]) =>
      file === undefined ? [] : `@/${file} was written without a flush of ${missing}`.replaceAll('@', join(cwd, name)),
    ),
  )
})
