/** The epoch of the last unclean election decides which records a follower may truncate. */
import t from 'tap'
import { ElectionHistory } from '../../../lib/node/broker/recovery/election-history.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'

const changes = [{ isr: [1] }, { leader: -1 }, { leader: 1, election: 'inSync' }, { leader: 2, election: 'unclean' }]

for (let seed = chooseSeed(), end = seed + rounds(10); seed < end; seed++) {
  t.test(`the lookup agrees with a replay, even if the log is ahead: ${repeatRoundCommand(seed)}`, async (t) => {
    const random = seeded(seed)
    const log = Array.from({ length: 30 }, (_, offset) => ({
      offset,
      records: [{ type: 'partitionChange', topicId: 'a', partition: random.below(2), ...random.pick(changes) }],
    }))
    const quorum = { history: () => log, image: undefined }
    const history = new ElectionHistory(quorum)
    const partitions = [7, 20].map((leaderEpoch) => ({ leaderEpoch, lastUnclean: -1 }))
    const lookups: Promise<number>[] = []
    const expected = []
    for (const { offset, records } of log) {
      const [{ partition, leader, election }] = records
      if (leader !== undefined) partitions[partition].leaderEpoch++
      if (election === 'unclean') partitions[partition].lastUnclean = partitions[partition].leaderEpoch
      quorum.image = { endOffset: offset + 1, topicsById: new Map([['a', structuredClone({ partitions })]]) }
      for (const [index, { lastUnclean }] of partitions.entries()) {
        lookups.push(history.lastUnclean({ topicId: 'a', partition: index }))
        expected.push(lastUnclean)
      }
    }
    t.strictSame(await Promise.all(lookups), expected)
  })
}
