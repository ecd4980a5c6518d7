/** Tests the timers of a transaction shard, and which requests it takes for retries. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import {
  decodeTransaction,
  encodeTransaction,
  transactionFormat,
} from '../../../lib/node/broker/transactions/transaction-format.ts'
import { maxRecordsOfTimers } from '../../../lib/node/coordinator/step-budget.ts'
import { createTransactionShard } from '../../../lib/node/coordinator/transactions/shard.ts'
import { assertMatch } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { ongoingTransaction } from './plain-requests.ts'

const settings = { version: 2, idExpirationMs: 5000, timeoutCheckMs: 100, expirationCheckMs: 10_000 }
const at = (ms, version = 2) => ({ now: { wallMs: ms, monotonicMs: ms }, settings: { ...settings, version } })
const ongoing = {
  ...ongoingTransaction,
  producerId: 7,
  producerEpoch: 3,
  timeoutMs: 150,
  partitions: [{ topic: 'orders', partitions: [0] }],
}

/** Loads a shard with transactions named `0`, `1` and so on. */
function loadedShard(...changes) {
  const shard = createTransactionShard()
  for (const [index, change] of changes.entries())
    shard.replay({ transactionalId: String(index), value: { ...ongoing, ...change } }, index)
  shard.loaded(at(0))
  const handle = (request, context = at(0)) => shard.handle({ transactionalId: '0', ...request }, undefined, 1, context)
  return { shard, handle }
}

t.test('timers run only while there is a transaction to abort or an id to expire', async (t) => {
  t.equal(loadedShard().shard.nextDeadlineMs, undefined)
  const { shard, handle } = loadedShard({})
  const deadlines = []
  for (let now = shard.nextDeadlineMs; now !== undefined && deadlines.length < 9; now = shard.nextDeadlineMs) {
    deadlines.push(now)
    for (const event of shard.tick(at(now)).events.filter(({ kind }) => kind === 'writeMarkers')) {
      handle({ kind: 'initProducer', producerId: -1, producerEpoch: -1 }, at(now))
      handle({ ...event, kind: 'markersWritten' }, at(now))
    }
  }
  t.strictSame(deadlines, [100, 200, 10_000])
  t.strictSame(shard.metadataChanged([], at(10_000)).records, [])
})

t.test('a tick that has filled its batch leaves the other timers for the next tick', async (t) => {
  const expiresIdAfter = (aborts) => {
    const { shard } = loadedShard(...Array(aborts).fill({ partitions: [] }), { state: 'Empty' })
    return shard.tick(at(10_000)).records.some(({ value }) => value === null)
  }
  t.equal(expiresIdAfter(maxRecordsOfTimers - 1), true)
  t.equal(expiresIdAfter(maxRecordsOfTimers), false)
})

t.test('written markers complete only the transaction with the same producer, epoch and decision time', async (t) => {
  await checkCombinations(
    t,
    { producerId: [7, 8], producerEpoch: [2, 3], decidedMs: [0, 1], transactionalId: ['0', 'x'] },
    (row) => {
      const { records } = loadedShard({ state: 'PrepareCommit' }).handle({ kind: 'markersWritten', ...row })
      const isSame =
        row.producerId === 7 && row.producerEpoch === 3 && row.decidedMs === 0 && row.transactionalId === '0'
      deepStrictEqual(records.length, isSame ? 1 : 0)
    },
  )
})

t.test('after a change of the producer id, only the last epoch of the previous id can repeat a commit', async (t) => {
  const choices = { producerId: [5, 6], producerEpoch: [32_765, 32_766], isFirstEpoch: booleans }
  await checkCombinations(t, choices, ({ isFirstEpoch, ...producer }) => {
    const { handle } = loadedShard({
      state: 'CompleteCommit',
      previousProducerId: 6,
      producerEpoch: isFirstEpoch ? 0 : 1,
    })
    const [{ answer }] = handle({ kind: 'endTransaction', outcome: 'commit', version: 2, ...producer }).replies
    const isRetry = isFirstEpoch && producer.producerId === 6 && producer.producerEpoch === 32_766
    const refusal = { error: 'INVALID_PRODUCER_ID_MAPPING', producerId: -1, producerEpoch: -1 }
    deepStrictEqual(answer, isRetry ? { error: 'NONE', producerId: 7, producerEpoch: 0 } : refusal)
  })
})

t.test('a producer whose transaction timed out may continue only with transaction version 2', async (t) => {
  await checkCombinations(t, { version: [0, 1, 2], producerEpoch: [-1, 1, 3] }, ({ version, producerEpoch }) => {
    const { shard, handle } = loadedShard({ lastProducerEpoch: 1 })
    const [markers] = shard.tick(at(200, version)).events
    handle({ ...markers, kind: 'markersWritten' })
    const { replies, records } = handle({ kind: 'initProducer', producerId: 7, producerEpoch })
    const mayContinue = version === 2 && producerEpoch === 3
    deepStrictEqual(markers.version, version === 2 ? 2 : 0)
    deepStrictEqual(replies[0].answer.error, mayContinue ? 'NONE' : 'PRODUCER_FENCED')
    deepStrictEqual(
      records.map(({ value }) => value.version),
      mayContinue ? [2] : [],
    )
  })
})

t.test('an empty transaction is stored without partitions, and only a description writes no record', async (t) => {
  const { key, value } = encodeTransaction({ transactionalId: 'x', value: { ...ongoing, state: 'Empty' } })
  t.strictSame(decodeTransaction(key, value).record.value.partitions, [])
  const kinds = ['describeTransaction', 'initProducer', 'endTransaction']
  t.strictSame(
    kinds.map((kind) => transactionFormat.isRead({ kind })),
    [true, false, false],
  )
  t.equal(transactionFormat.minStoredBytes({ transactionalId: 'billing' }), 7)
})

t.test(
  'after the last epoch was used for an abort, a commit is still rejected, and an abort renews the id',
  async (t) => {
    const end = (state, outcome) => {
      const { handle } = loadedShard({ state, producerEpoch: 32_767 })
      return handle({ kind: 'endTransaction', producerId: 7, producerEpoch: 32_766, outcome, version: 2 }).replies[0]
        .answer
    }
    t.equal(end('CompleteCommit', 'abort').error, 'INVALID_TXN_STATE')
    t.equal(end('CompleteAbort', 'abort').needsProducerId, true)
  },
)

t.test('a new transactional id has no earlier producer or epoch that could repeat a request', async (t) => {
  const { records } = loadedShard().handle({
    kind: 'initProducer',
    producerId: -1,
    producerEpoch: -1,
    newProducerId: 7,
  })
  assertMatch(t, records[0].value, { previousProducerId: -1, lastProducerEpoch: -1 })
})
