/** Tests `samsa produce` under a quota, and on a cluster that cannot run transactions. */
import { join } from 'node:path'
import t from 'tap'
import { SendWindow } from '../../../../lib/tools/cli/produce/send-window.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { runCommand, untilCauseIsNamed } from '../../../support/commands.ts'
import { removeFolder, startNodeProcess, temporaryFolder } from '../../../support/node-process.ts'
import { within } from '../../../support/waiting.ts'

t.test('produce limits in-flight data to the amount that the cluster can write in a few seconds', async (t) => {
  for (const rate of [10e3, 100e3, 100e6]) {
    let now = 0
    const window = new SendWindow(() => now)
    const batches: number[] = []
    for (let round = 0; round < 200; round++) {
      let records = 1
      while (window.sent(1000) === undefined && records < 1e6) records++
      batches.push(records)
      now += (records * 1000) / (rate / 1000) + 1
      window.finished(records)
    }
    const seconds = ((batches.at(-1) ?? 0) * 1000) / rate
    t.ok(seconds < 8, `${seconds} s of data at ${rate} B/s`)
    t.ok(rate < 1e6 || seconds > 0.5, 'a fast cluster is not kept waiting')
  }
})

t.test('produce slows down under a quota, and reports the throttling', async (t) => {
  const folder = await temporaryFolder()
  const node = await startNodeProcess({
    dataDir: join(folder, 'data'),
    set: { 'quota.window.num': 3, 'quota.window.size.seconds': 1 },
  })
  t.teardown(async () => {
    await node.stop()
    await removeFolder(folder)
  })
  const run = (command: string, input = '') =>
    runCommand(command.split(' '), { input, env: { SAMSA_BOOTSTRAP: node.address } })
  await run('topic create t')
  await run('quota set each client write 50kB')
  const lines = Array.from({ length: 2000 }, (_, index) => `${index} ${'x'.repeat(1000)}\n`).join('')
  // The quota stretches the input over 40 s, so the command would fail if its timeout did not restart on progress.
  const { code, stderr } = await run('produce t --timeout 15', lines)
  assertMatch(t, { code, stderr }, { code: 0, stderr: /throttled by a quota[^]*2,?000 records/ })
  t.equal((await run('consume t --exit-at-end')).stdout, lines)
})

t.test('a transaction that cannot begin fails within the timeout, and the error mentions the setting', async (t) => {
  const folder = await temporaryFolder()
  const setting = 'transaction.state.log.replication.factor'
  const run = (command: string, input = '') =>
    runCommand([...command.split(' '), '--dir', join(folder, 'c')], { input, env: { SAMSA_BOOTSTRAP: '' } })
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  assertMatch(t, await run(`up --nodes 1 --port ${await freePort()} --set ${setting}=3`), {
    code: 0,
  })
  await run('topic create t')
  assertMatch(
    t,
    await within(
      'produce gives up',
      untilCauseIsNamed(/cannot start/, (seconds) => run(`produce t --transaction --timeout ${seconds}`, 'a\n')),
    ),
    {
      code: 3,
      stderr: containing(
        `transactions cannot start: __transaction_state needs 3 replicas (${setting}), but there is only 1 broker.`,
      ),
    },
  )
  assertMatch(t, await run('status'), { stdout: containing(`(${setting})`) })
})
