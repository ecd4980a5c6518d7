/** Builds the executable and the wheel, and uses them as a user who has neither Node.js nor a clone. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import { findProgram } from '../../lib/platform/process-trees.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { resetsClientsDuringStall } from '../platform/stalled-node.ts'
import { assertMatch, between, containing } from '../support/assertions.ts'
import { runChild } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { installing } from '../support/packed.ts'
import { pageSection } from '../support/pages.ts'
import { until } from '../support/waiting.ts'
import { lazyModuleProbe } from './lazy-modules.ts'
import { createUser, python } from './user.ts'

const limitMs = 1_200_000
t.setTimeout(limitMs)

const example = (heading: string): string =>
  /^```\w+\n([^]*?)^```/m.exec(pageSection('docs/test/fixtures-by-language.md', heading))?.[1] ?? ''
const missing = (name: string) => findProgram(name) === undefined && `there is no ${name}`

if (process.platform !== 'linux') t.plan(0, 'the release workflow tests the executable on other systems')
else {
  const folder = await temporaryFolder()
  const output = join(folder, 'output')
  const user = createUser(folder, output)
  t.teardown(async () => {
    await user.attempt('samsa down --wipe')
    await removeFolder(folder)
  })
  const built = await runChild(process.execPath, ['bin/build/package.js', output], { env: installing })
  if (built.code !== 0) throw new Error(built.stderr)
  const wheel = join(output, readdirSync(output).find((name) => name.endsWith('.whl')) ?? '')
  const context = { folder, user, wheel }
  for (const step of [cache, lazyModules, quickStart, commands, dataDirectory, watchdog, pytest, killedPytest])
    await t.test(step.name, { timeout: limitMs }, (t) => step(t, context))
  await t.test('java', { timeout: limitMs, skip: missing('mvn') }, (t) => java(t, context))
  await t.test('go', { timeout: limitMs, skip: missing('go') }, (t) => go(t, context))
}

interface Context {
  readonly folder: string
  readonly user: ReturnType<typeof createUser>
  readonly wheel: string
}

async function cache(t: Test, { user, wheel }: Context): Promise<void> {
  t.ok(statSync(wheel).size <= 60e6, 'the compressed executable has at most 60 MB')
  assertMatch(t, await user.attempt('test "$(id -u)" != 0; ! command -v node'), { code: 0 })
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
  t.strictSame(
    await Promise.all([1, 2, 3, 4].map(() => user.run('samsa --version'))),
    [version, version, version, version],
    'several processes can unpack concurrently',
  )
  assertMatch(t, await user.run('stat -c %a .cache/samsa .cache/samsa/* .cache/samsa/*/node'), '700\n755\n755')
  assertMatch(t, await user.run('cat .cache/samsa/*/LICENSES.txt'), /The LevelDB Authors[^]*Node\.js[^]*\nsnappy /)

  const problems = {
    'permission denied': 'mkdir -m 500 read-only; SAMSA_CACHE_DIR=read-only',
    'every user may write': 'mkdir -m 777 open; SAMSA_CACHE_DIR=open',
    // On a file system that is mounted with noexec, the same system call fails with the same error.
    noexec: 'cp -r .cache/samsa copy; chmod -x copy/*/node; SAMSA_CACHE_DIR=copy',
    'samsa.js is missing or truncated': 'truncate -s 0 copy/*/dist/bin/samsa.js; SAMSA_CACHE_DIR=copy',
    'samsa.cjs is missing or truncated': 'truncate -s 20 copy/*/bin/samsa.cjs; SAMSA_CACHE_DIR=copy',
    'is incomplete': 'rm copy/*/node; SAMSA_CACHE_DIR=copy',
  }
  for (const [reason, script] of Object.entries(problems))
    assertMatch(t, await user.attempt(`${script} samsa --version`), {
      code: 1,
      stderr: new RegExp(`^samsa: .*${reason}.*\n  Set SAMSA_CACHE_DIR .*\n$`),
    })
}

async function lazyModules(t: Test, { user }: Context): Promise<void> {
  const unpacked = await user.run('echo "$HOME"/.cache/samsa/*')
  user.write('lazy.cjs', await lazyModuleProbe(join(unpacked, 'dist')))
  assertMatch(t, JSON.parse(await user.run(`${unpacked}/node lazy.cjs`)), {
    loaded: between(100, Infinity),
    problems: [],
  })
}

