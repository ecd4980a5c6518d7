/** Failover: a new leader, truncation on the others, and restarts. */
import t from 'tap'
import type { Logger } from '../../../../lib/common/deps.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf } from '../batches.ts'
import { contents, settled, world } from '../broker-world.ts'
import { silent, turns, watched } from '../fixture.ts'

const idempotent = (baseSequence: number) => ({ producerId: 7, producerEpoch: 0, baseSequence })

t.test(
  'after a failover, acknowledged records remain and the old leader truncates its unacknowledged records',
  async (t) => {
    const w = await world(3)
    const a = await w.topic('a')
    await w.produce(1, a, batchOf(2))
    w.cut(1, 2)
    w.cut(1, 3)
    const lost = watched(w.produce(1, a, batchOf(3)))
    await settled()
    w.kill(1)
    t.equal(lost.result(), undefined, 'never acknowledged')
    w.fence(1)
    await settled()
    t.strictSame(w.partition(a), { ...w.partition(a), leader: 2, isr: [2, 3], leaderEpoch: 4 })
    assertMatch(t, await w.produce(2, a, batchOf(1)), { error: 'NONE', baseOffset: 2 })
    assertMatch(t, await w.produce(3, a, batchOf(1)), { error: 'NOT_LEADER_OR_FOLLOWER' })
    w.heal()
    await w.start(1)
    t.strictSame(contents(w, 1, a)[0], '0@3')
    await settled()
    for (const id of [1, 2, 3]) t.strictSame(contents(w, id, a), ['0@3', '2@4'], `node ${id}`)
    t.strictSame([...w.partition(a).isr].sort(), [1, 2, 3])
    assertMatch(t, w.log(1, a).epochs.entries, [
      { epoch: 3, startOffset: 0 },
      { epoch: 4, startOffset: 2 },
    ])
  },
)

t.test('a deposed leader acknowledges nothing, and follows once it learns of the new leader', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  await w.produce(1, a, batchOf(1))
  w.deafen(1)
  w.cut(1, 2)
  w.cut(1, 3)
  w.fence(1)
  const stale = watched(w.produce(1, a, batchOf(5)))
  assertMatch(t, await w.produce(2, a, batchOf(1)), { error: 'NONE', baseOffset: 1 })
  await settled()
  t.equal(stale.result(), undefined)
  assertMatch(t, await w.fetch(1, a, 0), { highWatermark: 1 }, 'nor does it return the record')
  w.hears(1)
  await turns()
  assertMatch(t, stale.result(), { error: 'NOT_LEADER_OR_FOLLOWER' })
  w.heal()
  await settled()
  t.strictSame(contents(w, 1, a), ['0@3', '1@4'])
})

t.test('a new leader has the producer states, so it detects duplicates and rejects gaps', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  assertMatch(t, await w.produce(1, a, batchOf(2, idempotent(0))), { error: 'NONE', baseOffset: 0 })
  w.cut(1, 2)
  // Node 3 has the batch, but the next leader, node 2, does not.
  const lost = watched(w.produce(1, a, batchOf(1, idempotent(2))))
  await settled()
  w.kill(1)
  w.fence(1)
  await settled()
  t.equal(lost.result(), undefined)
  t.strictSame(contents(w, 3, a), ['0@3'], 'truncated on the follower that had it')
  t.equal(w.log(3, a).producers.get(7)?.batches.at(-1)?.lastSequence, 1, 'and removed from its producer state')
  assertMatch(t, await w.produce(2, a, batchOf(2, idempotent(0))), { error: 'NONE', baseOffset: 0 }, 'a duplicate')
  t.strictSame(contents(w, 2, a), ['0@3'])
  assertMatch(t, await w.produce(2, a, batchOf(1, idempotent(3))), { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }, 'a gap')
  assertMatch(
    t,
    await w.produce(2, a, batchOf(1, idempotent(2))),
    { error: 'NONE', baseOffset: 2 },
    'the lost batch is written again',
  )
  w.kill(2)
  w.fence(2)
  w.heal()
  await w.start(1)
  await settled()
  assertMatch(
    t,
    await w.produce(3, a, batchOf(1, idempotent(2))),
    { error: 'NONE', baseOffset: 2 },
    'a duplicate, two leaders later',
  )
  assertMatch(t, await w.produce(3, a, batchOf(1, idempotent(3))), { error: 'NONE', baseOffset: 3 })
  for (const id of [1, 3]) t.strictSame(contents(w, id, a), ['0@3', '2@4', '3@5'])
})

t.test('a restarted leader restores its saved high watermark, or else waits for its followers', async (t) => {
  for (const saved of [true, false]) {
    const w = await world(3)
    const a = await w.topic('a')
    await w.produce(1, a, batchOf(2))
    if (saved) w.clock.advance(5000)
    await turns()
    for (const id of [1, 2, 3]) w.kill(id)
    for (const id of [2, 3]) w.fence(id)
    await w.start(1)
    const latestOffset = () => w.brokers.get(1)!.listOffset(a, -1, -1, 'readUncommitted')
    assertMatch(
      t,
      await w.fetch(1, a, 0),
      saved ? { highWatermark: 2, records: { length: 1 } } : { highWatermark: 0, records: [] },
      `saved: ${saved}`,
    )
    assertMatch(t, await latestOffset(), saved ? { error: 'NONE', offset: 2 } : { error: 'OFFSET_NOT_AVAILABLE' })
    for (const id of [2, 3]) await w.start(id)
    await settled()
    assertMatch(t, await w.fetch(1, a, 0), { highWatermark: 2, records: { length: 1 } })
    assertMatch(t, await latestOffset(), { error: 'NONE', offset: 2 })
  }
})

t.test('new leaders, new followers and ISR changes are logged', async (t) => {
  const lines: { readonly message: string; readonly partition: string; readonly leaderEpoch: number }[] = []
  const logger: Logger = {
    ...silent,
    info: (fields, message) => void lines.push({ message, ...(fields as { partition: string; leaderEpoch: number }) }),
  }
  const w = await world(2, { logger })
  const a = await w.topic('a', { minInSyncReplicas: 1 })
  await w.produce(1, a, batchOf(2))
  assertMatch(t, lines.splice(0), [
    { message: 'became leader', partition: 'a-0', leaderEpoch: 3, isr: [1, 2], highWatermark: 0, logEndOffset: 0 },
    { message: 'became follower', partition: 'a-0', leader: 1, leaderEpoch: 3, isr: [1, 2] },
  ])
  await w.topic('__consumer_offsets')
  t.strictSame(lines, [], 'the first group creates 50 partitions of it')
  w.change(a, { isr: [1] })
  w.change(a, { isr: [1, 2] })
  assertMatch(t, lines.splice(0), [
    { message: 'ISR shrunk', partition: 'a-0', isr: [1], removed: [2], highWatermark: 2, logEndOffset: 2 },
    { message: 'ISR expanded', partition: 'a-0', isr: [1, 2], added: [2] },
  ])
})
