/** Tests `samsa node stop` and `samsa node restart`. */
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { commandsWith, untilCauseIsNamed } from '../../../support/commands.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const cwd = await temporaryFolder()
const { run, output } = commandsWith(() => ({
  cwd,
  env: { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' },
}))
t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))
await output(`up --port 0 --timeout 2m ${setOptions(patientDetectors)}`)
await output('topic create orders --partitions 3 --timeout 2m')

const nodes = async () => JSON.parse((await run('status --json')).stdout).nodes
const stopped = async () => (await nodes()).flatMap(({ id, state }) => (state === 'stopped' ? id : []))

t.test('restart replaces only the named process, and ends when its replicas are in sync', async (t) => {
  const before = await nodes()
  t.equal(await output('node restart 2 --timeout 2m'), 'Node 2 restarted.\n')
  t.strictSame(
    (await nodes()).map(({ pid }, index) => pid === before[index].pid),
    [true, false, true],
  )
  t.strictSame(JSON.parse(await output('topic describe --under-replicated --json')).topics, [])
})

t.test('stop leaves a node running that is not safe to stop, unless it is forced', async (t) => {
  t.equal((await run('node stop 1 9')).code, 5)
  t.equal(await output('node stop 1 --dry-run'), 'Would stop node 1.\n')
  t.equal(await output('node stop 3 --timeout 2m'), 'Node 3 stopped.\n')
  t.equal(await output('node stop 3'), 'Node 3 was not running.\n')
  const refusal = await untilCauseIsNamed(/node 2 is not safe to stop/, (seconds) =>
    run(`node stop 2 --timeout ${seconds}`),
  )
  assertMatch(t, { ...refusal, stopped: await stopped() }, { code: 3, stderr: /add --force/, stopped: [3] })
  await output('node stop 2 --force')
  t.strictSame(await stopped(), [2, 3])
})

t.test('without a quorum, known problems are described, but their absence is unknown', async (t) => {
  const describe = async (filter: string) => {
    const { code, stdout } = await run(`topic describe ${filter} --json --timeout 3`)
    return { code, ...JSON.parse(stdout) }
  }
  // The remaining node needs a moment to notice that it has lost its quorum.
  await until('there is no controller', async () => (await describe('--offline')).code !== 0)
  const known = await describe('--under-replicated')
  assertMatch(t, known, { topics: [{ name: 'orders' }] })
  assertMatch(t, await describe('--offline'), { code: 3, topics: false, failures: [{ exitCode: 3 }] })
})

t.test('restart starts nodes that are down', async (t) => {
  assertMatch(t, JSON.parse(await output('node restart 2,3 --json --timeout 2m')), { started: [2, 3], restarted: [] })
  t.strictSame(await stopped(), [])
})
