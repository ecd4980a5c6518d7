/** Runs the build on systems that lack a feature, which a preloaded script takes away from Node.js. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertMatch } from '../support/assertions.ts'
import { runChild } from '../support/children.ts'
import { removeFolder, samsa, temporaryFolder } from '../support/node-process.ts'

/** Returns a function that runs `samsa` in a new folder. Every process runs `script` first. */
async function samsaWith(t: Test, script: string) {
  const cwd = await temporaryFolder()
  await writeFile(join(cwd, 'preload.cjs'), `const fs = require('fs'); ${script}`)
  const options = `--require ${JSON.stringify(join(cwd, 'preload.cjs'))}`
  const env = { NODE_OPTIONS: options, SAMSA_NODE_OPTIONS: options }
  const run = (words: string) => samsa(words.split(' '), { cwd, env })
  t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))
  return run
}

const onlyLinux = { skip: process.platform !== 'linux' && 'only Linux has /proc' }

t.test('a cluster runs without symbolic links and without statx', onlyLinux, async (t) => {
  const run = await samsaWith(
    t,
    `fs.promises.symlink = async () => { throw Object.assign(new Error('no links'), { code: 'ENOSYS' }) }
    const withoutStatx = (stats) => stats && Object.assign(stats, { birthtimeNs: stats.ctimeNs })
    const [statSync, stat] = [fs.statSync, fs.promises.stat]
    fs.statSync = (...args) => withoutStatx(statSync(...args))
    fs.promises.stat = (...args) => stat(...args).then(withoutStatx)`,
  )
  for (const words of ['up --nodes 1 --port 0 --timeout 120', 'chaos kill 1', 'chaos start 1 --timeout 120'])
    assertMatch(t, await run(words), { code: 0 }, words)
})

t.test('without /proc, nodes are found, paused and stopped through their control channels', onlyLinux, async (t) => {
  const run = await samsaWith(
    t,
    `for (const [owner, name] of [[fs, 'existsSync'], [fs.promises, 'readdir'], [fs.promises, 'readlink']]) {
      const real = owner[name]
      owner[name] = (path, ...rest) => real(String(path).replace(/^\\/proc/, '/no-proc'), ...rest)
    }`,
  )
  assertMatch(t, await run('up --nodes 1 --port 0 --timeout 120'), { code: 0 })
  assertMatch(t, await run('chaos pause 1'), { code: 0, stdout: /paused/ })
  assertMatch(t, await run('topic list --timeout 1'), { stderr: /Node 1 is paused/ })
  assertMatch(t, await run('down --grace 60'), { code: 0, stdout: /^Node 1 \(pid \d+\) stopped\./ })
})

t.test('without a LevelDB binary, createCluster() works, and a node on disk reports what is missing', async (t) => {
  const script = `
    const { dlopen } = process
    process.dlopen = (module, file, ...rest) => {
      if (file.includes('classic-level')) throw new Error('wrong architecture')
      return dlopen(module, file, ...rest)
    }`
  const test = `${script}; require('samsa/testing').createCluster({ topics: { t: {} } }).then((one) => one.stop())`
  assertMatch(t, await runChild(process.execPath, ['--input-type=commonjs', '-e', test]), { code: 0 })
  const run = await samsaWith(t, script)
  const stderr = /^samsa: node 1: .*Samsa has no LevelDB for this system[^]*npm rebuild classic-level/
  assertMatch(t, await run('up --nodes 1 --port 0 --timeout 120'), { code: 1, stderr })
})
