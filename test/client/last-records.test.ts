/** Tests on an in-process cluster that `--from -N` selects exactly the last N records that a consumer receives. */
import t from 'tap'
import type { Isolation } from '../../lib/client/admin/offsets.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { type Range, rangesFrom, readRanges, wholeRanges } from '../../lib/client/consumer/ranges.ts'
import { Producer } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { until } from '../support/waiting.ts'

const config = { 'cleanup.policy': 'compact', 'segment.ms': 20, 'min.cleanable.dirty.ratio': 0 }
const cluster = await createCluster({
  topics: { mixed: { partitions: 2 }, compacted: { config } },
  set: { 'log.cleaner.backoff.ms': 200 },
})
const bootstrapServers = cluster.bootstrap
const connection = openCluster({ bootstrapServers })
const plain = new Producer({ bootstrapServers })
t.teardown(async () => {
  connection.close()
  await plain.close()
  await cluster.stop()
})

async function offsetsIn(range: Range, isolation: Isolation): Promise<readonly number[]> {
  const reader = openCluster({ bootstrapServers })
  const offsets: number[] = []
  try {
    for await (const { records } of readRanges(reader, [range], false, undefined, isolation))
      offsets.push(...records.map(({ offset }) => offset))
  } finally {
    reader.close()
  }
  return offsets
}

/** Compares the start for every count with the offsets that a consumer of the whole range receives. */
async function compare(ranges: readonly Range[], isolation: Isolation) {
  const readable = await Promise.all(ranges.map((range) => offsetsIn(range, isolation)))
  const [actual, expected]: [unknown[], unknown[]] = [[], []]
  for (let count = 0; count <= Math.max(...readable.map(({ length }) => length)) + 1; count++) {
    const last = await rangesFrom(connection, ranges, { kind: 'last', count }, 60_000, isolation)
    actual.push(readable.map((offsets, index) => offsets.filter((offset) => offset >= (last[index]?.from ?? 0))))
    expected.push(readable.map((offsets) => (count === 0 ? [] : offsets.slice(-count))))
  }
  return [actual, expected] as const
}

t.test('transaction markers and aborted records are not counted', async (t) => {
  const producer = new Producer({ bootstrapServers, transactionalId: 'writer' })
  for (const [size, isAborted] of [
    [3, false],
    [1, false],
    [20, true],
    [2, false],
    [1, true],
  ] as const) {
    const transaction = await producer.beginTransaction()
    await transaction.send(
      'mixed',
      Array.from({ length: size }, () => ({ partition: 0, value: 'x' })),
    )
    await plain.send('mixed', { partition: 1, value: 'y'.repeat(50_000) })
    await (isAborted ? transaction.abort() : transaction.commit())
  }
  await producer.close()
  const whole = () =>
    wholeRanges(
      connection,
      [0, 1].map((partition) => ({ topic: 'mixed', partition })),
      60_000,
    )
  await until('the last marker is written', async () => (await whole())[0]?.to === 32)
  t.strictSame(...(await compare(await whole(), 'readCommitted')))
  t.strictSame(...(await compare(await whole(), 'readUncommitted')))
})

t.test('the gaps that compaction leaves are not counted', async (t) => {
  const keys = ['a', 'x', 'x', 'b', 'x', 'x', 'x', 'c', 'x']
  await plain.send(
    'compacted',
    keys.map((key) => ({ key, value: key })),
  )
  await until('the batch is compacted', async () => {
    await plain.send('compacted', { key: 'x', value: 'x' })
    return (
      (await offsetsIn({ topic: 'compacted', partition: 0, from: 0, to: keys.length }, 'readCommitted')).length === 3
    )
  })
  const ranges = [{ topic: 'compacted', partition: 0, from: 0, to: keys.length }]
  t.strictSame(...(await compare(ranges, 'readCommitted')))
})
