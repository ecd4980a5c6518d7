/** Tests the recognition of a topic's partitioner from its keys. */
import t from 'tap'
import { judgeKeys, keyHash } from '../../../lib/tools/topic-copy/partitioners.ts'
import { range } from '../../support/range.ts'

/** Returns sampled keys, each in the partition that `choose` returns for its hashes. */
function sample(count: number, choose, prefix = 'key') {
  return range(count).map((index) => {
    const key = Buffer.from(`${prefix}-${index}`)
    const hashes = { murmur2: keyHash('murmur2', key), crc32: keyHash('crc32', key) }
    return { ...hashes, partition: choose(hashes, index) }
  })
}

t.test('crc32 is the standard checksum, and gives an empty key no partition', async (t) => {
  t.equal(keyHash('crc32', Buffer.from('123456789')), 0xcbf43926)
  t.equal(keyHash('crc32', Buffer.alloc(0)), -1)
  t.not(keyHash('murmur2', Buffer.alloc(0)), -1)
})

for (const partitioner of ['murmur2', 'crc32']) {
  const placed = (partitions: number) => sample(200, (hashes) => hashes[partitioner] % partitions, `of-${partitions}`)

  t.test(`recognizes ${partitioner}`, async (t) => {
    for (const partitions of [2, 3, 12, 100]) t.equal(judgeKeys(placed(partitions), partitions).verdict, partitioner)
    t.notOk(judgeKeys(placed(6), 6).grownWith.includes(partitioner))
  })

  t.test(`recognizes ${partitioner} after the partitions were increased`, async (t) => {
    for (const counts of [
      [1, 4],
      [2, 3],
      [3, 6],
      [3, 6, 12],
    ])
      t.strictSame(judgeKeys(counts.flatMap(placed), counts.at(-1)), { verdict: partitioner, grownWith: [partitioner] })
    t.equal(judgeKeys(placed(3), 6).verdict, partitioner, 'even without a key from after the increase')
  })
}

t.test('a few keys of another client are no evidence of an increase', async (t) => {
  for (let stray = 0; stray < 50; stray++) {
    const keys = sample(200, ({ murmur2, crc32 }, index) => (index >> 1 === stray ? crc32 : murmur2) % 6)
    t.strictSame(judgeKeys(keys, 6).grownWith, [], String(stray))
  }
})

t.test('does not guess', async (t) => {
  const verdict = (count: number, choose, partitions = 6) => judgeKeys(sample(count, choose), partitions).verdict
  t.equal(
    verdict(200, () => 0, 1),
    'onePartition',
  )
  t.equal(
    verdict(0, () => 0),
    'noKeys',
  )
  t.equal(
    verdict(2, ({ murmur2 }) => murmur2 % 6),
    'tooFewKeys',
  )
  t.equal(
    verdict(200, () => 0),
    'tooFewKeys',
    'all keys may be from a time with one partition',
  )
  t.equal(
    verdict(200, (_, index) => index % 6),
    'neither',
  )
  t.equal(
    verdict(200, ({ murmur2, crc32 }, index) => (index % 2 === 0 ? murmur2 : crc32) % 6),
    'neither',
  )
})
