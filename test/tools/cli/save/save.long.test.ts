/** Tests `samsa save`, and starting copies of saved clusters. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

t.test('copies of a cluster that was saved during writes contain all acknowledged records', async (t) => {
  const home = await temporaryFolder()
  const run = (command: string, input = '') =>
    runCommand(command.split(' '), { input, cwd: home, env: { SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' } })
  const must = async (command: string, input = ''): Promise<string> =>
    stdoutOf(`samsa ${command}`, await run(command, input))
  t.teardown(async () => {
    await run('down --wipe --grace 1')
    await removeFolder(home)
  })
  await must(`up --nodes 3 --port 0 ${setOptions(patientDetectors)}`)
  await must('topic create orders')
  await must('produce orders', 'coffee\ntea\n')
  await must('consume orders --group shop --max 1')
  const clusterId = () =>
    until('the cluster is healthy', async () => {
      const { code, stdout } = await run('status --json')
      return code === 0 && JSON.parse(stdout).clusterId
    })
  const original = await clusterId()

  const numbers = Array.from({ length: 50_000 }, (_, index) => `${index}\n`).join('')
  const producing = must('produce orders', numbers)
  assertMatch(t, await must('save shop'), /Saved 3 nodes as "shop".+paused/)
  await producing
  t.equal(
    await must('consume orders --from beginning --exit-at-end'),
    `coffee\ntea\n${numbers}`,
    'the nodes keep running',
  )
  assertMatch(t, await run('save shop'), { code: 6, stderr: /a saved cluster named "shop" already exists/ })
  assertMatch(t, await run('up --from shop'), { code: 6, stderr: /already a cluster/ })
  assertMatch(t, await run('exec --from shp -- true'), { code: 5, stderr: /Did you mean "shop"\?/ })

  await mkdir(join(home, 'below'))
  const command = '"$0" "$1" consume orders --from beginning --max 2; "$0" "$1" group list'
  const args = ['exec', '--from', 'shop', '--', 'sh', '-c', command, process.execPath, program]
  const copies = await samsa(args, { cwd: join(home, 'below') })
  assertMatch(t, copies, { code: 0, stdout: /^coffee\ntea\n[^]*shop/ })
  const withFaults = ['exec', '--from', 'shop', '--faults', 'isolate', '--', 'true']
  assertMatch(t, await samsa(withFaults, { cwd: home }), { code: 0 })
  await must('down --wipe')
  await must('up --from shop --port 0')
  assertMatch(t, await must('consume orders --from beginning --max 2'), 'coffee\ntea\n')
  t.not(await clusterId(), original)
  t.equal(/RECORDS.*LOST/.exec((await run('explain orders/0')).stdout), null, 'the copy reports no loss')
  assertMatch(t, JSON.parse(await must('save --json')), { saved: [{ name: 'shop', nodes: 3 }] })
  await must('save --delete shop')
  t.strictSame(JSON.parse(await must('save --json')), { saved: [] })
})
