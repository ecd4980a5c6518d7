/** Tests running several clusters without --port, and deleting a running cluster with `rm -rf .samsa`. */
import { existsSync } from 'node:fs'
import { mkdir, rename, rm, readdir, readFile, writeFile, cp } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { runningNodes } from '../../../../lib/tools/local-cluster/processes.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const folder = await temporaryFolder()
const places = [join(folder, 'one'), join(folder, 'two')] as const
const run = (place: string, ...words: readonly string[]) =>
  samsa(words, { cwd: place, env: { SAMSA_DIR: '', SAMSA_BOOTSTRAP: '' } })
const running = async (place: string): Promise<number> =>
  (await runningNodes()).filter(({ dir }) => dir.startsWith(place)).length

t.before(() => Promise.all(places.map((place) => mkdir(place))))
t.teardown(async () => {
  for (const place of places) await run(place, 'down', '--wipe', '--grace', '2')
  await removeFolder(folder)
})

t.test(
  'a second cluster uses the next free ports, but a conflicting --port fails and leaves no directory',
  async (t) => {
    const ports: number[] = []
    for (const place of places) {
      const { code, stdout } = await run(place, 'up', '--nodes', '1', '--json')
      t.equal(code, 0)
      ports.push((JSON.parse(stdout) as { readonly nodes: readonly [{ readonly port: number }] }).nodes[0].port)
    }
    const [first = 0, second = 0] = ports
    t.ok(second > first, ports.join())
    assertMatch(t, await run(folder, 'up', '--port', String(first)), { code: 6, stderr: /in use by the Samsa cluster/ })
    t.notOk(existsSync(join(folder, '.samsa')))
  },
)

t.test('nodes exit soon after their directory is deleted, but not when it is moved', async (t) => {
  const [one, two] = places
  await rename(join(one, '.samsa'), join(one, 'moved'))
  await rm(join(two, '.samsa'), { recursive: true, force: true, maxRetries: 5 })
  await until('the node without a folder has ended', async () => (await running(two)) === 0)
  t.equal(await running(one), 1)
  await rename(join(one, 'moved'), join(one, '.samsa'))
  assertMatch(t, await run(one, 'topic', 'create', 't'), { code: 0 })
})

t.test('after "rm -rf .samsa", "up" and "down" stop the orphaned nodes immediately', async (t) => {
  const [one] = places
  for (const command of ['up', 'down']) {
    await rm(join(one, '.samsa'), { recursive: true, force: true, maxRetries: 5 })
    assertMatch(t, await run(one, command, ...(command === 'up' ? ['--nodes', '1'] : [])), { code: 0 })
    t.equal(await running(one), command === 'up' ? 1 : 0)
  }
})

t.test('"up" rebuilds a state file that a power loss has left empty', async (t) => {
  const [one] = places
  const file = (name: string): string => join(one, '.samsa', name)
  const state = async () => {
    const { clusterId, bootstrap, settings } = JSON.parse(await readFile(file('cluster.json'), 'utf8'))
    return { clusterId, bootstrap, settings }
  }
  await run(one, 'up', '--nodes', '1', '--port', '0', '--set', 'num.partitions=2')
  await run(one, 'topic', 'create', 'kept')
  const before = await state()
  for (const [names, settings] of [
    [['cluster.json'], ['num.partitions=2']],
    [['cluster.json', 'node-1.properties'], ['log.retention.ms=-1']],
  ]) {
    await run(one, 'down')
    for (const name of names) await writeFile(file(name), '')
    assertMatch(t, await run(one, 'up'), { code: 0, stderr: /was rebuilt/ })
    t.strictSame(await state(), { ...before, settings })
    assertMatch(t, await run(one, 'topic', 'describe', 'kept'), { code: 0 })
  }
})

t.test('"up" replaces the credentials that a power loss has left empty, and keeps the others', async (t) => {
  const [, two] = places
  const file = (name: string): string => join(two, '.samsa', 'security', name)
  const app = ['--command-config', file('app.properties')]
  await run(two, 'up', '--secure', '--nodes', '1', '--port', '0')
  await run(two, 'topic', 'create', 'kept')
  const all = await readdir(file(''))
  for (const names of [['admin.properties'], [...all, '../cluster.json', '../node-1.properties']]) {
    const before = await readFile(file('app.properties'), 'utf8')
    await run(two, 'down')
    for (const name of names) await writeFile(file(name), '')
    assertMatch(t, await run(two, 'up'), { code: 0, stderr: /Replacing them/ })
    for (const login of [[], app])
      assertMatch(t, await run(two, 'topic', 'list', ...login), { code: 0, stdout: /kept/ })
    t.equal((await readFile(file('app.properties'), 'utf8')) !== before, names.includes('app.properties'))
    t.strictSame(await readdir(file('')), all)
    t.equal((await readFile(file('../node-1.properties'), 'utf8')).includes('jaas'), false)
  }
})

const skip = process.platform === 'win32' && 'Windows cannot move a directory that has open files'

t.test('a node exits when its data directory is moved away, even if a copy replaces it', { skip }, async (t) => {
  const [one] = places
  const [data, copy] = [join(one, '.samsa', 'node-1'), join(one, 'copy')]
  await run(one, 'down')
  await cp(data, copy, { recursive: true })
  assertMatch(t, await run(one, 'up'), { code: 0 })
  await rename(data, join(one, 'original'))
  await rename(copy, data)
  await until('the node has exited', async () => (await running(one)) === 0)
  assertMatch(t, await readFile(`${data}.log`, 'utf8'), /was deleted, moved or replaced/)
})
