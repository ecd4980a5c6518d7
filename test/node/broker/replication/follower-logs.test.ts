/** Tests follower logs that are damaged, outdated, on a full disk, or removed. */
import t from 'tap'
import { idOfEpoch } from '../../../../lib/common/epoch-ids.ts'
import { computedCrc, storedCrc } from '../../../../lib/common/record-batch.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, batchOfSize } from '../batches.ts'
import { contents, settled, world } from '../broker-world.ts'
import { watched } from '../fixture.ts'
import { advance } from '../groups/groups-world.ts'

t.test('a follower that is behind the log start offset empties its log and resumes from that offset', async (t) => {
  for (const flushBeforeAck of [false, true]) {
    const w = await world(3, { flushBeforeAck })
    const a = await w.topic('a')
    await w.produce(1, a, batchOf(1))
    w.kill(3)
    w.fence(3)
    for (let i = 0; i < 4; i++) await w.produce(1, a, batchOf(2))
    assertMatch(t, await w.brokers.get(1)!.deleteRecords(a, 5, 1000), { error: 'NONE', logStartOffset: 5 })
    await settled()
    t.equal(w.log(2, a).logStartOffset, 5, 'a live follower adopts the log start')
    await w.start(3)
    await settled()
    t.strictSame(contents(w, 3, a), ['5@3', '7@3'])
    t.strictSame([w.log(3, a).logStartOffset, w.log(3, a).logEndOffset], [5, 9])
    t.strictSame([...w.partition(a).isr].sort(), [1, 2, 3])
    assertMatch(t, await w.produce(1, a, batchOf(1)), { error: 'NONE', baseOffset: 9 })
  }
})

t.test('DeleteRecords waits until all in-sync replicas have deleted the records', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  for (let i = 0; i < 3; i++) await w.produce(1, a, batchOf(1))
  w.cut(1, 3)
  const leader = w.brokers.get(1)!
  const deleted = watched(leader.deleteRecords(a, 2, 5000))
  await settled()
  t.strictSame([w.log(1, a).logStartOffset, w.log(2, a).logStartOffset, w.log(3, a).logStartOffset], [2, 2, 0])
  t.equal(deleted.result(), undefined, 'replica 3 may lead next')
  w.clock.advance(5000)
  await settled()
  assertMatch(t, deleted.result(), { error: 'REQUEST_TIMED_OUT', logStartOffset: -1 })
  const again = leader.deleteRecords(a, 2, 5000)
  w.fence(3)
  assertMatch(t, await again, { error: 'NONE', logStartOffset: 2 }, 'it is not in sync any more')
})

t.test('a follower whose log starts inside a batch receives the whole batch', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  await w.produce(1, a, batchOf(4))
  w.kill(3)
  w.fence(3)
  for (let i = 0; i < 2; i++) await w.produce(1, a, batchOf(4))
  assertMatch(t, await w.brokers.get(1)!.deleteRecords(a, 6, 1000), { error: 'NONE', logStartOffset: 6 })
  await w.start(3)
  await settled()
  t.strictSame(contents(w, 3, a), ['4@3', '8@3'])
  t.strictSame([w.log(3, a).logStartOffset, w.log(3, a).logEndOffset], [6, 12])
  t.strictSame([...w.partition(a).isr].sort(), [1, 2, 3])
  assertMatch(t, await w.fetch(3, a, 6), { error: 'NONE', records: { length: 2 } })
})

t.test('a corrupt log is emptied and fetched again, but a leader first waits for a new leader', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  for (let i = 0; i < 3; i++) await w.produce(1, a, batchOf(2))
  const damage = (id: number): void => {
    w.log(id, a).batches.splice(1, 1)
    w.log(id, a).isDamaged = true
  }
  w.kill(3)
  w.fence(3)
  damage(3)
  await w.start(3)
  await advance(w, 8000)
  t.strictSame(contents(w, 3, a), ['0@3', '2@3', '4@3'])
  t.strictSame([...w.partition(a).isr].sort(), [1, 2, 3])
  damage(1)
  assertMatch(t, await w.fetch(1, a, 0), { error: 'NONE' }, 'a damaged leader still serves its records')
  w.lead(a, 2, { isr: [2, 3] })
  await advance(w, 8000)
  t.strictSame(contents(w, 1, a), ['0@3', '2@3', '4@3'])
  assertMatch(t, await w.produce(2, a, batchOf(1)), { error: 'NONE', baseOffset: 6 })
  await settled()
  for (const id of [1, 2, 3]) t.strictSame(contents(w, id, a), ['0@3', '2@3', '4@3', '6@4'])
})