async function quickStart(t: Test, { user }: Context): Promise<void> {
  const lines = pageSection('README.md', '## Quick start').match(/(?<=^\$ ).*/gm) ?? []
  const outputs: string[] = []
  for (const line of lines) outputs.push(await user.run(line.replace(/^samsa up$/, 'samsa up --port 0')))
  assertMatch(t, outputs.join('\n'), /Bootstrap: [^]* killed\.[^]*^1000$/m)
  await user.run('samsa chaos start all')
  const page = await fetch(new URL('/', await user.run('samsa page')), { headers: { Accept: 'text/html' } })
  assertMatch(t, await page.text(), containing('<title>Samsa'))
}

/** Runs the commands that need native modules, sandboxes, drivers or a user's program. */
async function commands(t: Test, { user }: Context): Promise<void> {
  await user.run('samsa topic create lines word-counts rows --partitions 1')
  await user.run(
    'for codec in gzip snappy lz4 zstd; do yes to be | head -50 | samsa produce lines --codec $codec; done',
  )

  const page = pageSection('docs/develop/streams.md', '## Run a program')
  user.write('words.mjs', /(?<=^\$ cat word-count\.js\n)[^$]*/m.exec(page)?.[0] ?? '')
  const stream = await user.start('exec samsa stream run words.mjs --processes 2')
  const hasCounted = async () => /^200$/m.test(await user.run('samsa consume word-counts --exit-at-end'))
  await until('the word counts', async () => stream.ending() !== undefined || (await hasCounted()), limitMs)
  stream.process.kill()
  assertMatch(t, await stream.ended, { code: 0 }, stream.stderr())

  user.write('row.avsc', '{"type":"record","name":"Row","fields":[{"name":"word","type":"string"}]}')
  await user.run(`echo '{"word":"packaged"}' | samsa produce rows --schema row.avsc`)
  const sink = ['name=rows', 'connector.class=sql-sink', 'topics=rows', 'connection.url=jdbc:sqlite:rows.db']
  const converter = 'value.converter=io.confluent.connect.avro.AvroConverter'
  user.write('sink.properties', [...sink, 'auto.create=true', converter].join('\n'))
  const connect = await user.start('exec samsa connect run sink.properties --port 0')
  const hasRow = async () => (await user.attempt('cat rows.db* | grep -q packaged')).code === 0
  await until('the row in SQLite', async () => connect.ending() !== undefined || (await hasRow()), limitMs)
  connect.process.kill()
  assertMatch(t, await connect.ended, { code: 0 }, connect.stderr())
}

/** Moves the cluster of the quick start to the npm package, and back. */
async function dataDirectory(t: Test, { folder, user }: Context): Promise<void> {
  const installed = join(folder, 'npm')
  const modules = ['classic-level', 'node-gyp-build', '@bokuweb'].map((name) => `node_modules/${name}`)
  for (const path of ['package.json', 'bin', 'dist', ...modules])
    cpSync(path, join(installed, path), {
      recursive: true,
      filter: (source) => !/\.map$|dist.(compiled|package)$/.test(source),
    })
  cpSync(process.execPath, join(installed, 'node'))
  const npm = `${installed}/node ${installed}/bin/samsa.cjs`
  await user.run(`samsa down; ${npm} up; seq 10 | ${npm} produce orders`)
  t.equal(await user.run(`${npm} consume orders --exit-at-end | wc -l`), '1010')
  await user.run(`${npm} down; samsa up`)
  t.equal(await user.run('samsa consume orders --exit-at-end | wc -l'), '1010')
  await user.run('samsa down --wipe')
}

/** The watchdog needs a thread and a child process, which both run an unpacked program. */
async function watchdog(t: Test, { user }: Context): Promise<void> {
  const port = await freePort()
  const configs = [`listeners=PLAINTEXT://127.0.0.1:${port}`, 'log.dirs=stalling', 'chaos.enabled=true']
  const watching = [
    'samsa.disk.watchdog.enable=true',
    'broker.session.timeout.ms=800',
    'broker.heartbeat.interval.ms=100',
  ]
  user.write('stalling.properties', [...configs, ...watching].join('\n'))
  const node = await user.start('exec samsa node start --config stalling.properties')
  await until('the node is ready', () => node.stdout().includes('node is ready'), limitMs)
  t.equal(await resetsClientsDuringStall(port), true)
  await until('the node reports the stall', () => node.stdout().includes('the disk blocked the event loop'))
  node.process.kill('SIGKILL')
  await node.ended
}

