/** Background work of a coordinator fits into batches, however many groups or transactional ids it affects. */
import { test } from 'tap'
import type { RecordBytes } from '../../../lib/node/broker/shards/record-format.ts'
import { encodeRecord } from '../../../lib/node/broker/groups/record-codec.ts'
import { encodeTransaction } from '../../../lib/node/broker/transactions/transaction-format.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import { createTransactionShard } from '../../../lib/node/coordinator/transactions/shard.ts'
import type { Transaction } from '../../../lib/node/coordinator/transactions/transaction.ts'
import { plainConfig, plainTransactions } from '../broker/fixture.ts'
import { ongoingTransaction } from './plain-requests.ts'
import { ShardWorld } from './shard-world.ts'

const maxBytes = plainConfig.maxMessageBytes / 2

function bytesOf<R>(records: readonly R[], encode: (record: R) => RecordBytes): number {
  return records.map(encode).reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0)
}

const ongoing: Transaction = {
  ...ongoingTransaction,
  producerId: 1,
  producerEpoch: 0,
  partitions: [{ topic: 'orders', partitions: [0, 1, 2] }],
}

for (const [what, transaction, afterMs] of [
  [
    'unused transactional ids are removed in batches of limited size',
    { ...ongoing, state: 'CompleteCommit' },
    plainTransactions.idExpirationMs,
  ],
  ['timed-out transactions are aborted in batches of limited size', ongoing, ongoing.timeoutMs + 1],
] as const)
  void test(what, (t) => {
    const count = 20_000
    const shard = createTransactionShard()
    for (let number = 0; number < count; number++)
      shard.replay({ transactionalId: `an-application-of-some-name-instance-${number}`, value: transaction }, number)
    const contextAt = (ms: number) => ({ now: { wallMs: ms, monotonicMs: ms }, settings: plainTransactions })
    shard.loaded(contextAt(0))
    const now = contextAt(afterMs + plainTransactions.expirationCheckMs)
    const done = new Set<string>()
    while ((shard.nextDeadlineMs ?? Infinity) <= now.now.monotonicMs && done.size < count) {
      const { records } = shard.tick(now)
      t.ok(bytesOf(records, encodeTransaction) < maxBytes)
      for (const { transactionalId } of records) done.add(transactionalId)
    }
    t.equal(done.size, count)
    t.end()
  })

void test('many groups with many offsets can be deleted concurrently', (t) => {
  const { shard, context } = new ShardWorld()
  const groupIds = Array.from({ length: 15 }, (_, number) => `group-${number}`)
  const value = { offset: 1, leaderEpoch: -1, metadata: '', commitTimestamp: 0, expireTimestamp: -1, topicId: zeroUuid }
  const topic = 'a'.repeat(100)
  for (const groupId of groupIds)
    for (let partition = 0; partition < 3500; partition++)
      shard.replay({ kind: 'offsetCommit', groupId, topic, partition, value }, 0)
  const caller = { clientId: '', clientHost: '', randomId: '' }
  const results = groupIds.map((groupId, token) =>
    shard.handle({ kind: 'deleteGroup', groupId }, caller, token, context),
  )
  while ((shard.nextDeadlineMs ?? Infinity) <= context.now.monotonicMs) results.push(shard.tick(context))
  for (const { records } of results) t.ok(bytesOf(records, encodeRecord) < maxBytes)
  t.equal(results.flatMap(({ replies }) => replies).length, groupIds.length)
  t.strictSame(shard.list(), [])
  t.end()
})
