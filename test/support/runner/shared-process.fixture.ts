/** Runs the named test files sequentially, each as a subtest. Starting a process costs more than most files. */
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t, { setRoot } from 'tap'
import { setSampleFactor } from '../seed.ts'
import samples from './samples.json' with { type: 'json' }

// Newer versions of Node.js throw when they collect an open file handle, in whichever test is running by then. The
// handles are therefore kept, and a leak always fails the run and names its file.
const opened = []
const { open } = fs
fs.open = async (...args) => {
  const handle = await open(...args)
  opened.push({ handle, path: args[0], test: process.argv[1] })
  return handle
}
syncBuiltinESMExports()
process.on('exit', () => {
  for (const { path, test } of opened.filter(({ handle }) => handle.fd !== -1)) {
    console.error(`not ok 0 - ${test} has not closed ${path}`)
    process.exitCode = 1
  }
})

const root = t
for (const name of process.argv.slice(2)) {
  let file
  await root.test(name, async (test) => {
    setRoot((file = test))
    // A long file shares a process only as a sample.
    setSampleFactor(samples[name])
    // A randomized test derives the command that repeats it from this argument.
    process.argv[1] = resolve(`dist-test/${name}.test.js`)
    await import(pathToFileURL(process.argv[1]).href)
  })
  if (file.count === 0) root.fail(name, { reason: 'the file has no tests' })
}
