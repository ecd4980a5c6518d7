/** Tests `samsa up`, `status`, `logs`, `down` and `node start` with one node, using the built executable. */
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { Command } from 'commander'
import t, { type Test } from 'tap'
import { makeProgram } from '../../../../lib/tools/cli/program.ts'
import { assertExcludes, assertMatch, containing } from '../../../support/assertions.ts'
import { isRunning, runChild, startChild } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

interface Shape {
  readonly bootstrap: string
  readonly dir: string
  readonly nodes: readonly {
    readonly id: number
    readonly port: number
    readonly peerPort: number
    readonly httpPort: number
    readonly pid: number
    readonly dataDir: string
    readonly state?: string
  }[]
}

const shapeOf = (text: string): Shape => JSON.parse(text) as Shape

async function folderOf(
  t: Test,
): Promise<{ dir: string; run: (...args: string[]) => ReturnType<typeof runCommand>; port: string }> {
  const dir = await temporaryFolder()
  const run = (...args: string[]) => runCommand([...args, '--dir', join(dir, 'c')], { env: { SAMSA_BOOTSTRAP: '' } })
  t.teardown(async () => {
    await run('down', '--wipe', '--grace', '1')
    await removeFolder(dir)
  })
  return { dir, run, port: String(await freePort()) }
}

