/** Tests which elections count as a possible loss, and for how long. */
import t from 'tap'
import { complete } from '../../../../lib/common/steps.ts'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { imageOf, replay } from '../../../../lib/node/metadata/replay.ts'
import { snapshotRecords } from '../../../../lib/node/metadata/snapshot.ts'
import { RecentLosses } from '../../../../lib/node/server/monitoring/recent-losses.ts'
import { partitionRecord } from '../../metadata/plain-records.ts'

t.test('elections of incomplete replicas survive a snapshot, and are reported for a day', async (t) => {
  const elections = ['inSync', 'eligible', 'lastKnown', 'unclean']
  const records = [
    { type: 'topic', topicId: 'id', name: 'orders' },
    ...elections.map((_, partition) => partitionRecord('id', partition, [1, 2], 5)),
    ...elections.map((election, partition) => ({
      type: 'partitionChange',
      topicId: 'id',
      partition,
      leader: 2,
      election,
    })),
  ]
  const entries = [{ offset: 0, epoch: 1, timestamp: 1000, records }]
  const image = complete(imageOf(snapshotRecords(replay(emptyImage, entries).image), 1, 1))
  t.strictSame(
    image.topicsById.get('id').partitions.map(({ lossEpoch }) => lossEpoch),
    [undefined, undefined, 6, 6],
  )
  let now = 4000
  const losses = new RecentLosses({
    quorum: { image, history: (from) => entries.slice(from) },
    clock: { now: () => now },
    turns: { complete: (_, steps) => complete(steps) },
  })
  t.strictSame(
    await losses.list(),
    [2, 3].map((partition) => ({ topic: 'orders', partition, ageMs: 3000 })),
  )
  now += 24 * 3_600_000
  t.strictSame(await losses.list(), [])
})
