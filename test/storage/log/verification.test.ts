/** Tests how much a verification reads at once, and how it reports faults of the index. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { checkBatch } from '../../../storage/log/batch-check.ts'
import { verifyLog } from '../../../storage/log/verification.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertRejects } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../call-trace.ts'
import { hostedLog, pairAt } from './hosted-log.ts'

const pairs = (count) => range(count).map((i) => pairAt(2 * i))
const verify = async ({ log, host }, progress = () => {}) =>
  (await verifyLog(log, host, progress)).map(({ from, to }) => [from, to])

t.test('a batch must have its expected size, and at least a header', async (t) => {
  const faultOf = (length, size) => checkBatch(pairAt(0).subarray(0, length), { base: 0, size, epoch: 0 })
  t.strictSame(
    [faultOf(100, 100), faultOf(100, 101), faultOf(60, 60)],
    [undefined, 'the batch has 100 bytes instead of 101', 'the batch has 60 bytes instead of 60'],
  )
})

t.test('a read has at most 1 MiB unless one batch is larger, and the index is read without blocking', async (t) => {
  const row = [
    [[512 << 10, 512 << 10], ['read 0,2']],
    [
      [512 << 10, (512 << 10) + 1],
      ['read 0', 'read 2'],
    ],
    [
      [(1 << 20) + 1, 100],
      ['read 0', 'read 2'],
    ],
  ]
  await checkCombinations(t, { row }, async ({ row: [sizes, reads] }) => {
    const hosted = hostedLog([...sizes, 100].map((size, i) => pairAt(2 * i, { payload: Buffer.alloc(size - 61) })))
    deepStrictEqual(
      [await verify(hosted), await hosted.trace.take(), hosted.index.reads],
      [[], [...reads, 'read 4'], 'dp'],
    )
  })
})

t.test('a verification skips deleted pages, leaves new batches for later, and repeats a changed page', async (t) => {
  const hosted = hostedLog(pairs(7))
  const { log, state, trace, journal } = hosted
  trace.during['read 0,2'] = () => state.raiseStart(8)
  trace.during['read 8,10'] = () => {
    const [batch, { get }] = [journal.get(5), journal]
    journal.get = (position) => ((journal.get = get) && position === 5 ? undefined : batch)
    state.index.version++
  }
  trace.during['read 12'] = () => log.write([pairAt(14)], () => {})
  t.strictSame(await verify(hosted), [])
  const reads = (await trace.take()).filter((call) => call.startsWith('read'))
  t.strictSame(reads, ['read 0,2', 'read 8,10', 'read 8,10', 'read 12', 'read 12'])
})

t.test('a gap between two pages is a fault, and a failed read of the index is an error', async (t) => {
  const hosted = hostedLog(pairs(3))
  const { tail } = hosted.state.index
  hosted.state.index.tail = Object.assign(tail, { firstOffset: 3 })
  t.strictSame(await verify(hosted), [[4, 3]])
  hosted.index.duringRead = () => Promise.reject(new StorageError('io', 'failed'))
  await assertRejects(t, verify(hosted), { kind: 'io' })
})

t.test('batches in different files may have the same address', async (t) => {
  const hosted = hostedLog(pairs(2))
  hosted.state.index.tail.positions.fill(-1)
  hosted.host.batches.read = async (locations) => locations.map(({ base }) => pairAt(base))
  t.strictSame(await verify(hosted), [])
})

t.test('the sizes of a deleted or damaged log are not compared', async (t) => {
  await checkCombinations(t, { dropped: booleans }, async ({ dropped }) => {
    const hosted = hostedLog(pairs(2))
    Object.assign(hosted.state, { dropped, sizeBytes: 1 }).lose(0, 2)
    deepStrictEqual(await verify(hosted), dropped ? [] : [[0, 2]])
  })
})

t.test('no page is verified once there are 1,000 faults', async (t) => {
  await checkCombinations(t, { known: [999, 1000] }, async ({ known }) => {
    const hosted = hostedLog(pairs(1))
    hosted.state.lostRanges = range(known).map((i) => ({ from: 10 + i, to: 11 + i }))
    deepStrictEqual([(await verify(hosted)).length, await hosted.trace.take()], [known, known < 1000 ? ['read 0'] : []])
  })
})