t.test('up is idempotent, down leaves no process, and a restart keeps ports and data', async (t) => {
  const { dir, run, port } = await folderOf(t)
  const advertised = `advertised.listeners=PLAINTEXT://localhost:${port}`
  const sets = ['--set', 'num.partitions=3', '--set', advertised]
  const up = await run('up', '--nodes', '1', '--port', port, '--json', ...sets)
  t.equal(up.code, 0, up.stderr)
  const shape = shapeOf(up.stdout)
  const node = {
    id: 1,
    host: '127.0.0.1',
    port: Number(port),
    peerPort: shape.nodes[0]?.peerPort,
    httpPort: shape.nodes[0]?.httpPort,
    pid: shape.nodes[0]?.pid,
    dataDir: join(dir, 'c', 'node-1'),
    roles: ['broker', 'controller'],
  }
  t.strictSame(shape, { bootstrap: `127.0.0.1:${port}`, dir: join(dir, 'c'), nodes: [node] })
  t.strictSame(shapeOf((await run('up', '--json')).stdout), shape, 'a second start changes nothing')
  const parallel = await Promise.all([run('up', '--json'), run('up', '--json')])
  t.strictSame(
    parallel.map(({ stdout }) => shapeOf(stdout)),
    [shape, shape],
  )
  const other = await run('up', '--port', '1')
  assertMatch(t, other, { code: 6, stderr: containing(`is already running on port ${port}, not 1`) })
  assertMatch(t, (await run('up', '--set', 'num.partitions=4')).stderr, /is already running without num.partitions=4/)

  const status = await run('status', '--json')
  t.equal(status.code, 0)
  assertMatch(t, shapeOf(status.stdout), {
    ...shape,
    clusterId: /^.{22}$/,
    quorum: { leaderId: 1, leaderEpoch: Number, highWatermark: Number, voters: [1] },
    partitions: { topics: 0, partitions: 0, underReplicated: 0, offline: 0 },
    nodes: [
      {
        ...node,
        state: 'running',
        uptimeMs: Number,
        residentBytes: Number,
        fenced: false,
        quorumRole: 'leader',
        metadataLag: 0,
        partitionsLed: 0,
        replicas: 0,
      },
    ],
  })
  assertMatch(t, (await run('status')).stdout, /running/)
  assertMatch(t, (await run('logs')).stdout, /node is ready/)
  t.equal((await run('topic', 'create', 'kept')).code, 0, '--dir names the cluster')

  const state = join(dir, 'c', 'cluster.json')
  await rename(state, `${state}.away`)
  for (const command of ['up', 'down']) {
    const lost = await run(command)
    assertMatch(
      t,
      { code: lost.code, stderr: lost.stderr },
      {
        code: 6,
        stderr: containing(
          `cluster.json is missing, but nodes of that cluster are running: node 1 (pid ${String(node.pid)}).`,
        ),
      },
      command,
    )
  }
  await rename(`${state}.away`, state)
  const down = await run('down')
  await rename(state, `${state}.away`)
  const orphans = await run('up')
  assertMatch(t, orphans, { code: 6, stderr: /cluster.json is missing, but node data still exists: node-1/ })
  await rename(`${state}.away`, state)
  assertMatch(
    t,
    { code: down.code, stdout: down.stdout },
    { code: 0, stdout: containing(`Node 1 (pid ${String(node.pid)}) stopped.`) },
  )
  t.notOk(isRunning(node.pid ?? 0), 'no process is left')
  const stopped = await run('status', '--json')
  assertMatch(t, { code: stopped.code, state: shapeOf(stopped.stdout).nodes[0]?.state }, { code: 3, state: 'stopped' })
  assertMatch(t, (await run('status')).stdout, /a majority of the voters is not responding; not running: 1/)
  const again = shapeOf((await run('up', '--json')).stdout)
  t.equal(again.nodes[0]?.port, Number(port), 'the next start uses the same port')
  assertMatch(
    t,
    (await run('topic', 'describe', 'kept', '--json')).stdout,
    /"partitions":3/,
    'topics and settings are kept',
  )
  process.kill(again.nodes[0]?.pid ?? 0, 'SIGKILL')
  await until('the node is gone', () => !isRunning(again.nodes[0]?.pid ?? 0))
  t.equal(shapeOf((await run('status', '--json')).stdout).nodes[0]?.state, 'dead', 'it was not stopped on purpose')
  const otherPort = await freePort()
  const third = shapeOf((await run('up', '--json', '--port', String(otherPort))).stdout)
  assertMatch(
    t,
    (await run('cluster', 'describe', '--json')).stdout,
    containing(`"host":"localhost","port":${otherPort}`),
  )
  t.not(third.nodes[0]?.pid, again.nodes[0]?.pid)
  assertMatch(t, (await run('topic', 'list', '-q')).stdout, 'kept\n', 'the topic survives kill -9')
  await run('down')
  await rm(join(dir, 'c', 'node-1'), { recursive: true })
  assertMatch(t, await run('up'), { code: 6, stderr: /^samsa: the metadata of the cluster in .+ is lost/ })
  t.equal((await run('down', '--wipe', '--json')).code, 0)
  t.notOk(existsSync(join(dir, 'c')), 'wiped')
  t.notOk(isRunning(third.nodes[0]?.pid ?? 0))
  t.equal((await run('down')).code, 0, 'down without a cluster does nothing')
  t.equal((await run('status')).code, 5)
})

t.test('down kills a node that shuts down too slowly, and resumes a paused node to stop it', async (t) => {
  const { run, port } = await folderOf(t)
  const start = async () =>
    shapeOf((await run('up', '--nodes', '1', '--port', port, '--json')).stdout).nodes[0]?.pid ?? 0
  const first = await start()
  process.kill(first, 'SIGSTOP')
  const status = await run('status', '--json')
  assertMatch(t, { code: status.code, state: shapeOf(status.stdout).nodes[0]?.state }, { code: 3, state: 'paused' })
  const again = await run('up')
  assertMatch(
    t,
    { code: again.code, stderr: again.stderr },
    { code: 3, stderr: /^samsa: node 1 is paused[^]*samsa chaos resume 1 --dir/ },
  )
  assertMatch(t, (await run('down')).stdout, containing(`Node 1 (pid ${first}) stopped.`))
  t.notOk(isRunning(first))
  const second = await start()
  // The node's final writes take longer than the grace period.
  t.equal((await run('chaos', 'disk-slow', '1', '--delay', '20s')).code, 0)
  assertMatch(t, (await run('down', '--grace', '0.001')).stdout, /did not stop within 0.001 s and was killed/)
  t.notOk(isRunning(second))
})

