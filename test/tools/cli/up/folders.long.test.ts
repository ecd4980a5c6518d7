/** Tests cluster directories that are copied, renamed or symlinked, or have special characters in their names. */
import { existsSync } from 'node:fs'
import { cp, link, mkdir, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import type { ClusterState } from '../../../../lib/tools/local-cluster/cluster-state.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { isRunning, stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

interface Shape {
  readonly bootstrap: string
  readonly dir: string
  readonly clusterId: string
  readonly nodes: readonly {
    readonly pid: number
    readonly port: number
    readonly peerPort: number
    readonly dataDir: string
    readonly state: string
  }[]
}

/** Creates a parent directory for clusters. The clusters in `names` are stopped after the test. */
async function workshop(t: Test, names: readonly string[], below = '') {
  const top = await temporaryFolder()
  const home = join(top, below)
  await mkdir(home, { recursive: true })
  const run = (name: string, command: string, input = '') =>
    runCommand([...command.split(' '), '--dir', join(home, name)], { input, env: { SAMSA_BOOTSTRAP: '' } })
  const must = async (name: string, command: string, input = ''): Promise<string> =>
    stdoutOf(`samsa ${command} in ${name}`, await run(name, command, input))
  const shape = async (name: string, command: string) =>
    JSON.parse((await run(name, `${command} --json`)).stdout) as Shape
  const records = async (name: string) =>
    (await must(name, 'consume kept --from beginning --exit-at-end')).trim().split('\n').sort()
  t.teardown(async () => {
    for (const name of names) await run(name, 'down --grace 1')
    await removeFolder(top)
  })
  return { home, run, must, shape, records }
}

const copyOf = (from: string, to: string) => cp(from, to, { recursive: true, preserveTimestamps: true })

t.test('a copied cluster directory becomes a separate cluster, even if it starts before the original', async (t) => {
  const { home, run, must, shape, records } = await workshop(t, ['a', 'b', 'c'])
  const original = await shape('a', 'up --port 0')
  await must('a', 'topic create kept --partitions 3')
  await must('a', 'produce kept', 'one\ntwo\n')
  await must('a', 'down')
  await copyOf(join(home, 'a'), join(home, 'c'))
  t.equal((await shape('a', 'up')).bootstrap, original.bootstrap)
  await copyOf(join(home, 'c'), join(home, 'b'))

  const apart = await run('b', 'topic delete kept')
  assertMatch(
    t,
    { code: apart.code, stderr: apart.stderr },
    { code: 3, stderr: /no broker of the cluster in .+ is running/ },
    'even though the original is listening on the ports that the copy recorded',
  )
  assertMatch(t, await run('b', 'chaos start 1'), { code: 6, stderr: /is a copy of another cluster,/ })
  const up = await run('b', 'up --json')
  assertMatch(
    t,
    { code: up.code, stderr: up.stderr },
    { code: 0, stderr: /is a copy of the cluster in .+a: it is now a separate cluster[^]*ports were in use/ },
  )
  t.strictSame((await shape('b', 'up')).nodes, (JSON.parse(up.stdout) as Shape).nodes, 'only once')
  const [a, b] = [await shape('a', 'status'), await shape('b', 'status')]
  t.not(a.clusterId, b.clusterId)
  t.strictSame(
    [...a.nodes, ...b.nodes].map(({ state }) => state),
    Array.from({ length: 6 }, () => 'running'),
  )
  t.equal(new Set([...a.nodes, ...b.nodes].flatMap(({ port, peerPort }) => [port, peerPort])).size, 12)
  await must('b', 'produce kept', 'of the copy\n')
  await must('a', 'produce kept', 'of the original\n')
  t.strictSame(await records('a'), ['of the original', 'one', 'two'])
  t.strictSame(await records('b'), ['of the copy', 'one', 'two'])
  await must('b', 'chaos kill all')
  await must('b', 'up')
  t.strictSame(await records('b'), ['of the copy', 'one', 'two'], 'after a kill too')

  // The copy now uses the original's ports.
  await must('a', 'down')
  const first = await shape('c', 'up')
  t.equal(first.bootstrap, original.bootstrap)
  const late = await run('a', 'up')
  assertMatch(
    t,
    { code: late.code, stderr: late.stderr },
    {
      code: 6,
      stderr: containing(
        `client port ${original.nodes[0]?.port ?? 0} of node 1 is in use by the Samsa cluster in ${join(home, 'c')}.`,
      ),
    },
  )
  assertMatch(t, await must('a', 'down --wipe'), /was not running/)
  t.strictSame(await records('c'), ['one', 'two'], 'nothing outside the folder was stopped or deleted')
  await must('c', 'down --wipe')
  t.notOk(existsSync(join(home, 'c')))
})

t.test(
  'a renamed cluster starts at its new path, including from an older state file and through a symlink',
  async (t) => {
    // Characters that are special in properties files, lists and shells.
    const { home, must, shape, records } = await workshop(t, ['a', 'b', 'link'], ' a, b #=\\t "é\' ')
    const before = await shape('a', 'up --nodes 1 --port 0')
    await must('a', 'topic create kept')
    await must('a', 'produce kept', 'one\n')
    await rename(join(home, 'a'), join(home, 'b'))
    await mkdir(join(home, 'a'))
    const running = await shape('b', 'status')
    assertMatch(
      t,
      running,
      {
        dir: join(home, 'b'),
        nodes: [{ pid: before.nodes[0]?.pid, state: 'running', dataDir: join(home, 'b', 'node-1') }],
      },
      'found while it runs',
    )
    // Write more than one LevelDB table, so that files are created and deleted.
    await must('b', 'produce kept', `${'x'.repeat(900_000)}\n`.repeat(20))
    t.strictSame(await readdir(join(home, 'a')), [], 'nothing is written to the old path')
    assertMatch(t, await must('b', 'down'), /stopped/)
    t.notOk(isRunning(before.nodes[0]?.pid ?? 0))

    const state = JSON.parse(await readFile(join(home, 'b', 'cluster.json'), 'utf8')) as ClusterState
    t.equal(state.clusterId, running.clusterId)
    await symlink(join(home, 'b'), join(home, 'link'))
    assertMatch(t, await shape('link', 'up'), { dir: join(home, 'link'), bootstrap: before.bootstrap })
    assertMatch(t, await shape('b', 'status'), { clusterId: running.clusterId, nodes: [{ state: 'running' }] })
    t.equal((await records('b')).length, 21)
    await must('b', 'down')

    // Simulate a state file of an earlier release.
    const { folder: _, ...old } = state
    await writeFile(
      join(home, 'b', 'cluster.json'),
      JSON.stringify({
        ...old,
        dir: join(home, 'a'),
        nodes: old.nodes.map((node) => ({ ...node, dataDir: join(home, 'a', 'node-1') })),
      }),
    )
    assertMatch(t, await shape('b', 'up'), { dir: join(home, 'b'), nodes: [{ dataDir: join(home, 'b', 'node-1') }] })
    t.equal((await records('b')).length, 21)
    await must('link', 'down --wipe')
    t.strictSame(await readdir(join(home, 'b')), [], 'deleted through the link')
    await must('link', 'up --nodes 1 --port 0')
  },
)

t.test('up rejects a cluster copy that shares linked files with the original, which stays intact', async (t) => {
  const { home, run, must, shape } = await workshop(t, ['a', 'linked', 'hard'])
  await must('a', 'up --nodes 1 --port 0')
  const { clusterId } = await shape('a', 'status')
  await must('a', 'down')
  for (const name of ['linked', 'hard']) await copyOf(join(home, 'a'), join(home, name))
  await rm(join(home, 'linked', 'node-1'), { recursive: true })
  await symlink(join(home, 'a', 'node-1'), join(home, 'linked', 'node-1'))
  assertMatch(t, await run('linked', 'up'), { code: 6, stderr: /is a copy, but .+ is a link to data elsewhere/ })
  await rm(join(home, 'hard', 'node-1', 'samsa-format'))
  await link(join(home, 'a', 'node-1', 'samsa-format'), join(home, 'hard', 'node-1', 'samsa-format'))
  assertMatch(t, await run('hard', 'up'), { code: 1, stderr: /shares its files with another directory/ })
  await must('linked', 'down --wipe')
  await must('a', 'up')
  t.equal((await shape('a', 'status')).clusterId, clusterId)
})
