/** Tests the package's executable: its errors without a build or on an old Node.js, and its compile cache. */
import { readFileSync } from 'node:fs'
import { chmod, cp, mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { runChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

t.test('the launcher reports a missing build or an unsupported Node.js version', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  await mkdir(join(folder, 'bin/runtime'), { recursive: true })
  for (const file of ['package.json', 'bin/samsa.cjs', 'bin/runtime/node-version.cjs'])
    await cp(file, join(folder, file))
  const launcher = join(folder, 'bin/samsa.cjs')
  assertMatch(t, await runChild(process.execPath, [launcher, 'up']), {
    code: 1,
    stderr: `samsa: Samsa is not built yet.\n  Run "npm ci" in ${folder} first.\n`,
  })
  const npx = await runChild('npx', ['samsa', 'up'], {
    cwd: folder,
    env: { ...process.env, npm_config_cache: join(folder, 'cache'), npm_config_update_notifier: 'false' },
  })
  assertMatch(t, npx, { code: 1, stderr: containing('Run "npm ci"') }, 'also in a clone')
  const old = join(folder, 'old.cjs')
  await writeFile(old, "Object.defineProperty(process.versions, 'node', { value: '18.20.8' })")
  assertMatch(t, await runChild(process.execPath, ['-r', old, resolve('bin/samsa.cjs'), 'up']), {
    code: 1,
    stderr: /^samsa: Samsa needs Node\.js 20\.19 or newer; this is /,
  })
  const refused: string[] = []
  for (const version of ['20.18.3', '20.19.0', '21.7.3', '22.11.0', '22.12.0', '24.0.0']) {
    const script = `Object.defineProperty(process.versions, 'node', { value: '${version}' })
      console.log(require('./bin/runtime/node-version.cjs').refusal?.split(';')[0] ?? 'supported')`
    refused.push((await runChild(process.execPath, ['-e', script])).stdout.trim())
  }
  const [needs20, needs22] = ['20.19', '22.12'].map((version) => `Samsa needs Node.js ${version} or newer`)
  t.strictSame(refused, [needs20, 'supported', needs22, needs22, 'supported', 'supported'])
  assertMatch(t, await runChild(process.execPath, [resolve('bin/samsa.cjs'), '--version']), { code: 0, stdout: /^\d/ })
})

t.test('the compile cache is used only if it is intact and matches the source file', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  await cp('dist/bin', join(folder, 'bin'), { recursive: true, filter: (path) => !path.endsWith('.map') })
  await symlink(resolve('node_modules'), join(folder, 'node_modules'))
  const run = (word: string) => runChild(process.execPath, [join(folder, 'bin/samsa.js'), word])
  const compiled = join(folder, 'compiled')
  const works = { code: 0, stdout: /^Usage: samsa /, stderr: /^$/ }

  assertMatch(t, await run('--help'), works)
  // The second run adds its compiled functions too.
  await run('--help')
  const cache = join(compiled, (await readdir(compiled))[0] ?? '')
  const { ino } = await stat(cache)
  assertMatch(t, await run('--help'), works)
  t.equal((await stat(cache)).ino, ino, 'V8 has accepted it')

  const otherRelease = join(folder, 'other-release.cjs')
  await writeFile(otherRelease, "Object.defineProperty(process, 'version', { value: `${process.version}0` })")
  await runChild(process.execPath, ['-r', otherRelease, join(folder, 'bin/samsa.js'), '--help'])
  const copies = await readdir(compiled)
  t.equal(copies.length, 2, 'another release of Node.js with the same V8 has its own cache')

  const intact = await readFile(cache)
  for (const damaged of [Buffer.from(intact).fill(0, 4096, 65_536), intact.subarray(0, 4096), Buffer.alloc(0)]) {
    await writeFile(cache, damaged)
    assertMatch(t, await run('--help'), works)
    t.notOk(damaged.equals(await readFile(cache)), 'it is written again')
  }

  const sources = (await readdir(join(folder, 'bin'))).map((name) => join(folder, 'bin', name))
  const program = sources.find(
    (path) => intact.includes(basename(path)) && readFileSync(path).includes('"Run a cluster"'),
  )
  await writeFile(program, (await readFile(program, 'utf8')).replace('Run a cluster', 'RUN A CLUSTER'))
  assertMatch(
    t,
    await run('--help'),
    { stdout: containing('RUN A CLUSTER') },
    'a changed program of the same length invalidates the cache',
  )

  await rm(compiled, { recursive: true })
  await writeFile(compiled, '')
  assertMatch(t, await run('--help'), works, 'it works if the cache cannot be written')
})

t.test(
  'the write permissions of the compile cache are no broader than those of the code, regardless of the umask',
  async (t) => {
    const folder = await temporaryFolder()
    t.teardown(() => removeFolder(folder))
    await cp('dist/bin', join(folder, 'bin'), { recursive: true, filter: (path) => !path.endsWith('.map') })
    await chmod(join(folder, 'bin'), 0o755)
    await symlink(resolve('node_modules'), join(folder, 'node_modules'))
    const compiled = join(folder, 'compiled')
    const modesAfterRun = async (): Promise<readonly string[]> => {
      await runChild('sh', ['-c', 'umask 0 && "$0" "$1" --help', process.execPath, join(folder, 'bin/samsa.js')])
      const paths = [compiled, ...(await readdir(compiled)).map((name) => join(compiled, name))]
      return [...new Set(await Promise.all(paths.map(async (path) => ((await stat(path)).mode & 0o777).toString(8))))]
    }
    t.strictSame(await modesAfterRun(), ['755', '644'])
    await chmod(join(compiled, (await readdir(compiled))[0] ?? ''), 0o666)
    t.strictSame(await modesAfterRun(), ['755', '644'], 'a world-writable file is replaced')
    await chmod(compiled, 0o777)
    await writeFile(join(compiled, 'foreign'), '', { mode: 0o600 })
    t.strictSame(await modesAfterRun(), ['755', '644'], 'a world-writable folder is replaced with all its files')
  },
)