t.test('a producer writes every line once and in order when its node is killed', async (t) => {
  const { run, port } = await folderOf(t)
  const first = shapeOf((await run('up', '--nodes', '1', '--port', port, '--json')).stdout)
  await run('topic', 'create', 'lines', '--partitions', '1')
  const producer = await startChild(process.execPath, [
    program,
    'produce',
    'lines',
    '--bootstrap',
    first.bootstrap,
    '--json',
    '--input',
    'lines',
  ])
  const lines = Array.from({ length: 20_000 }, (_, index) => `line ${index}`)
  const write = (from: number, to: number) => producer.process.stdin?.write(`${lines.slice(from, to).join('\n')}\n`)
  write(0, 5000)
  await until(
    'some is stored',
    async () => (await run('consume', 'lines', '--max', '1', '--exit-at-end')).stdout !== '',
  )
  write(5000, 10_000)
  process.kill(first.nodes[0]?.pid ?? 0, 'SIGKILL')
  write(10_000, 15_000)
  t.equal((await run('up', '--json')).code, 0)
  write(15_000, 20_000)
  producer.process.stdin?.end()
  t.equal((await producer.ended).code, 0, producer.stderr())
  assertMatch(t, JSON.parse(producer.stdout()), { records: 20_000, failed: 0 })
  t.ok((await run('consume', 'lines', '--exit-at-end')).stdout === `${lines.join('\n')}\n`)
})

t.test('up explains why a cluster cannot start', async (t) => {
  const { dir, run, port } = await folderOf(t)
  const server = createServer()
  await new Promise<void>((done) => server.listen(Number(port), '127.0.0.1', done))
  const taken = await run('up', '--nodes', '1', '--port', port)
  await new Promise((done) => server.close(done))
  t.equal(taken.code, 6)
  assertMatch(
    t,
    taken.stderr,
    new RegExp(`^samsa: client port ${port} of node 1 is in use by .+\\n  Use free ports: --port \\d+ --dir .+\\.\\n$`),
  )
  if (process.platform === 'linux') assertMatch(t, taken.stderr, containing(`pid ${process.pid}`))
  const even = await run('up', '--controllers', '2')
  assertMatch(
    t,
    { code: even.code, stderr: even.stderr },
    { code: 2, stderr: 'samsa: 2 controllers tolerate no more failures than 1.\n  Use an odd number: 1, 3 or 5.\n' },
  )
  const own = await run('up', '--set', 'node.id=7')
  assertMatch(
    t,
    { code: own.code, stderr: own.stderr },
    {
      code: 2,
      stderr:
        'samsa: node.id is managed by Samsa, and cannot be set here.\n  To set it, write a config file and run "samsa node start --config FILE".\n',
    },
  )
  const bad = await run('up', '--nodes', '1', '--port', port, '--set', 'num.partitons=3')
  t.equal(bad.code, 2)
  assertMatch(t, (await run('status')).stderr, /there is no cluster/, 'nothing was stored')
  assertMatch(t, bad.stderr, /invalid config[^]*num.partitons[^]*did you mean "num.partitions"/i)
  assertExcludes(t, bad.stderr, /^\s+at /m, 'no stack trace')
  await mkdir(join(dir, 'c'))
  await writeFile(join(dir, 'c', 'cluster.json'), 'nonsense')
  assertMatch(t, (await run('status')).stderr, /is not a valid cluster state/)
  await writeFile(join(dir, 'c', 'cluster.json'), '{}')
  t.equal((await run('up')).code, 1)
  await removeFolder(join(dir, 'c'))
})

