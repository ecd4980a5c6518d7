/** Tests a local cluster of several nodes: up, status, chaos, quorum commands, and the loss of the majority. */
import { rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { runCommand, untilCauseIsNamed } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until, within } from '../../../support/waiting.ts'

interface NodeShape {
  readonly id: number
  readonly port: number | null
  readonly peerPort: number
  readonly pid: number
  readonly dataDir: string
  readonly roles: readonly string[]
  readonly state: string
  readonly fenced: boolean | null
  readonly quorumRole: string | null
}

interface Shape {
  readonly bootstrap: string
  readonly nodes: readonly NodeShape[]
  readonly quorum: {
    readonly leaderId: number
    readonly leaderEpoch: number
    readonly voters: readonly number[]
  } | null
}

interface Ran {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Runs commands on a new cluster, which is deleted after the test. */
async function clusterOf(t: Test) {
  const folder = await temporaryFolder()
  const dir = join(folder, 'c')
  const run = async (command: string): Promise<Ran> =>
    runCommand([...command.split(' '), '--dir', dir], { env: { SAMSA_BOOTSTRAP: '' } })
  const must = async (command: string): Promise<string> => {
    const begun = performance.now()
    const { code, stdout, stderr } = await run(command)
    if (code !== 0)
      throw new Error(`samsa ${command}: ${String(code)}\n${stdout}${stderr}\n${(await run('logs -n 40')).stdout}`)
    t.comment(`samsa ${command}: ${(performance.now() - begun).toFixed(0)} ms`)
    return stdout
  }
  const json = async (command: string) => JSON.parse(await must(`${command} --json`)) as Shape
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  return { dir, run, must, json, status: async () => JSON.parse((await run('status --json')).stdout) as Shape }
}

/** The first tests share one cluster, so each of them must leave it usable. */
const shared = await clusterOf(t)

t.test('status tracks three nodes through kill, start, pause, resume, stop, down and up', async (t) => {
  const { dir, run, must, json, status } = shared
  const up = await json('up --port 0')
  assertMatch(
    t,
    up.nodes,
    [1, 2, 3].map((id) => ({
      id,
      host: '127.0.0.1',
      port: Number,
      peerPort: Number,
      httpPort: Number,
      pid: Number,
      dataDir: join(dir, `node-${id}`),
      roles: ['broker', 'controller'],
    })),
  )
  t.equal(up.bootstrap, up.nodes.map(({ port }) => `127.0.0.1:${port ?? 0}`).join(','))
  t.strictSame(await json('up'), up, 'a second start changes nothing')
  const seen = await json('status')
  assertMatch(t, seen, {
    quorum: { voters: [1, 2, 3] },
    nodes: [1, 2, 3].map(() => ({ state: 'running', fenced: false, metadataOffset: Number, residentBytes: Number })),
  })
  t.equal(seen.nodes.filter(({ quorumRole }) => quorumRole === 'leader').length, 1)
  assertMatch(t, await must('status'), /Quorum: leader node \d, epoch \d+, 3 voters \(1, 2, 3\)/)
  assertMatch(t, await must('topic create kept --partitions 3'), /3 partitions, 3 replicas/)
  assertMatch(
    t,
    await must('status'),
    /Data: 1 topic, 3 partitions\nDurability: .+ page cache of all in-sync replicas, at least 2/,
  )

  const leader = seen.quorum?.leaderId ?? 0
  assertMatch(t, await must('chaos kill controller'), new RegExp(`^Node ${leader} \\(pid \\d+\\) killed\\.\n$`))
  assertMatch(t, await must(`chaos kill ${leader}`), /was not running/, 'a second kill does nothing')
  assertMatch(
    t,
    (await status()).nodes.find(({ id }) => id === leader),
    { state: 'dead' },
  )
  await until('it is missed', async () => (await run('status')).stdout.includes('3 under-replicated'))
  await must('topic create after')
  assertMatch(t, await must(`chaos start ${leader}`), /is ready after /)
  assertMatch(t, await must(`chaos start ${leader}`), /was already running/)
  await until(
    'it is no longer fenced',
    async () => (await run('status')).code === 0 && (await status()).nodes.every(({ fenced }) => fenced === false),
  )

  assertMatch(t, await must('chaos pause 2'), /paused/)
  assertMatch(t, await must('chaos pause 2'), /was already paused/)
  assertMatch(t, (await status()).nodes[1], { state: 'paused' })
  const start = await run('chaos start 2')
  assertMatch(t, { code: start.code, stderr: start.stderr }, { code: 6, stderr: /node 2 is paused/ })
  assertMatch(t, await must('topic list -q'), /kept/, 'a paused node does not delay others')
  assertMatch(t, await must('chaos resume 2'), /resumed/)
  assertMatch(t, await must('chaos resume 2'), /was not paused/)
  assertMatch(t, await must('chaos stop 3'), /stopped/)
  assertMatch(t, (await status()).nodes[2], { state: 'stopped' })
  const paused = await run('chaos pause 3')
  assertMatch(t, { code: paused.code, stderr: paused.stderr }, { code: 6, stderr: /node 3 is not running/ })
  assertMatch(t, await must('logs'), /node 1 .*\n[^]*node 3 /, 'logs of all nodes')
  const complete = async (...words: string[]) =>
    (await runCommand(['complete', '--', ...words, '--dir', dir, ''], { env: { SAMSA_BOOTSTRAP: '' } })).stdout
      .split('\n')
      .flatMap((line) => line.split('\t')[0] ?? [])
  t.strictSame(
    (await complete('chaos', 'kill')).filter((word) => word !== ''),
    ['1', '2', '3', 'controller', 'random', 'leader:', 'coordinator:', 'rack:', 'all'],
  )
  t.strictSame((await complete('chaos', 'clients')).filter(Boolean), ['slow', 'silence', 'refuse', 'error'])
  t.strictSame(
    (await complete('chaos', 'skew', '1')).filter((word) => word !== ''),
    [],
    'the next argument is a time',
  )
  t.strictSame(
    (await runCommand(['complete', '--', 'chaos', 'run', '--faults', 'kill,p'])).stdout
      .split('\n')
      .map((line) => line.trim()),
    ['kill,pause', ''],
  )
  t.strictSame(
    (await complete('quorum', 'transfer')).filter((word) => word !== ''),
    ['1', '2', '3'],
  )
  assertExcludes(t, await must('logs 2'), /^\S+ node [13] /m)

  assertMatch(t, await must('down'), /Node 3 \(pid \d+\) was not running/)
  const again = await json('up')
  t.strictSame(
    again.nodes.map(({ port, peerPort }) => [port, peerPort]),
    up.nodes.map(({ port, peerPort }) => [port, peerPort]),
  )
  assertMatch(t, await must('topic list -q'), /after\nkept/)
})

t.test('without a quorum majority, commands list the nodes that are down', async (t) => {
  const { dir, run, must } = shared
  await must('topic create spread --partitions 3 --replication-factor 1')
  const alive = await run('cluster unregister 2')
  assertMatch(t, { code: alive.code, stderr: alive.stderr }, { code: 6, stderr: /broker 2 \(.+\) is alive/ })
  await must('chaos kill 2 3')
  const create = await untilCauseIsNamed(/majority/, (seconds) => run(`topic create orders --timeout ${seconds}`))
  t.equal(create.code, 3)
  assertMatch(t, create.stderr, /majority/)
  assertMatch(t, create.stderr, /Node 2 is dead: "samsa chaos start 2 --dir .+"\.\n +Node 3 is dead/)
  assertExcludes(t, create.stderr, /^\s+at /m)
  const describe = await untilCauseIsNamed(/is advertised as/, () => run('topic describe spread'))
  assertMatch(t, { code: describe.code, stderr: describe.stderr }, { code: 3, stderr: /broker [23] is advertised as/ })
  assertMatch(t, describe.stdout, / 1 +1 +1 +- +0 +0$/m, 'known offsets are shown')
  assertMatch(t, describe.stdout, / [23] +[23] +[23] +- +\? +\?$/m)
  const produce = await untilCauseIsNamed(/producer ids/, (seconds) =>
    run(`produce spread ${join(dir, 'node-1.properties')} --timeout ${5 * seconds}`),
  )
  assertMatch(
    t,
    { code: produce.code, stderr: produce.stderr },
    { code: 3, stderr: /cannot assign producer ids[^]*Node 2 is dead/ },
  )
  assertMatch(t, await must('chaos resume all'), /Node 1 .+ was not paused\.\nNode 2 .+ was not running/)
  const controller = await untilCauseIsNamed(/knows an active/, (seconds) =>
    run(`chaos kill controller --timeout ${seconds}`),
  )
  assertMatch(
    t,
    { code: controller.code, stderr: controller.stderr },
    { code: 3, stderr: /knows an active controller/ },
  )
  const status = await within('status does not wait for its whole timeout', run('status --timeout 3600'))
  assertMatch(
    t,
    { code: status.code, stdout: status.stdout },
    { code: 3, stdout: /a majority of the voters is not responding; not running: 2, 3/ },
  )
  await must('chaos kill 1')
  const alone = await run('chaos start 1')
  assertMatch(
    t,
    { code: alone.code, stderr: alone.stderr },
    { code: 3, stderr: /node 1 is running, and is waiting for a majority of the voters\.\n +Node 2 is dead/ },
  )
  await must('chaos start 2')
  // The first request may have taken effect even though it failed.
  await must('topic create orders --if-not-exists')
  // Delete the topic, because the next test destroys the disk that holds its only replicas.
  await must('topic delete spread')
})

t.test('voters can be added and removed, transfer leadership, and rejoin after losing a disk', async (t) => {
  const { run, must, json, status } = shared
  const voters = async () => (await status()).quorum?.voters
  // The previous test leaves one node dead.
  await must('up')
  await json('up --nodes 5')
  t.strictSame(await voters(), [1, 2, 3])
  assertMatch(
    t,
    await must('quorum describe'),
    /3 voters\. The quorum survives the failure of 1 voter\.\n[^]*4 +observer/,
  )
  assertMatch(t, await must('quorum add-voter 4'), 'Node 4 is now a voter. Voters: 1, 2, 3, 4.\n')
  await must('quorum add-voter 5')
  const twice = await run('quorum add-voter 5')
  assertMatch(t, { code: twice.code, stderr: twice.stderr }, { code: 6, stderr: /node 5 is already a voter/ })
  await must('quorum transfer 4')
  assertMatch(t, await must('quorum transfer 4'), /is already leader/)
  t.equal((await status()).quorum?.leaderId, 4)
  await must('topic create five')
  await must('quorum remove-voter 5')
  assertMatch(t, await must('quorum remove-voter 4'), 'Node 4 is no longer a voter. Voters: 1, 2, 3.\n')
  const none = await run('quorum remove-voter 4')
  assertMatch(
    t,
    { code: none.code, stderr: none.stderr },
    { code: 5, stderr: /node 4 is not a voter\. Voters: 1, 2, 3/ },
  )
  const unknown = await run('quorum transfer 9')
  assertMatch(t, { code: unknown.code, stderr: unknown.stderr }, { code: 5, stderr: /node 9 is not a voter/ })

  await must('chaos stop 5')
  await must('cluster unregister 5')
  assertExcludes(t, await must('cluster describe'), /^ +5 /m)

  const directoryOf = async (id: number) =>
    (
      JSON.parse(await must('quorum describe --json')) as {
        readonly replicas: readonly { readonly id: number; readonly directoryId: string }[]
      }
    ).replicas.find((replica) => replica.id === id)?.directoryId
  const lost = await directoryOf(2)
  const before = (await status()).nodes
  await must('chaos kill 2')
  await rm(before[1]?.dataDir ?? '', { recursive: true })
  await must('chaos start 2')
  await until(
    'node 2 is a voter again, as a new replica',
    async () => (await voters())?.join() === '1,2,3' && (await directoryOf(2)) !== lost,
  )
  await must('quorum remove-voter 3')
  await must('chaos stop 3')
  await must('chaos start 3')
  await until('node 3 stays an observer', async () => (await status()).nodes[2]?.quorumRole === 'observer')
  t.strictSame(await voters(), [1, 2])
  assertMatch(t, await must('topic list -q'), /^five$/m)
})

t.test('after growing from one to three nodes, up suggests follow-up commands until they have been run', async (t) => {
  const { run, must, status } = await clusterOf(t)
  assertExcludes(t, (await run('up --nodes 1 --port 0')).stderr, /To make full use/)
  await must('topic create orders --partitions 6')
  // Occupy the next port. It does not matter if listening fails because the port is already in use.
  const other = createServer().on('error', () => undefined)
  other.listen(((await status()).nodes[0]?.port ?? 0) + 1, '127.0.0.1')
  t.teardown(() => other.close())
  const grown = await run('up --nodes 3')
  t.equal(grown.code, 0, grown.stderr)
  assertMatch(
    t,
    grown.stderr,
    /New topics get only 1 replica\.[^]*"samsa config set cluster min\.insync\.replicas=2 --dir .+"/,
  )
  assertMatch(
    t,
    grown.stderr,
    /Node 1 is the only voter: .+"samsa quorum add-voter 2 --dir .+", "samsa quorum add-voter 3 /,
  )
  assertMatch(
    t,
    grown.stderr,
    /Nodes 2 and 3 have no partitions yet\. .+"samsa reassign execute --brokers 1,2,3 --wait --dir /,
  )
  for (const command of [
    'reassign execute --brokers 1,2,3 --wait',
    'config set cluster min.insync.replicas=2',
    'quorum add-voter 2',
    'quorum add-voter 3',
    'down',
  ])
    await must(command)
  const again = await run('up')
  t.equal(again.code, 0, again.stderr)
  assertExcludes(t, again.stderr, /To make full use/)
  t.strictSame((await status()).quorum?.voters, [1, 2, 3])
})

t.test('up starts a cluster with dedicated controllers', async (t) => {
  const { must, json } = await clusterOf(t)
  const up = await json('up --nodes 2 --controllers 3 --port 0')
  assertMatch(
    t,
    up.nodes.map(({ id, port, roles }) => [id, port === null, roles.join()]),
    [
      [1, false, 'broker'],
      [2, false, 'broker'],
      [3, true, 'controller'],
      [4, true, 'controller'],
      [5, true, 'controller'],
    ],
  )
  assertMatch(t, await json('status'), {
    quorum: { voters: [3, 4, 5] },
    nodes: [{ quorumRole: 'observer', fenced: false }, Object, { fenced: null, state: 'running' }, Object, Object],
  })
  await must('topic create t --partitions 2')
  await must('chaos kill controller')
  await must('topic create u')
  assertMatch(t, await must('cluster describe'), /2 brokers, 3 controllers[^]*Features: .*metadata\.version \d+/)
})