t.test('a replica keeps its corrupt log until it has left both the ISR and the ELR', async (t) => {
  const w = await world(3, { lagMs: 1000 })
  const a = await w.topic('a')
  for (let i = 0; i < 3; i++) await w.produce(1, a, batchOf(2))
  w.log(1, a).isDamaged = true
  w.cut(1, 2)
  w.lead(a, 2)
  await settled()
  t.strictSame(w.partition(a).isr, [1, 2, 3])
  t.strictSame(contents(w, 1, a), ['0@3', '2@3', '4@3'], 'node 1 may still be elected')
  w.change(a, { isr: [2], elr: [1] })
  await advance(w, 8000)
  t.strictSame(contents(w, 1, a), ['0@3', '2@3', '4@3'])
  w.change(a, { isr: [1, 2, 3], elr: [] })
  w.heal()
  const waiting = watched(w.produce(2, a, batchOf(1)))
  for (let i = 0; i < 20 && waiting.result() === undefined; i++) {
    w.clock.advance(200)
    await settled()
  }
  assertMatch(t, waiting.result(), { error: 'NONE' }, 'the lagging replica left the ISR')
  for (let i = 0; i < 20; i++) {
    w.clock.advance(200)
    await settled()
  }
  t.strictSame(contents(w, 1, a), ['0@3', '2@3', '4@3', '6@4'])
  t.strictSame([...w.partition(a).isr].sort(), [1, 2, 3])
})

t.test('a log that could not be opened or reset on a full disk recovers once there is space', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  for (let i = 0; i < 3; i++) await w.produce(1, a, batchOf(2))
  w.logs.get(3)!.state = 'full'
  const b = await w.topic('b', { minInSyncReplicas: 1 }, { leader: 3 })
  assertMatch(t, await w.produce(3, b, batchOf(1)), { error: 'KAFKA_STORAGE_ERROR' }, 'at once')
  w.log(3, a).isDamaged = true
  w.change(a, { isr: [1, 2] })
  await advance(w, 8000)
  w.logs.get(3)!.reopen()
  await advance(w, 6000)
  assertMatch(t, await w.produce(3, b, batchOf(1)), { error: 'NONE', baseOffset: 0 })
  t.strictSame(contents(w, 3, a), ['0@3', '2@3', '4@3'])
  t.strictSame([...w.partition(a).isr].sort(), [1, 2, 3])
  t.strictSame([...w.partition(b).isr].sort(), [1, 2, 3])
})

t.test('a follower with a full disk pauses, even before a truncation, and resumes once there is space', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  await w.produce(1, a, batchOf(1))
  w.logs.get(3)!.state = 'full'
  const waiting = watched(w.produce(1, a, batchOf(1)))
  await settled()
  t.equal(waiting.result(), undefined)
  w.logs.get(3)!.reopen()
  await settled()
  assertMatch(t, waiting.result(), { error: 'NONE' })
  t.strictSame(contents(w, 3, a), ['0@3', '1@3'])
  // Node 3 has to truncate records that only it has, while its disk is full.
  w.cut(1, 2)
  void w.produce(1, a, batchOf(1))
  await settled()
  t.strictSame(contents(w, 3, a), ['0@3', '1@3', '2@3'])
  w.logs.get(3)!.state = 'full'
  w.kill(1)
  w.fence(1)
  void w.produce(2, a, batchOf(3))
  await settled()
  t.strictSame(contents(w, 3, a), ['0@3', '1@3', '2@3'], 'not yet')
  w.logs.get(3)!.reopen()
  await settled()
  t.strictSame(contents(w, 3, a), ['0@3', '1@3', '2@4'])
  assertMatch(t, await w.produce(2, a, batchOf(1)), { error: 'NONE', baseOffset: 5 })
})

t.test("a follower with a full disk adopts the leader's log start, which frees space", async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  for (let i = 0; i < 3; i++) await w.produce(1, a, batchOf(2))
  const deletions = []
  w.log(3, a).deleteTo = async (offset) => void deletions.push(offset)
  w.logs.get(3)!.state = 'full'
  void w.produce(1, a, batchOf(2))
  await settled()
  void w.brokers.get(1)!.deleteRecords(a, 4, 1000)
  await advance(w, 500)
  t.strictSame(deletions, [], 'it polls slowly')
  await advance(w, 1000)
  t.strictSame([deletions, w.log(3, a).logEndOffset], [[4], 6])
})

