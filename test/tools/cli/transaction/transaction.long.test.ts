/** Tests `samsa transaction`, and transactions in `samsa produce` and `samsa consume`. */
import t from 'tap'
import { Producer } from '../../../../lib/client/index.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { commandsWith } from '../../../support/commands.ts'

const cluster = await createCluster({ topics: { orders: { partitions: 1 } } })
t.teardown(() => cluster.stop())

const { run } = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: cluster.bootstrap } }))

t.test('an open transaction is listed with the partition that it blocks, and can be aborted', async (t) => {
  assertMatch(t, await run('produce orders --transaction', 'a\nb\n'), { code: 0 })
  const producer = new Producer({ bootstrapServers: cluster.bootstrap, transactionalId: 'billing' })
  const transaction = await producer.beginTransaction()
  await transaction.send('orders', { value: 'open' })
  const listed = await run('transaction list --json')
  const partitions = [{ topic: 'orders', partition: 0, firstOffset: 3 }]
  assertMatch(t, JSON.parse(listed.stdout), {
    transactions: [{ transactionalId: 'billing', state: 'Ongoing', partitions }],
  })
  t.equal((await run('consume orders --exit-at-end')).stdout, 'a\nb\n')
  t.equal((await run('consume orders --exit-at-end --isolation uncommitted')).stdout, 'a\nb\nopen\n')
  assertMatch(t, await run('transaction abort billing'), { code: 0, stdout: 'Aborted billing.\n' })
  assertMatch(t, await run('transaction list'), { code: 0, stdout: '' })
  assertMatch(t, await transaction.commit().catch((error: unknown) => error), { remedy: 'close' })
  t.equal((await run('transaction describe unknown')).code, 5)
  await producer.close()
})

t.test('an invalid line is reported as an aborted transaction', async (t) => {
  const { stderr } = await run('produce orders --transaction --input json', '{"value":"a"}\n{"vlaue":"b"}\n')
  t.equal(stderr.split('\n')[0], 'The transaction was aborted, so no records were committed to "orders".')
})
