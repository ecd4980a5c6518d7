/** Runs the named test files one after another, each as a subtest. Starting a process costs more than most files. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t, { setRoot } from 'tap'

const root = t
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