t.test('a follower rejects invalid batches and backs off', async (t) => {
  const w = await world(2)
  const a = await w.topic('a')
  const corruptions: readonly ((batch: Buffer) => readonly Buffer[])[] = [
    (batch) => [batch.subarray(0, 40)],
    (batch) => [batch.subarray(0, batch.length - 1)],
    (batch) => [batch, batch],
    () => [],
    (batch) => [edited(batch, (b) => b.writeInt8(1, 16))],
    (batch) => [edited(batch, (b) => b.writeUInt8(b.readUInt8(b.length - 1) ^ 1, b.length - 1))],
    (batch) => [edited(batch, (b) => b.writeInt32BE(99, 12))],
    (batch) => [edited(batch, (b) => b.writeInt32BE(-1, 12))],
    (batch) => [edited(batch, (b) => b.writeInt32BE(77, 4))],
    (batch) => [edited(batch, (b) => b.writeInt32BE(-5, 23))],
  ]
  const replicator = w.replicators.get(1)!
  for (const corrupt of corruptions) {
    replicator.corrupt = (batches) => batches.flatMap((batch) => corrupt(batch))
    const before = w.log(2, a).logEndOffset
    const waiting = watched(w.produce(1, a, batchOf(1)))
    await settled()
    t.equal(w.log(2, a).logEndOffset, before, 'nothing was appended')
    t.equal(waiting.result(), undefined)
    const { messages } = w.replicators.get(2)!
    await settled()
    t.equal(w.replicators.get(2)!.messages, messages, 'the follower backs off')
    replicator.corrupt = undefined
    w.clock.advance(1000)
    await settled()
    assertMatch(t, waiting.result(), { error: 'NONE' }, 'a valid batch is appended after the pause')
  }
  for (const batch of w.log(2, a).batches) t.equal(storedCrc(batch), computedCrc(batch))
})

function edited(batch: Buffer, edit: (batch: Buffer) => void): Buffer {
  const copy = Buffer.from(batch)
  edit(copy)
  return copy
}

t.test('a removed replica deletes its log, and starts empty when it is added again', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  for (let i = 0; i < 3; i++) await w.produce(1, a, batchOfSize(4000))
  w.change(a, { replicas: [1, 2], isr: [1, 2] })
  await settled()
  t.strictSame(w.logs.get(3)!.partitions(), [])
  assertMatch(t, await w.fetch(3, a, 0), { error: 'NOT_LEADER_OR_FOLLOWER' })
  w.change(a, { replicas: [1, 2, 3] })
  w.change(a, { replicas: [1, 2] })
  w.change(a, { replicas: [1, 2, 3] })
  await settled()
  t.strictSame(contents(w, 3, a), ['0@3', '1@3', '2@3'])
  t.strictSame(w.partition(a).isr, [1, 2, 3], 'it rejoins the ISR once it has caught up')
})

t.test('followers know the id of every epoch in their logs, whether or not pushes overtake responses', async (t) => {
  for (const isOvertaken of [false, true]) {
    const w = await world(3)
    const a = await w.topic('a')
    const seen = new Set<string>()
    for (const [id, replicator] of w.replicators)
      replicator.deliver = (replica, response, batches) => {
        // A push carries the same records as the response, but no ids.
        if (isOvertaken && batches.length > 0)
          replica.applyResponse({ ...response, result: { ...response.result, epochIds: undefined } }, batches)
        replica.applyResponse(response, batches)
        const { entries, ids } = w.log(id, a).epochs
        for (const { epoch } of entries) seen.add(`${epoch}: ${idOfEpoch(ids, epoch)}`)
      }
    const issued: string[] = []
    for (const leader of [2, 3, 3, 1]) {
      w.lead(a, leader)
      await w.produce(leader, a, batchOf(1))
      const { leaderEpoch } = w.partition(a)
      issued.push(`${leaderEpoch}: ${idOfEpoch(w.log(leader, a).epochs.ids, leaderEpoch)}`)
    }
    t.strictSame([...seen], issued)
  }
})
