/** Tests that files in a shared process pass and fail as they do alone. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { runChild } from '../children.ts'
import { removeFolder, temporaryFolder } from '../node-process.ts'
import { longestFirst } from './durations.ts'
import { groupFiles } from './grouping.ts'
import { failedTopLevelTests, summarize } from './tap-output.ts'

async function runTogether(t, files: Record<string, string>) {
  const cwd = await temporaryFolder()
  t.teardown(() => removeFolder(cwd))
  mkdirSync(join(cwd, 'dist-test'))
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
  const header = `import t from ${JSON.stringify(pathToFileURL('dist-test/tap.js').href)}\n`
  for (const [name, code] of Object.entries(files)) writeFileSync(join(cwd, `dist-test/${name}.test.js`), header + code)
  const args = [resolve('dist-test/support/runner/shared-process.fixture.js'), ...Object.keys(files)]
  const { stdout, code } = await runChild(process.execPath, args, { cwd, env: {} })
  return { hasFailed: summarize(stdout, code).failed > 0, files: failedTopLevelTests(stdout) }
}

t.test('each kind of failure is attributed to its file, and the later files still run', async (t) => {
  const failing = {
    assertion: "t.test('a', async (t) => t.equal(1, 2))",
    loading: "throw new Error('no')",
    uncaught: "t.test('a', () => void setImmediate(() => { throw new Error('no') }))",
    empty: '',
  }
  const result = await runTogether(t, { first: 't.pass()', ...failing, last: 't.pass()' })
  t.strictSame(result, { hasFailed: true, files: Object.keys(failing) })
})

t.test('a file that calls process.exit fails the run', async (t) => {
  t.equal((await runTogether(t, { first: 't.pass()', exit: 'process.exit(0)', last: 't.pass()' })).hasFailed, true)
})

t.test('a file handle that is left open fails the run', async (t) => {
  const leak = "t.test('a', async (t) => t.ok((await (await import('node:fs/promises')).open('package.json')).fd))"
  t.equal((await runTogether(t, { leak, last: 't.pass()' })).hasFailed, true)
})

t.test('the hooks of a file end before the next file begins', async (t) => {
  const first = `globalThis.calls = []
    t.beforeEach(() => calls.push('before'))
    t.teardown(() => new Promise(setImmediate).then(() => calls.push('teardown')))
    t.test('a', async (t) => t.pass())`
  const second = "t.test('b', async (t) => t.strictSame(calls, ['before', 'teardown']))"
  t.strictSame(await runTogether(t, { first, second }), { hasFailed: false, files: [] })
})

t.test('long files and files that measure memory run alone, and the longest runs start first', async (t) => {
  const [leaks, long, ...files] = ['leaks', 'a.long', 'b', 'c'].map((name) => `tools/testing/${name}`)
  t.strictSame(longestFirst(groupFiles([...files, long]), { 'tools/testing': 20 })[0], { name: long })
  t.strictSame(longestFirst(groupFiles([leaks, long, ...files]), { [long]: 9, 'tools/testing': 20 }), [
    { name: 'tools/testing', files },
    { name: long },
    { name: leaks },
  ])
})
