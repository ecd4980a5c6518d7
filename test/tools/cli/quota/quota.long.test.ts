/** Tests `samsa quota`. */
import t from 'tap'
import { describeQuotas, parseQuotas } from '../../../../lib/tools/access/quota-syntax.ts'
import { Producer } from '../../../../lib/client/index.ts'
import { assertMatch, assertRejects, assertThrows, containing } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { startNodeProcess } from '../../../support/node-process.ts'

t.test('parses and formats the command-line syntax of quotas', (t) => {
  const words = {
    'user app write 10MB read 1500': 'user app write 10MB read 1500',
    'user app client import time 20% changes 0.5': 'user app client import time 20% changes 0.5',
    'each user each client write 64KiB/s': 'each user each client write 65536',
    'each ip connections 10': 'each ip connections 10',
  }
  for (const [text, described] of Object.entries(words))
    t.equal(describeQuotas(parseQuotas(text.split(' '))), described)
  for (const wrong of [
    'app write 1MB',
    'user',
    'user app',
    'each',
    'each app write 1MB',
    'user app fly 1',
    'user app write',
  ])
    assertThrows(t, () => parseQuotas(wrong.split(' ')), { name: 'Failure' }, wrong)
  t.end()
})

t.test('sets, lists and removes quotas on a running node', async (t) => {
  const node = await startNodeProcess()
  t.teardown(() => node.stop())
  const used = `Used the cluster at ${node.address} (from --bootstrap).\n`
  const run = async (text: string, code = 0): Promise<string> => {
    const ran = await runCommand([...text.split(' '), '--bootstrap', node.address])
    t.equal(ran.code, code, `samsa ${text}: ${ran.stderr}`)
    return ran.stdout + ran.stderr
  }
  assertMatch(t, await run('quota list'), 'There are no quotas.\n')
  assertMatch(t, await run('quota set user app write 10MB read 50MB'), 'Set: user app write 10MB read 50MB\n')
  await run('quota set each client time 50%')
  assertMatch(t, JSON.parse(await run('quota list --json')), {
    quotas: [
      { entity: { 'client-id': null }, values: { request_percentage: 50 } },
      { entity: { user: 'app' }, values: { producer_byte_rate: 10e6, consumer_byte_rate: 50e6 } },
    ],
  })
  assertMatch(t, await run('quota remove user app write'), `Removed: user app write 10MB\n${used}`)
  assertMatch(t, await run('quota remove user app'), `Removed: user app read 50MB\n${used}`)
  await run('quota remove user app', 5)
  t.equal(await run('quota list'), 'each client time 50%\n')
  await run('quota set user app write lots', 2)

  await run('quota set each client write 1kB')
  const producer = new Producer({ bootstrapServers: node.address, clientId: 'loader', deliveryTimeoutMs: 15_000 })
  const send = () => producer.send('loads', { value: 'x'.repeat(500_000) })
  await run('topic create loads')
  await send()
  assertMatch(
    t,
    await run('quota list'),
    containing('Client "loader" of ANONYMOUS has been throttled by its "write" quota on node 1 for '),
  )
  await assertRejects(t, send(), /has not acknowledged .* This client is throttled by a quota/)
  await run('quota remove each client write')
  await producer.close()
})