t.test('nodes do not keep the terminal or pipe of "up" open', async (t) => {
  const { dir, run, port } = await folderOf(t)
  const up = await runChild('/bin/sh', [
    '-c',
    `"${process.execPath}" "${program}" up -d --verbose --nodes 1 --port ${port} --set num.partitions=2 --dir "${join(dir, 'c')}" | cat`,
  ])
  assertMatch(t, up.stdout, /Samsa is ready after .+: 1 node\nBootstrap: 127\.0\.0\.1:\d+/, 'the pipe is closed')
  assertMatch(t, up.stdout, /Durability: acknowledged records are in the page cache/)
  assertMatch(t, up.stderr, /Next: .+topic create/)
  t.equal((await run('status')).code, 0)
  t.strictSame((await readdir(join(dir, 'c'))).sort(), [
    '.gitignore',
    'cluster.json',
    'node-1',
    'node-1.log',
    'node-1.properties',
    'node-1.ready',
  ])
  const state = join(dir, 'c', 'cluster.json')
  await writeFile(state, (await readFile(state, 'utf8')).replace(/"pid": \d+/, '"pid": null'))
  assertMatch(
    t,
    await run('down'),
    { stdout: /^Node 1 \(pid \d+\) stopped/ },
    'the node is found even if Ctrl-C prevented its pid from being recorded',
  )
  assertMatch(t, await run('up', '--no-wait', '--set', 'num.io.threads=3'), {
    code: 0,
    stderr: '--set replaces all earlier settings, so these no longer apply: num.partitions=2.\n',
  })
  await run('down', '--wipe')
  // Three nodes would also need the two ports after `port`, which other tests may use.
  const stopped = await startChild(process.execPath, [program, 'up', '--port', '0', '--dir', join(dir, 'c')])
  await until('it starts', () => existsSync(state) || stopped.ending() !== undefined)
  stopped.process.kill('SIGINT')
  assertMatch(t, await stopped.ended, { signal: 'SIGINT' }, stopped.stderr())
  assertMatch(t, stopped.stderr(), /keep running in the background; "samsa down --dir .+" stops them/)
})

