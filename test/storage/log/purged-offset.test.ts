/** A log stores the offset below which compaction may have removed tombstones and transaction markers. */
import { join } from 'node:path'
import t from 'tap'
import * as recordBatch from '../../../lib/common/record-batch.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { appendOne, copyRunningStore, emptyPages, openTestStore, partition, temporaryDirectory } from '../stores.ts'
import { recordOf, restoreLog } from '../../../storage/log/log-record.ts'

t.test(
  'the offset up to which compaction has removed tombstones is stored, and survives a kill and a shutdown',
  async (t) => {
    const home = temporaryDirectory()
    const [data, killed] = [join(home, 'data'), join(home, 'killed')]
    const store = await openTestStore(data)
    const log = await store.logs.open(partition(1))
    for (let i = 0; i < 5; i++) await appendOne(log)
    log.setPurgedTo(3)
    t.equal(await log.replace(2, 3, []), true)
    copyRunningStore(data, killed)
    await store.close()
    for (const directory of [killed, data]) {
      const reopened = await openTestStore(directory)
      t.equal((await reopened.logs.open(partition(1))).purgedTo, 3)
      await reopened.close()
    }
  },
)

t.test(
  'a follower learns from the batches that it appends up to which offset compaction has removed tombstones',
  async (t) => {
    const store = await openTestStore(undefined)
    t.teardown(() => store.close())
    const log = await store.logs.open(partition(1))
    await log.append([tinyBatch({ base: 0, count: 2 })])
    t.equal(log.purgedTo, 0)
    await log.append([tinyBatch({ base: 5 }), tinyBatch({ base: 6 })])
    t.equal(log.purgedTo, 5, 'a gap between batches')
    await log.append([recordBatch.withoutRecords(tinyBatch({ base: 7, count: 2 }))])
    t.equal(log.purgedTo, 9, 'a batch that lacks records')
    await log.truncateTo(7)
    t.equal(log.purgedTo, 7)
    await log.resetTo(0)
    t.equal(log.purgedTo, 0)
  },
)

t.test(
  'a log that an earlier release compacted is assumed to have lost its tombstones up to the cleaned offset',
  async (t) => {
    const pages = await emptyPages()
    const state = new LogState(partition(1), 1, 0, pages)
    state.cleanedTo = 7
    const { purged, ...earlierRecord } = recordOf(state, 3)
    t.equal(purged, 0)
    t.equal(restoreLog(1, recordOf(state, 3), [], pages).purgedTo, 0)
    t.equal(restoreLog(1, earlierRecord, [], pages).purgedTo, 7)
  },
)