async function pytest(t: Test, { user, wheel }: Context): Promise<void> {
  for (const name of ['requirements.txt', 'test_cluster.py'])
    user.write(name, readFileSync(`test/packaging/python/${name}`, 'utf8'))
  user.write('test_manual.py', example('### The pytest fixture'))
  await user.run(`${python} -m venv venv; venv/bin/pip install --no-compile ${wheel} -r requirements.txt`)
  const summary = await user.run(`PATH=${user.withoutSamsa} venv/bin/pytest -n 2 --basetemp base test_*.py`)
  assertMatch(t, summary, containing('= 11 passed'))
  t.strictSame(await leftovers(user), [])
}

async function killedPytest(t: Test, { user }: Context): Promise<void> {
  const wait = "def test(samsa):\n    open('started', 'w')\n    time.sleep(600)"
  user.write('test_killed.py', `import time\n${wait}\n`)
  const child = await user.start('exec venv/bin/pytest test_killed.py')
  await until('the test', () => child.ending() !== undefined || existsSync(join(user.home, 'started')), limitMs)
  const pids = (await leftovers(user)).filter((line) => line.includes(' node start ')).map((line) => parseInt(line))
  const sockets = async () =>
    (await user.run('ls /tmp/samsa-$(id -u)')).split('\n').filter((name) => pids.includes(parseInt(name)))
  await until('the sockets of three nodes', async () => (await sockets()).length === 3)
  child.process.kill('SIGKILL')
  await until('the cleanup', async () => (await leftovers(user)).length === 0, 60_000)
  t.strictSame(await sockets(), [])
}

/** Returns the user's processes and temporary files. */
async function leftovers({ home, temporary }: Context['user']): Promise<string[]> {
  const { stdout } = await runChild('ps', ['-A', '-ww', '-o', 'pid=,args='])
  return [...stdout.split('\n').filter((line) => line.includes(dirname(home))), ...readdirSync(temporary)]
}

/** Runs a project's tests as the current user, whose caches and registry settings Maven and Go need. */
async function runProject({ folder, user }: Context, command: string, files: Record<string, string>) {
  const cwd = join(folder, command.split(' ')[0] ?? '')
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  const env = { ...process.env, PATH: user.path, SAMSA_CACHE_DIR: join(folder, 'cache'), GOFLAGS: '-mod=mod' }
  const result = await runChild('samsa', ['exec', '--', ...command.split(' ')], {
    cwd,
    env: { ...env, TMPDIR: user.temporary },
  })
  if (result.code === 0) await until('no cluster is left', async () => (await leftovers(user)).length === 0, 60_000)
  return result
}

async function java(t: Test, context: Context): Promise<void> {
  assertMatch(t, await runChild('mvn', ['--batch-mode', '-f', 'docs/fixtures', 'install']), { code: 0 })
  const dependency = example('### The JUnit 5 fixture')
  const result = await runProject(context, 'mvn --batch-mode test', {
    'pom.xml': readFileSync('test/packaging/pom.xml', 'utf8').replace('</dependencies>', `${dependency}$&`),
    'src/test/java/OrdersTest.java': example('## Java'),
    'src/test/java/SamsaClusterTest.java': readFileSync('test/packaging/SamsaClusterTest.java', 'utf8'),
    'src/test/java/FailoverTest.java': example('### Test a failover with JUnit'),
    'src/test/java/shop/ShopTest.java': example('### Replace Testcontainers in Spring Boot'),
  })
  assertMatch(t, result, { code: 0, stdout: containing('Tests run: 7, Failures: 0, Errors: 0, Skipped: 0') })
}

async function go(t: Test, context: Context): Promise<void> {
  const result = await runProject(context, 'go test ./...', {
    'go.mod': `module orders\n\nrequire github.com/twmb/franz-go v1.22.2\n\nreplace samsa/samsatest => ${resolve('docs/fixtures')}\n`,
    'orders_test.go': example('## Go'),
    'failover_test.go': example('### The Go fixture'),
    'samsatest/samsatest_test.go': readFileSync('test/packaging/samsatest_test.go', 'utf8'),
  })
  assertMatch(t, result, { code: 0, stdout: /^ok\s+orders\s.*\nok\s+orders\/samsatest/ })
}
