/** A replica that returns with an old log does not keep values whose tombstones compaction has removed meanwhile. */
import t from 'tap'
import type { NodeId, TopicPartition } from '../../../../lib/common/ids.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { keepingLogger } from '../../../storage/stores.ts'
import { batchWith } from '../batches.ts'
import { settled, type World, world } from '../broker-world.ts'

const compacted = {
  compacted: true,
  deletes: false,
  segmentBytes: 100,
  deleteRetentionMs: 1000,
  minCleanableDirtyRatio: 0,
}

async function put(w: World, topic: TopicPartition, key: string, value: string | null): Promise<void> {
  await w.produce(1, topic, batchWith([{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }]))
  await settled()
}

/**
 * Lets the cleaner run several times. Each round adds a value that is too large to share a fetch with another value.
 */
async function compact(w: World, topic: TopicPartition): Promise<void> {
  for (let round = 0; round < 5; round++) {
    await put(w, topic, `filler ${round}`, 'x'.repeat(6000))
    w.clock.advance(60_000)
    await settled()
    await settled()
  }
}

function valuesOf(w: World, id: NodeId, topic: TopicPartition, key: string): (string | null)[] {
  const records = w.log(id, topic).batches.flatMap((batch) => readRecords(batch))
  return records.filter((record) => String(record.key) === key).map(({ value }) => value && String(value))
}

t.test(
  'a replica fetches the whole log again if its partition was moved away and back while its broker was down',
  async (t) => {
    const logger = keepingLogger()
    const w = await world(3, { cleanup: true, logger })
    const topic = await w.topic('users', compacted)
    await put(w, topic, 'alice', 'deleted later')
    w.kill(3)
    w.fence(3)
    // These large values make the replica need several fetches to reach the removed tombstone. It must not restart the
    // copy with each fetch.
    for (const key of ['bob', 'carol', 'dave']) await put(w, topic, key, 'x'.repeat(6000))
    await put(w, topic, 'alice', null)
    w.change(topic, { replicas: [1, 2] })
    await compact(w, topic)
    t.strictSame(valuesOf(w, 1, topic, 'alice'), [])
    w.change(topic, { replicas: [1, 2, 3] })
    await w.start(3)
    await compact(w, topic)
    t.strictSame(w.partition(topic).isr, [1, 2, 3])
    t.strictSame(valuesOf(w, 3, topic, 'alice'), [])
    t.equal(valuesOf(w, 3, topic, 'bob').length, 1)
    t.strictSame(
      logger.lines.filter(({ level }) => level === 'error'),
      [],
      'no loss of committed records is reported',
    )
  },
)

t.test('a restarted replica keeps its log if it has not missed a tombstone that compaction removed', async (t) => {
  const w = await world(3, { cleanup: true })
  const topic = await w.topic('users', compacted)
  await put(w, topic, 'alice', 'overwritten later')
  w.kill(3)
  w.fence(3)
  await put(w, topic, 'alice', null)
  await compact(w, topic)
  await w.start(3)
  await settled()
  await settled()
  t.strictSame(valuesOf(w, 1, topic, 'alice'), [null])
  t.strictSame(valuesOf(w, 3, topic, 'alice'), ['overwritten later', null])
})
