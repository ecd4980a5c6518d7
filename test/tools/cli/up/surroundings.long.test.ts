/** Tests what `samsa up` shows and notices, and `samsa restart`. */
import { appendFile, cp, mkdir, realpath, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t from 'tap'
import { requireState } from '../../../../lib/tools/local-cluster/cluster-state.ts'
import { downNodes } from '../../../../lib/tools/local-cluster/readiness.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { runChild } from '../../../support/children.ts'
import { commandsWith, runCommand } from '../../../support/commands.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const cwd = await realpath(await temporaryFolder())
const dir = join(cwd, '.samsa')
const { run, output } = commandsWith(() => ({ cwd }))
t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))

t.test('a first start fits on half a screen, and a replaced build is reported', async (t) => {
  const filter = (path: string): boolean => !path.endsWith('.map')
  for (const part of ['bin', 'dist/bin', 'dist/lib', 'package.json'])
    await cp(part, join(cwd, 'old', part), { recursive: true, filter })
  await symlink(resolve('node_modules'), join(cwd, 'old/node_modules'))
  await writeFile(join(cwd, 'trace.cjs'), '')
  const env = { ...process.env, NODE_OPTIONS: '--require ./trace.cjs' }
  const words = 'old/bin/samsa.cjs up --port 0 --timeout 120 --set num.partitions=3'.split(' ')
  const { code, stdout, stderr } = await runChild(process.execPath, words, { cwd, env })
  t.equal(code, 0, "the application's NODE_OPTIONS do not reach the nodes")
  const lines = (stdout + stderr).split('\n')
  t.ok(lines.length <= 12 && lines.every(({ length }) => length <= 80), stdout + stderr)
  assertMatch(t, await run('up'), { code: 0, stderr: '' }, 'an identical installation is not outdated')
  await appendFile(join(cwd, 'old/dist/bin/program.js'), '\n')
  assertMatch(t, await run('up'), { code: 0, stderr: /^Warning: nodes 1, 2 and 3 run another build.*"samsa restart"/ })
  t.strictSame(JSON.parse((await run('status --json')).stdout).outdatedNodes, [1, 2, 3])
})

t.test('prose is wrapped on a terminal', { skip: process.platform !== 'linux' && 'needs util-linux' }, async (t) => {
  const { stdout } = await runChild(
    'script',
    ['-qec', `stty cols 80; "${process.execPath}" "${program}" up`, '/dev/null'],
    { cwd },
  )
  assertMatch(t, stdout, containing('and may fail if its files\r\n  were replaced. Run "samsa restart".'))
})

t.test('restart replaces one node at a time, and keeps the records', async (t) => {
  await output('topic create t')
  await output('produce t', 'a\n')
  await output('chaos kill 2')
  let [result, mostDown] = [undefined, 0]
  void run('restart --json --timeout 120').then((ended) => (result = ended))
  const sample = async () => {
    const before = await requireState(dir)
    const { length } = await downNodes(before)
    // A sample is valid only if no node was replaced while it was taken.
    if (JSON.stringify(before) === JSON.stringify(await requireState(dir))) mostDown = Math.max(mostDown, length)
    return result
  }
  const { started, restarted } = JSON.parse((await until('the restart ends', sample, 400_000)).stdout)
  t.strictSame({ started, restarted: restarted.sort(), mostDown }, { started: [2], restarted: [1, 3], mostDown: 1 })
  assertMatch(t, await run('up'), { code: 0, stderr: '' })
  t.equal(await output('consume t --exit-at-end'), 'a\n')
})

t.test('up reports active faults, and restart stops no node that the quorum needs', async (t) => {
  await output('chaos isolate all')
  assertMatch(
    t,
    (await run('up --no-wait')).stderr,
    /^Warning: faults are active on nodes 1, 2 and 3: .*"samsa chaos heal"/,
  )
  const before = await requireState(dir)
  assertMatch(t, await run('restart --timeout 1'), { code: 3 })
  t.strictSame(await requireState(dir), before)
  await output('chaos heal')
})

t.test('up names the cluster of a parent directory', async (t) => {
  await mkdir(join(cwd, 'sub'))
  const { stderr } = await runCommand(['up', '--port', '0', '--dry-run'], { cwd: join(cwd, 'sub') })
  assertMatch(t, stderr, containing(`a parent directory has the cluster ${dir}.`))
})

t.test('a failed start exits immediately, and keeps the earlier settings', async (t) => {
  await output('down --grace 1')
  const taken = `http://127.0.0.1:${(await requireState(dir)).nodes[0].httpPort}`
  assertMatch(t, await run(`up --set samsa.http.listener=${taken}`), { code: 2, stderr: /the same port/ })
  const failed = await samsa(['up', '--timeout=3600', '--set', `samsa.schema.registry.listener=${taken}`], { cwd })
  assertMatch(t, failed, { code: 1, stderr: /the values of --set were not kept/ })
  await output('up --timeout 120')
  t.equal(await output('topic create u'), 'Created topic "u": 3 partitions, 3 replicas.\n')
})
