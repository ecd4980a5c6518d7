/** The coordinator completes every transaction that it has decided, whatever happens to its shard in the meantime. */
import t from 'tap'
import type { TransactionResponse, TransactionRequest } from '../../../../lib/node/coordinator/transactions/requests.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { type Fixture, heldBroker, turns, watched } from '../fixture.ts'
import type { HeldLogs } from '../held-logs.ts'

/** Starts a transaction on partitions of `orders` and leaves it open. */
async function begun({ broker }: Fixture<HeldLogs>, partitions: readonly number[]) {
  const ask = (request: TransactionRequest): Promise<TransactionResponse> => broker.transactions.handle(request)
  const transactionalId = 'x'
  await turns()
  const start = { transactionalId, timeoutMs: 60_000, producerId: -1, producerEpoch: -1 }
  const { producerId, producerEpoch } = await ask({ kind: 'initProducer', ...start })
  const identity = { transactionalId, producerId, producerEpoch, version: 2 }
  await ask({ kind: 'addPartitions', ...identity, partitions: [{ topic: 'orders', partitions }] })
  return {
    commit: () => ask({ kind: 'endTransaction', ...identity, outcome: 'commit' }),
    state: async () => (await ask({ kind: 'describeTransaction', transactionalId })).described?.state,
  }
}

t.test(
  'a transaction completes if controller contact is briefly lost while its outcome is being replicated',
  async (t) => {
    const f = await heldBroker()
    const { broker, topic, logs, clock } = f
    await topic('orders')
    await topic('__transaction_state', 1, {}, { replicas: [1, 2], elr: [2] })
    const transaction = await begun(f, [0])
    logs.held = true
    const ended = watched(transaction.commit().catch(String))
    await turns()
    // A process that was suspended sees both the loss and the reconnect in one event loop turn.
    broker.leadership.contactChanged(true)
    broker.leadership.contactChanged(false)
    await turns()
    assertMatch(t, ended.result(), /NOT_COORDINATOR/)
    logs.held = false
    logs.release()
    for (let i = 0; i < 20; i++) {
      clock.advance(100)
      await turns()
    }
    t.equal(await transaction.state(), 'CompleteCommit')
    await broker.close()
  },
)

t.test('a transaction completes although its topic was recreated with fewer partitions', async (t) => {
  const f = await heldBroker()
  await f.topic('orders')
  await f.topic('__transaction_state')
  const transaction = await begun(f, [0, 7])
  await transaction.commit()
  await turns()
  t.equal(await transaction.state(), 'CompleteCommit')
  await f.broker.close()
})

t.test('many requests can wait for transactions to complete', async (t) => {
  const warnings: Error[] = []
  const note = (warning: Error): void => void warnings.push(warning)
  process.on('warning', note)
  t.teardown(() => process.off('warning', note))
  const f = await heldBroker()
  const { broker, topic, logs } = f
  await topic('orders')
  await topic('__transaction_state')
  const transaction = await begun(f, [0])
  logs.held = true
  const ended = transaction.commit()
  const start = { transactionalId: 'x', timeoutMs: 60_000, producerId: -1, producerEpoch: -1 }
  const successors = Array.from({ length: 12 }, () => broker.transactions.handle({ kind: 'initProducer', ...start }))
  await turns()
  logs.held = false
  logs.release()
  assertMatch(t, await ended, { error: 'NONE' })
  t.equal(new Set((await Promise.all(successors)).map(({ producerEpoch }) => producerEpoch)).size, 12)
  t.strictSame(warnings, [])
  await broker.close()
})
