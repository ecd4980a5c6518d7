/** Runs the named test files one after another, each as a subtest. Starting a process costs more than most files. */
import { resolve } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import t, { setRoot } from 'tap'
import { collectGarbage } from '../memory.ts'

const root = t
// Newer versions of Node.js throw when they collect an open file handle, in whichever test is running by then.
process.on('warning', (warning) => {
  if (warning.code === 'DEP0137') throw warning
})
for (const name of process.argv.slice(2)) {
  let file
  await root.test(name, async (test) => {
    setRoot((file = test))
    // A randomized test derives the command that repeats it from this argument.
    process.argv[1] = resolve(`dist-test/${name}.test.js`)
    await import(pathToFileURL(process.argv[1]).href)
  })
  if (file.count === 0) root.fail(name, { reason: 'the file has no tests' })
}
await root.test('no file has left a file handle open', async () => {
  collectGarbage()
  await turn().then(turn)
})