const otherLoopback = process.platform === 'linux' ? {} : { skip: 'only Linux has 127.0.0.2 without a setup' }
t.test(
  'a cluster is found from a subdirectory and by ps, is ignored by git, and listens on --host',
  otherLoopback,
  async (t) => {
    const folder = await temporaryFolder()
    const below = join(folder, 'below')
    await mkdir(below)
    const run = (command: string, cwd = below) =>
      runCommand(command.split(' '), { cwd, env: { SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' } })
    t.teardown(async () => {
      await run('down --wipe --grace 1', folder)
      await removeFolder(folder)
    })
    assertMatch(t, await run('up --host 192.0.2.1', folder), {
      code: 2,
      stderr: /this machine has no address "192.0.2.1"/,
    })
    const up = await run('up --nodes 1 --port 0 --host 127.0.0.2', folder)
    const [, port = ''] = /^External: {2}127\.0\.0\.2:(\d+)$/m.exec(up.stdout) ?? []
    assertMatch(
      t,
      { code: up.code, port, stderr: up.stderr },
      { code: 0, port: /\d/, stderr: /\nUse --secure to require authentication/ },
    )
    assertMatch(
      t,
      (await run(`cluster describe --json -b 127.0.0.2:${port}`)).stdout,
      containing(`"host":"127.0.0.2","port":${port}`),
    )
    assertMatch(t, (await run('cluster describe --json')).stdout, containing(`"host":"127.0.0.1","port":${port}`))
    assertMatch(t, await run('up --host localhost', folder), {
      code: 6,
      stderr: /is already running with --host 127.0.0.2/,
    })

    const dir = join(folder, '.samsa')
    assertMatch(t, (await run('ps')).stdout, new RegExp(`^127.0.0.1:${port} +1 +${dir}$`, 'm'))
    assertMatch(t, await run(`up --nodes 1 --port ${port}`), {
      code: 6,
      stderr: containing(`is in use by the Samsa cluster in ${dir}.\n  Stop it with "samsa down --dir ${dir}".`),
    })
    assertMatch(t, await readFile(join(dir, '.gitignore'), 'utf8'), /^\*$/m)
    assertMatch(t, await run('down --wipe'), {
      code: 0,
      stdout: /^There is no cluster in \.samsa\. .* --dir \.\.\/\.samsa"/,
    })
    assertMatch(t, await run('down'), {
      code: 0,
      stdout: containing(
        `Use "samsa up --dir ${dir}" to start again, or "samsa down --wipe --dir ${dir}" to delete it.`,
      ),
    })
    t.equal((await run('down --wipe', folder)).code, 0)
    t.strictSame(await readdir(folder), ['below'])
  },
)

t.test('node start reads a config file and flags, and shuts down on signals', async (t) => {
  const dir = await temporaryFolder()
  t.teardown(() => removeFolder(dir))
  const port = await freePort()
  await writeFile(
    join(dir, 'server.properties'),
    `node.id=4\nlisteners=PLAINTEXT://127.0.0.1:1\nlog.dirs=${join(dir, 'data')}\nnum.partitions=5\n`,
  )
  const child = await startChild(process.execPath, [
    program,
    'node',
    'start',
    '--config',
    join(dir, 'server.properties'),
    '--port',
    String(port),
  ])
  const bootstrap = ['--bootstrap', `127.0.0.1:${port}`]
  await until(
    'the node answers',
    async () => child.ending() !== undefined || (await samsa(['cluster', 'describe', ...bootstrap])).code === 0,
  )
  assertMatch(t, (await samsa(['cluster', 'describe', '--json', ...bootstrap])).stdout, /"brokers":\[\{"id":4,/)
  assertMatch(t, (await samsa(['topic', 'create', 'x', '--json', ...bootstrap])).stdout, /"partitions":5/)
  child.process.kill('SIGTERM')
  t.equal((await child.ended).code, 0, child.stderr())
  assertMatch(t, child.stdout(), /"stopped"/)

  const start = (...args: string[]) => samsa(['node', 'start', '--data', join(dir, 'data'), ...args])
  const wrong = await start('--port', String(port), '--set', 'node.id=5')
  assertMatch(
    t,
    { code: wrong.code, stderr: wrong.stderr },
    { code: 1, stderr: /^samsa: .+holds the data of node 4, but node.id is 5/ },
  )
  t.equal((await start('--config', join(dir, 'nope'))).code, 5)
  await writeFile(join(dir, 'bad.yaml'), 'listeners: [a, b\n')
  assertMatch(t, await start('--config', join(dir, 'bad.yaml')), { code: 2, stderr: /bad.yaml/ })
  assertMatch(t, await start('--set', 'message.max.bytes=many'), { code: 2, stderr: /message.max.bytes/ })
  t.ok((await readFile(join(dir, 'server.properties'), 'utf8')).includes('node.id=4'))
})

t.test('every command has a description, examples and exit codes in its help', async (t) => {
  const { version } = JSON.parse(await readFile('package.json', 'utf8')) as { readonly version: string }
  t.equal((await samsa(['--version'])).stdout, `${version}\n`)
  assertMatch(t, await samsa(['up', '--help']), { code: 0, stdout: /^Usage: samsa up/ })
  const check = (command: Command, path: string): void => {
    for (const child of command.commands) if (child.name() !== 'complete') check(child, `${path} ${child.name()}`)
    if (command.commands.length > 0) return
    let help = ''
    command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp()
    assertMatch(t, help, /\n\n[a-z].+\n[^]*\nExamples?:\n {2}.*samsa .+[^]*\nExit codes: 0 success; /, path)
  }
  const whole = makeProgram(true)
  check(whole, 'samsa')
  const names = whole.commands.map((command) => command.name()).filter((name) => name !== 'complete')
  const help = whole.helpInformation()
  const unlisted = names.filter((name) => !new RegExp(`^ {2}${name}\\b`, 'm').test(help))
  t.strictSame(unlisted, [], 'the help lists each command on its own line')
  const page = await readFile('docs/reference/commands.md', 'utf8')
  t.strictSame(page.match(/(?<=^## samsa )\w+/gm), names, 'the reference describes all commands')
})
